package luaapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/share"
	"luavs/engine/vrrp"
	"luavs/luaapi/args"
	"luavs/luaapi/failover"
	"luavs/luaapi/host"
	"luavs/luaapi/sharing"
)

const (
	fitTimeout = 10 * time.Second
	maxVIPs    = 255 // in one policy
)

// vip returns the Lua function vrrp or announce.
func (ld *loader) vip(what, example string, read func(string, *args.Fields, host.Permissions) vrrp.Spec) lua.LGFunction {
	return ld.named(what, example, func(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue {
		if len(ld.vips) == maxVIPs {
			L.RaiseError("%s: a policy may have %d; one vrrp can have many addresses", what, maxVIPs)
		}
		spec := read(name, f, ld.rt.Allow)
		spec.Policy = ld.rt.Name
		spec.Track = ld.readTrack(f, spec)
		if fit := f.Func("fit"); fit != nil {
			spec.Fit = ld.rt.askFit(fit, fmt.Sprintf("fit of %v", spec))
		}
		if on := f.Sub("on"); on != nil {
			for _, kind := range vipEvents {
				if h := on.Func(kind); h != nil {
					ld.addHandler(&handler{kinds: []engine.EventKind{engine.EventKind(kind)}, f: h, vip: spec.Name, at: at})
				}
			}
		}
		if ld.noteAll(at, f) {
			if err := spec.Conflict(ld.vips); err != nil {
				ld.note(at, nil, "%v", err)
			}
			ld.vips = append(ld.vips, spec)
		}
		return ld.rt.vipObject(L, spec.Name)
	})
}

// declaredVIP implements vip(NAME) for the library. It returns nil unless the policy has declared it.
func (ld *loader) declaredVIP(L *lua.LState) int {
	name := L.CheckString(1)
	if !slices.ContainsFunc(ld.vips, func(s vrrp.Spec) bool { return s.Name == name }) {
		return 0
	}
	L.Push(ld.rt.vipObject(L, name))
	return 1
}

func (rt *runtime) vipObject(L *lua.LState, name string) lua.LValue {
	return rt.objects.vips.Object(L, failover.VIP{Name: name, Set: rt.vips})
}

// askFit returns a function of the policy as [vrrp.Spec.Fit].
func (rt *runtime) askFit(f *lua.LFunction, name string) func(context.Context) (bool, string, error) {
	rt.VM.Hold(f, f)
	return func(ctx context.Context) (fit bool, why string, err error) {
		err = rt.callWithin(ctx, fitTimeout, name, f, func(*lua.LState) []lua.LValue { return nil }, func(_ *lua.LState, results []lua.LValue) error {
			if len(results) == 0 || results[0].Type() == lua.LTNumber { // 0 would count as true
				return errors.New("want true or false, as in return #web:up() > 0")
			}
			fit = lua.LVAsBool(results[0])
			if len(results) > 1 {
				why = checks.OneLine(lua.LVAsString(results[1]))
			}
			return nil
		})
		return fit, why, err
	}
}

// askRule returns a function of the policy as [share.Spec.Rule].
func (rt *runtime) askRule(f *lua.LFunction) func(context.Context, []share.Opinion) (engine.State, error) {
	rt.VM.Hold(f, f)
	return func(ctx context.Context, votes []share.Opinion) (state engine.State, err error) {
		arguments := func(L *lua.LState) []lua.LValue { return []lua.LValue{sharing.VoteList(L, votes)} }
		err = rt.callWithin(ctx, sharing.RuleTimeout, "rule of share", f, arguments, func(_ *lua.LState, results []lua.LValue) (err error) {
			state, err = sharing.Verdict(results)
			return err
		})
		return state, err
	}
}

// callWithin is call with a time limit. It notes the outcome under a name, unless the policy was replaced.
func (rt *runtime) callWithin(ctx context.Context, limit time.Duration, name string, f *lua.LFunction,
	arguments func(*lua.LState) []lua.LValue, read func(*lua.LState, []lua.LValue) error) error {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := rt.Call(limited, f, arguments, read)
	if limited.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("no answer within %v", limit)
	}
	if !rt.Handle.Over() {
		rt.LogResult(func() string { return name }, err)
	}
	return err
}

// connect returns specs whose events reach the handlers.
func (d *dispatcher) connect(specs []vrrp.Spec) []vrrp.Spec {
	for i, spec := range specs {
		specs[i].Notify = func(event, reason string) {
			d.Observe(engine.Event{Kind: engine.EventKind(event), At: time.Now(), Reason: reason, VIP: spec.Name})
		}
		specs[i].Interrupted = func() bool { return d.rt.Handle.Over() && !d.hasHandled(spec.Name) }
	}
	return specs
}

// declareShare implements share {...}.
func (ld *loader) declareShare(L *lua.LState) int {
	at, f := ld.requireFirstCall(L, "share"), args.Optional(L, 1, "share")
	ld.share = sharing.Read(f)
	if rule := f.Func("rule"); rule != nil {
		ld.share.Rule = ld.rt.askRule(rule)
	}
	ld.noteAll(at, f)
	if ld.sharedByFlag {
		ld.note(at, nil, "share: the daemon has the flag --share; remove one of the two")
	}
	return 0
}

func (rt *runtime) leader() sharing.Leader {
	return sharing.Leader{Host: rt.Host, VM: rt.VM, Declare: rt.DeclareJob, Ended: rt.LogResult, HasPeers: func() bool { return rt.hasPeers }}
}

// leaderModule notes that the policy declares a job for the leader, because the call of share may follow.
func (ld *loader) leaderModule(L *lua.LState) *lua.LTable {
	leader := ld.rt.leader()
	leader.Declare = func(job engine.Job) {
		ld.leaderJob = job.Name
		ld.rt.DeclareJob(job)
	}
	return leader.Module(L)
}

// validateShare follows the last declaration.
func (ld *loader) validateShare() {
	ld.rt.hasPeers = ld.rt.hasPeers || ld.share != nil && len(ld.share.Peers) > 0
	if ld.rt.hasPeers && ld.leaderJob != "" {
		ld.note(host.Position{}, nil, "%s: %v", ld.leaderJob, sharing.ErrNoLeader)
	}
}
