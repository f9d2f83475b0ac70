package policy

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync/atomic"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// remedy implements remedy {...}, which returns an event handler that repairs failed servers within safety limits, for
// example by restarting them. The logic is in lib/remedy.lua, which is loaded at the first call.
func (ld *loader) remedy(L *lua.LState) int {
	implementation := ld.modules.load(L, "remedy")
	return forwardCall(L, implementation)
}

// remedyInternals returns the Go functions that lib/remedy.lua needs. They become part of [loader.internals].
func (rt *runtime) remedyInternals() map[string]lua.LGFunction {
	return map[string]lua.LGFunction{
		"assess":       rt.assess,
		"confirm":      rt.confirmFailure,
		"repaired":     rt.repaired,
		"replaced_ago": rt.replacedAgo,
		"failures":     rt.failedServerEvents,
		"machine":      rt.serversOnMachine,
		"same_address": rt.serversAtAddress,
		"attempt":      rt.attemptEvent,
		"record":       rt.recordEvent,
		"encode":       rt.encodeEvent,
		"decode":       rt.decodeEvent,
		"ended":        rt.remedyEnded,
		"lead":         rt.leadRemedy,
		"prefix":       remedyPrefix,
		"paused":       isRemedyPaused,
		"expires":      rt.expires,
		"repair":       rt.spawnRepair,
		"begin_run":    rt.beginRemedyRun,
		"old_runs":     rt.oldRemedyRuns,
		"is_stuck":     rt.isRemedyRunStuck,
		"has_old_run":  rt.hasOldRemedyRun,
		"stopping":     rt.isStopping,
		"pass_on":      rt.passOnAlarm,
		"is_open":      rt.isProblemOpen,
		"event_key":    rt.eventKey,
		"searches":     rt.searchesForFailures,
		"duty_ended":   rt.remedyDutyEnded,

		"is_last_in_rotation": rt.isLastInRotation,
		"is_leaderless":       rt.isRemedyLeaderless,
		"is_own_address":      rt.isOwnAddress,
		"shared_prefix":       sharedRemedyPrefix,
		"hold_lease":          rt.holdRemedyLease,
		"run_elsewhere":       remedyRunElsewhere,
		"inherited_runs":      inheritedRemedyRuns,
	}
}

// leadRemedy implements lead(REMEDY, VS, f) for a case that only one director may repair. It calls f if this
// director is in charge of the virtual server VS, which may be nil.
// Like leader.run, it returns true if f has run, and otherwise false and a reason.
func (rt *runtime) leadRemedy(L *lua.LState) int {
	job := argRemedy(L).election()
	f := L.CheckFunction(3)

	// The other directors must learn of this run before it starts, so that it counts towards the limits of the remedy
	// even if it brings down this director. If they cannot be reached in time, the run starts all the same.
	if group := rt.Candidate.Group; group.IsDeclared() {
		vm.Wait(L, func(ctx context.Context) { group.Values.Sync(ctx) })
	}

	if rt.Elections().IsCluster() {
		// The call continues as leader.run(NAME, f), which also cancels f if this director loses the leadership.
		L.Replace(1, lua.LString(rt.electionName(job)))
		L.Replace(2, f)
		return rt.leader().Run(L)
	}

	answer := rt.elections(L, job).For(rt.optionalServiceKey(L, 2))
	if answer.Location != leadership.Here {
		reason := "this director is not the VRRP master"
		if answer.Location == leadership.Unknown {
			reason += " and hears none, so no director is known to be in charge"
		}
		L.Push(lua.LFalse)
		L.Push(lua.LString(reason))
		return 2
	}

	// Only a cluster can issue the fencing token that leader.run passes to f. An error in f propagates to the caller.
	const noToken = lua.LNumber(0)
	L.CallByParam(lua.P{Fn: f}, noToken)
	L.Push(lua.LTrue)
	return 1
}

// isRemedyLeaderless implements is_leaderless(REMEDY, VS), which reports whether no director is known to be in charge of
// the virtual server VS, which may be nil.
func (rt *runtime) isRemedyLeaderless(L *lua.LState) int {
	answer := rt.elections(L, argRemedy(L).election()).For(rt.optionalServiceKey(L, 2))
	L.Push(lua.LBool(answer.Location == leadership.Unknown))
	return 1
}

// isOwnAddress implements is_own_address(IP), which reports whether IP is an address of this machine that stays with it.
func (rt *runtime) isOwnAddress(L *lua.LState) int {
	// An invalid address parses as the zero value, which no machine has.
	ip, _ := netip.ParseAddr(L.CheckString(1))
	isOnMachine := ip.IsLoopback() || rt.Addrs()[ip]
	L.Push(lua.LBool(isOnMachine && !rt.isVIP(ip)))
	return 1
}

// isVIP reports whether a vrrp or an announce of any policy has an address.
func (rt *runtime) isVIP(ip netip.Addr) bool {
	if rt.VIPs == nil {
		return false
	}
	for _, vip := range rt.VIPs() {
		for _, address := range vip.Addresses {
			if address.Prefix.Addr() == ip {
				return true
			}
		}
	}
	return false
}

// spawnRepair implements repair(REMEDY, NAME, f, EV), which is like spawn(f, EV), but runs f as a [model.RunRepair].
// NAME describes the task in the list of running work. It returns the task, and a function for the time after its end.
// That reports whether an operator has cancelled the task, and returns the last failure that f has dropped, or nil.
func (rt *runtime) spawnRepair(L *lua.LState) int {
	call, name := argRemedy(L), L.CheckString(2)
	description := work.At(model.WorkRemedy, call.at, name)
	description.Repairs = subjectOf(rt.objects.events.Argument(L, 4, "repair").event).server.Addr()

	var wasCancelled atomic.Bool
	onExit := func(err error) { wasCancelled.Store(errors.As(err, new(work.Cancelled))) }
	run := work.ParentOf(vm.Context(L)).PassOn(context.Background())
	ctx := misuse.ReportDropped(run, misuse.ResultsIgnored, func(err error) {
		rt.LogInRun(run, func() string { return call.title }, fmt.Errorf("%s: %w", name, err))
	})
	rt.tasks.SpawnAs(L, 3, func() (context.Context, *work.Item) { return rt.Work.Start(ctx, description) }, onExit)
	L.Push(L.NewFunction(func(L *lua.LState) int {
		L.Push(lua.LBool(wasCancelled.Load()))
		failure := misuse.LastDropped(ctx)
		if failure == nil {
			return 1
		}
		L.Push(lua.LString(failure.Error()))
		return 2
	}))
	return 2
}

// expires implements expires(NAME). It returns the Unix time, by the clock of this director, at which the stored value
// NAME expires. It returns nil if that value has no expiry, or is not shared with other directors.
func (rt *runtime) expires(L *lua.LState) int {
	name := L.CheckString(1)
	_, expiry := rt.storedValues().Origin(name)
	if expiry.IsZero() {
		return 0
	}
	L.Push(lua.LNumber(expiry.Unix()))
	return 1
}

// remedyEnded implements ended(REMEDY, EVENT, NAME, ERROR), which logs the outcome of a run of a remedy.
// ERROR is a message, which is logged after NAME, or nil if the run succeeded.
func (rt *runtime) remedyEnded(L *lua.LState) int {
	what := func() string { return argRemedy(L).title }
	if L.Get(4) == lua.LNil {
		rt.LogRunResult(vm.Context(L), what, nil)
		return 0
	}

	event := rt.objects.events.Argument(L, 2, "ended")
	name := L.CheckString(3)
	message := L.CheckString(4)
	rt.LogRunResult(vm.Context(L), what, errors.New(name+": "+message+event.missingFieldsNote(message)))
	return 0
}

// remedyDutyEnded implements duty_ended(REMEDY, DUTY, ERROR), which logs the outcome of a part of the remedy's own work.
// ERROR is nil after a success. Each duty has its own problem, so that it neither hides nor clears a failed repair.
func (rt *runtime) remedyDutyEnded(L *lua.LState) int {
	if rt.Work.IsReplaced() {
		// The reload has cancelled the duty, and the new version takes it over.
		return 0
	}
	call, duty := argRemedy(L), L.CheckString(2)
	what := func() string {
		if call.identity.Name == "" {
			return duty + " of " + call.title
		}
		return fmt.Sprintf("%s of remedy %q at %v", duty, call.identity.Name, call.at)
	}
	var err error
	if L.Get(3) != lua.LNil {
		err = errors.New(L.CheckString(3))
	}
	rt.LogResult(what, err)
	return 0
}

// forwardCall calls f with the arguments of the running Go function, and leaves one result on the Lua stack. It returns
// the number of results, so that the Go function can return it.
func forwardCall(L *lua.LState, f lua.LValue) int {
	argumentCount := L.GetTop()
	L.Insert(f, 1)
	L.Call(argumentCount, 1)
	return 1
}
