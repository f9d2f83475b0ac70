package policy

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/leadership"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/halib"
)

// This file implements the declarations that involve several directors. The functions vrrp and announce each declare a
// VIP, a set of virtual IP addresses that this director holds only while it is eligible. The function share joins a
// cluster, and the module leader runs jobs on one director of that cluster.

const (
	// fitTimeout limits a call of the function fit, with which a policy says whether the director may hold a VIP.
	fitTimeout = 10 * time.Second

	// maxVIPs limits the calls of vrrp and announce in one policy.
	maxVIPs = 255
)

// A vipReader reads the fields that are specific to vrrp or to announce.
type vipReader func(name string, f *args.Fields, allow host.Permissions) vrrp.Spec

// vipDeclaration returns the Lua function named funcName, which is "vrrp" or "announce". Error messages show example as
// the name of a VIP.
func (ld *loader) vipDeclaration(funcName, example string, read vipReader) lua.LGFunction {
	declare := func(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue {
		if len(ld.vips) == maxVIPs {
			L.RaiseError("%s: a policy may have %d; one vrrp can have many addresses", funcName, maxVIPs)
		}

		spec := read(name, f, ld.rt.Allow)
		spec.Policy = ld.rt.Name
		if spec.Sync != "" && ld.rt.proxyHoldsVIPs() {
			f.Mistake("sync", "needs IPVS, because the connections of the proxy cannot move to another director; remove it")
		}
		spec.Track = ld.tracks.readField(f, spec)
		if fit := f.Func("fit"); fit != nil {
			spec.Fit = ld.rt.fitFunc(fit, fmt.Sprintf("fit of %v", spec))
		}
		ld.handlers.readVIPField(f, at, spec.Name)

		isValid := ld.reporter.finishTable(at, f)
		if isValid {
			if err := spec.Conflict(ld.vips); err != nil {
				ld.reporter.errorf(at, "%v", err)
			}
			ld.vips = append(ld.vips, spec)
			ld.hints.add(at, ld.tracks.weightHint(spec))
		}
		return ld.rt.vipObject(L, spec.Name)
	}
	return ld.namedDeclaration(funcName, example, declare)
}

// proxyHoldsVIPs reports whether the daemon runs with --proxy-vips.
func (rt *runtime) proxyHoldsVIPs() bool {
	return rt.vips != nil && rt.vips.Forwarder == vrrp.DaemonForwards
}

// declaredVIP implements vip(NAME) for the built-in Lua library. It returns the object of the vrrp or announce with
// that name, or nil if the policy has not declared one.
func (ld *loader) declaredVIP(L *lua.LState) int {
	name := L.CheckString(1)
	if !slices.ContainsFunc(ld.vips, func(s vrrp.Spec) bool { return s.Name == name }) {
		return 0
	}
	L.Push(ld.rt.vipObject(L, name))
	return 1
}

// vipObject returns the Lua object for the vrrp or announce with the given name.
func (rt *runtime) vipObject(L *lua.LState, name string) lua.LValue {
	fresh := rt.objects.vips.Object(L, halib.VIP{Name: name, Set: rt.vips})
	return rt.objects.liveVIPs.Intern(rt.VM.Undo(), name, fresh)
}

// fitFunc adapts a Lua function to [vrrp.Spec.Fit]. The Lua function returns whether this director is eligible to hold
// the VIP, and optionally a reason. Its errors are logged under name.
func (rt *runtime) fitFunc(f *lua.LFunction, name string) func(context.Context) (bool, string, error) {
	// Hold counts the function towards the memory limit. It is never released, so it can serve as its own key.
	rt.VM.Hold(f, f)
	return func(ctx context.Context) (isEligible bool, reason string, err error) {
		noArguments := func(*lua.LState) []lua.LValue { return nil }
		readResults := func(_ *lua.LState, results []lua.LValue) error {
			// Numbers are rejected because 0 is true in Lua, so that "return #web:up()" would always be eligible.
			if len(results) == 0 || results[0].Type() == lua.LTNumber {
				return errors.New("want true or false, as in return #web:up() > 0")
			}
			isEligible = lua.LVAsBool(results[0])
			if len(results) > 1 {
				reason = textfmt.OneLine(lua.LVAsString(results[1]))
			}
			return nil
		}
		err = rt.callWithin(ctx, fitTimeout, name, f, noArguments, readResults)
		return isEligible, reason, err
	}
}

// ruleFunc adapts a Lua function to [cluster.Spec.Rule]. The Lua function derives the state of a server from the votes of
// all directors.
func (rt *runtime) ruleFunc(f *lua.LFunction) func(context.Context, []model.Opinion) (model.State, error) {
	// Hold counts the function towards the memory limit. It is never released, so it can serve as its own key.
	rt.VM.Hold(f, f)
	return func(ctx context.Context, votes []model.Opinion) (state model.State, err error) {
		arguments := func(L *lua.LState) []lua.LValue { return []lua.LValue{halib.VoteList(L, votes)} }
		readResults := func(_ *lua.LState, results []lua.LValue) (err error) {
			state, err = halib.Verdict(results)
			return err
		}
		err = rt.callWithin(ctx, halib.RuleTimeout, "rule of share", f, arguments, readResults)
		return state, err
	}
}

// callWithin is [callback.Env.Call] with a timeout. It logs a failure or a recovery of the function under name, unless a
// reload has replaced the policy in the meantime.
func (rt *runtime) callWithin(
	ctx context.Context, timeout time.Duration, name string, f *lua.LFunction,
	arguments func(*lua.LState) []lua.LValue, readResults func(*lua.LState, []lua.LValue) error,
) error {
	callCtx, cancel := pausable.WithTimeout(pausable.Start(ctx), timeout, context.DeadlineExceeded)
	defer cancel()

	err := rt.Call(callCtx, f, arguments, readResults)
	hasTimedOut := callCtx.Err() != nil && ctx.Err() == nil
	if hasTimedOut {
		err = fmt.Errorf("no answer within %v", timeout)
	}
	if rt.isCurrent() {
		rt.LogResult(func() string { return name }, err)
	}
	return err
}

// connectVIPs modifies specs so that the events of each VIP reach the policy's handlers, and returns them. If a reload
// interrupts such a handler, its work may be half done. [vrrp.Spec.Interrupted] then returns true, so that the next
// version of the policy receives the state of the VIP again.
func (d *dispatcher) connectVIPs(specs []vrrp.Spec) []vrrp.Spec {
	for i, spec := range specs {
		specs[i].Notify = func(event, reason string) {
			d.Observe(model.Event{Kind: model.EventKind(event), At: time.Now(), Reason: reason, VIP: spec.Name})
		}
		// Shipped Lua has other lanes, and does not count, because it follows the event fit by itself.
		specs[i].Handles = func(event string) bool {
			return len(d.handlersIn(work.Lane{VIP: spec.Name}, model.EventKind(event))) > 0
		}
		specs[i].IsHandling = func() bool { return d.rt.Work.IsHandling(spec.Name) }
		specs[i].CalledAt = func() time.Time { return d.rt.Work.CalledAt(spec.Name) }
		specs[i].HandledAt = func() time.Time { return d.rt.Work.HandledAt(spec.Name) }
		specs[i].RepeatMaster = func() { d.Observe(repeatedMaster(spec.Name, model.RepeatStillMaster)) }
		specs[i].RunPostponed = func() { d.runPostponed(spec.Name) }
		specs[i].Interrupted = func() bool { return d.rt.Work.HasDropped(spec.Name) }
	}
	return specs
}

// Follower returns a follower for [vrrp.Set.Declare], through which the policy gets the events of the vrrp that is in
// charge of it. It returns false if there is none among the specs, or if the policy declares a VIP of its own.
func (p *Policy) Follower(specs []vrrp.Spec) (vrrp.Spec, bool) {
	if len(p.config.VIPs) > 0 {
		return vrrp.Spec{}, false
	}
	spec, exists := leadership.VRRPOfPolicy(specs, p.config.Services)
	if !exists {
		return vrrp.Spec{}, false
	}
	spec.Policy = p.rt.Name
	return p.events.connectVIPs([]vrrp.Spec{spec})[0], true
}

// declareShare implements share {...}.
func (ld *loader) declareShare(L *lua.LState) int {
	at := ld.requireFirstCall(L, "share")
	f := args.Optional(L, 1, "share")
	ld.share = halib.ReadShare(f)
	if rule := f.Func("rule"); rule != nil {
		ld.share.Rule = ld.rt.ruleFunc(rule)
	}
	ld.reporter.finishTable(at, f)

	if ld.sharedByFlag {
		ld.reporter.errorf(at, "share: the daemon has the flag --share; remove one of the two")
	}
	return 0
}

// leader returns the implementation of the Lua module leader for this policy.
func (rt *runtime) leader() halib.Leader {
	return halib.Leader{
		Host:     rt.Host,
		VM:       rt.VM,
		Declare:  rt.DeclareJob,
		Ended:    rt.LogResult,
		HasPeers: func() bool { return rt.hasPeers },
	}
}

// leaderModule returns the Lua module leader. The module records the jobs that it declares for [loader.validateShare],
// because the policy may call share further down.
func (ld *loader) leaderModule(L *lua.LState) *lua.LTable {
	leader := ld.rt.leader()
	leader.Declare = func(job model.Job) {
		ld.leaderJob = job.Name
		ld.rt.DeclareJob(job)
	}
	return leader.Module(L)
}

// validateShare reports a job for the leader in a policy whose directors are peers. Peers exchange state without etcd,
// and so cannot elect a leader. It must be called after the whole file has run.
func (ld *loader) validateShare() {
	if ld.share != nil && len(ld.share.Peers) > 0 {
		ld.rt.hasPeers = true
	}
	if ld.rt.hasPeers && ld.leaderJob != "" {
		var wholeFile host.Position
		ld.reporter.errorf(wholeFile, "%s: %v", ld.leaderJob, leadership.ErrNoLeader)
	}
}

// servicesJob is the job of the director that is in charge of the virtual servers. Without a vrrp, it also decides on
// alerts.
const servicesJob = "virtual servers"

// elections finds out which director is in charge of a job of the policy, such as "rolls", so that the job does not run
// on several directors. That is the leader of the cluster, or else the VRRP master, or else this director.
func (rt *runtime) elections(L *lua.LState, job string) leadership.Results {
	// Code inside leader.run needs no second election, because the cluster has already chosen this director to run it.
	if rt.Elections().IsCluster() && halib.IsLeading(vm.Context(L)) {
		return leadership.Results{Leader: leadership.Result{Location: leadership.Here, Basis: leadership.Cluster}}
	}

	var results leadership.Results
	vm.Wait(L, func(ctx context.Context) { results = rt.Elections().Query(ctx, rt.electionName(job)) })
	return results
}

// electionName returns the name under which a cluster elects the leader for a job. The format must not change, because
// directors that run different versions of LuaVS have to take part in the same election. Files of one name have
// their elections in common, which only gives them the same leader.
func (rt *runtime) electionName(job string) string {
	return textfmt.OneLine(job + " of " + filepath.Base(rt.Name))
}

// inCharge implements vs.in_charge, which is true on the one director that is in charge of the virtual server.
func inCharge(L *lua.LState, vs *virtualServer) lua.LValue {
	vs.requireRunning(L)
	answer := vs.rt.elections(L, servicesJob).For(vs.key)
	return lua.LBool(answer.Location == leadership.Here)
}

// requireRunning raises a Lua error if the virtual server has no state: the policy is loading, or has removed it.
func (vs *virtualServer) requireRunning(L *lua.LState) { vs.Current(L) }
