package policy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// A run of a remedy is a task, which for a shared case starts only on the director in charge. Its outcome is logged under
// the title of the remedy.

// lead implements lead(REMEDY, VS, f) for a case that only one director may repair. It calls f if this
// director is in charge of the virtual server VS, which may be nil.
// Like leader.run, it returns true if f has run, and otherwise false and a reason.
func (r *remedies) lead(L *lua.LState) int {
	job := argRemedy(L).election()
	f := L.CheckFunction(3)

	// The other directors must learn of this run before it starts, so that it counts towards the limits of the remedy
	// even if it brings down this director. If they cannot be reached in time, the run starts all the same.
	if group := r.rt.Candidate.Group; group.IsDeclared() {
		vm.Wait(L, func(ctx context.Context) { group.Values.Sync(ctx) })
	}

	if r.rt.Elections().IsCluster() {
		// The call continues as leader.run(NAME, f), which also cancels f if this director loses the leadership.
		L.Replace(1, lua.LString(r.rt.electionName(job)))
		L.Replace(2, f)
		return r.rt.leader().Run(L)
	}

	answer := r.rt.elections(L, job).For(r.optionalServiceKey(L, 2))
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

// isLeaderless implements is_leaderless(REMEDY, VS), which reports whether no director is known to be in charge of
// the virtual server VS, which may be nil.
func (r *remedies) isLeaderless(L *lua.LState) int {
	answer := r.rt.elections(L, argRemedy(L).election()).For(r.optionalServiceKey(L, 2))
	L.Push(lua.LBool(answer.Location == leadership.Unknown))
	return 1
}

// spawnRepair implements repair(REMEDY, NAME, f, EV), which is like spawn(f, EV), but runs f as a [model.RunRepair].
// NAME describes the task in the list of running work. It returns the task, and a function for the time after its end.
// That reports whether an operator has cancelled the task, and returns the last failure that f has dropped, or nil.
func (r *remedies) spawnRepair(L *lua.LState) int {
	call, name := argRemedy(L), L.CheckString(2)
	description := work.At(model.WorkRemedy, call.at, name)
	description.Repairs = subjectOf(r.rt.objects.events.Argument(L, 4, "repair").event).server.Addr()

	var wasCancelled atomic.Bool
	onExit := func(err error) { wasCancelled.Store(errors.As(err, new(work.Cancelled))) }
	run := work.ParentOf(vm.Context(L)).PassOn(context.Background())
	ctx := misuse.ReportDropped(run, misuse.ResultsIgnored, func(err error) {
		r.rt.LogInRun(run, func() string { return call.title }, fmt.Errorf("%s: %w", name, err))
	})
	r.rt.tasks.SpawnAs(L, 3, func() (context.Context, *work.Item) { return r.rt.Work.Start(ctx, description) }, onExit)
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
func (r *remedies) expires(L *lua.LState) int {
	name := L.CheckString(1)
	_, expiry := r.rt.storedValues().Origin(name)
	if expiry.IsZero() {
		return 0
	}
	L.Push(lua.LNumber(expiry.Unix()))
	return 1
}

// ended implements ended(REMEDY, EVENT, NAME, ERROR), which logs the outcome of a run of a remedy.
// ERROR is a message, which is logged after NAME, or nil if the run succeeded.
func (r *remedies) ended(L *lua.LState) int {
	what := func() string { return argRemedy(L).title }
	if L.Get(4) == lua.LNil {
		r.rt.LogRunResult(vm.Context(L), what, nil)
		return 0
	}

	event := r.rt.objects.events.Argument(L, 2, "ended")
	name := L.CheckString(3)
	message := L.CheckString(4)
	r.rt.LogRunResult(vm.Context(L), what, errors.New(name+": "+message+event.missingFieldsNote(message)))
	return 0
}

// dutyEnded implements duty_ended(REMEDY, DUTY, ERROR), which logs the outcome of a part of the remedy's own work.
// ERROR is nil after a success. Each duty has its own problem, so that it neither hides nor clears a failed repair.
func (r *remedies) dutyEnded(L *lua.LState) int {
	if r.rt.Work.IsReplaced() {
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
	r.rt.LogResult(what, err)
	return 0
}

// After a reload, a run of a remedy (lib/remedy.lua) finishes in its old version, while the new version decides on
// all further runs. These functions let the two see each other.

// repairTimeout is the default time limit of a remedy's programs. By default, systemd may take three minutes to restart
// a service that hangs.
const repairTimeout = 5 * time.Minute

// beginRun implements begin_run(REMEDY, CASE, f). It is like spawn(f), but the task may finish after a reload.
func (r *remedies) beginRun(L *lua.LState) int {
	key := remedyKey(L)
	run := work.Run{Origin: model.WorkOrigin{ID: key.Of + key.Part}, Key: key, ProgramTimeout: repairTimeout}
	register := func() (context.Context, *work.Item) {
		return r.rt.Work.Begin(context.Background(), run, work.Unlisted())
	}
	return r.rt.tasks.SpawnAs(L, 3, register, func(error) {})
}

// oldRuns implements old_runs(REMEDY). It returns how many runs of a remedy old versions are finishing, without
// those that are stuck.
func (r *remedies) oldRuns(L *lua.LState) int {
	L.Push(lua.LNumber(r.rt.Work.CountOldRepairs(argRemedy(L).prefix())))
	return 1
}

// isStuck implements is_stuck(REMEDY, CASE), which reports whether a case has a run that is stuck.
func (r *remedies) isStuck(L *lua.LState) int {
	L.Push(lua.LBool(r.rt.Work.IsStuck(remedyKey(L))))
	return 1
}

// hasOldRun implements has_old_run(CASE), which reports whether an old version is still repairing a case. That
// includes all remedies, because an edit can replace one.
func (r *remedies) hasOldRun(L *lua.LState) int {
	name := L.CheckString(1)
	isOfCase := func(key work.Key) bool { return key.Part == name }
	L.Push(lua.LBool(slices.ContainsFunc(r.rt.Work.OldKeys(work.RemedyKey), isOfCase)))
	return 1
}

// remedyKey returns the key of a run, given the arguments REMEDY and CASE.
func remedyKey(L *lua.LState) work.Key {
	return work.Key{Kind: work.RemedyKey, Of: argRemedy(L).prefix(), Part: L.CheckString(2)}
}

// isStopping implements stopping(), which reports whether the daemon only waits for running work before it stops.
func (r *remedies) isStopping(L *lua.LState) int {
	L.Push(lua.LBool(r.rt.Work.IsStopping()))
	return 1
}

// passOnAlarm implements pass_on(REMEDY, EVENT). If this version has been replaced, it gives the event to the remedy
// that continues this one in the active version, if that may get it, and returns true.
func (r *remedies) passOnAlarm(L *lua.LState) int {
	if !r.rt.Work.IsReplaced() {
		return 0
	}
	active := r.rt.activeVersion().rt.remedies
	old := argRemedy(L)
	e := r.rt.objects.events.Argument(L, 2, "remedy").event
	successor := slices.IndexFunc(active.calls, func(c *remedyCall) bool {
		return c.prefix() == old.prefix() && active.mayInherit(c, e, old.isRegistered())
	})
	if active != r && successor >= 0 {
		remedy := active.calls[successor]
		vm.Wait(L, func(ctx context.Context) {
			err := active.rt.VM.Do(ctx, func(L *lua.LState) error {
				_, err := vm.Call(L, remedy.handler, active.eventValue(L, e))
				return err
			})
			if err != nil {
				active.rt.LogResult(func() string { return remedy.title }, err)
			}
		})
	}
	L.Push(lua.LTrue)
	return 1
}

// After a failover, a run of a remedy (lib/remedy.lua) for a shared case finishes on the former master, while the new
// master decides on all further runs. These functions let the two see each other.

// holdLease implements hold_lease(REMEDY, VS, CASE, f). It calls f, and meanwhile tells the other directors that
// this one is repairing the case. VS may be nil.
func (r *remedies) holdLease(L *lua.LState) int {
	f := L.CheckFunction(4)
	end := argRemedy(L).runs.Begin(L.CheckString(3), r.optionalServiceKey(L, 2))
	defer end()
	L.CallByParam(lua.P{Fn: f})
	return 0
}

// remedyRunElsewhere implements run_elsewhere(REMEDY, CASE). It returns the other director that is repairing the case,
// and the Unix time at which another last finished that. Each result may be nil.
func remedyRunElsewhere(L *lua.LState) int {
	director, ended := argRemedy(L).runs.Elsewhere(L.CheckString(2))
	L.Push(object.TextOrNil(director))
	if ended.IsZero() {
		return 1
	}
	L.Push(lua.LNumber(ended.Unix()))
	return 2
}

// inheritedRemedyRuns implements inherited_runs(REMEDY). It returns how many runs former masters are finishing, and one
// of those directors or nil.
func inheritedRemedyRuns(L *lua.LState) int {
	count, director := argRemedy(L).runs.Inherited()
	L.Push(lua.LNumber(count))
	L.Push(object.TextOrNil(director))
	return 2
}

// optionalServiceKey returns the key of the virtual server in an argument. For nil, it returns the zero key, which
// stands for the policy as a whole.
func (r *remedies) optionalServiceKey(L *lua.LState, n int) ipvs.ServiceKey {
	vs, isService := r.rt.objects.services.Value(L.Get(n))
	if !isService {
		return ipvs.ServiceKey{}
	}
	return vs.key
}
