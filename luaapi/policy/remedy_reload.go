package policy

import (
	"context"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// After a reload, a run of a remedy (lib/remedy.lua) finishes in its old version, while the new version decides on
// all further runs. This file lets the two see each other.

// repairTimeout is the default time limit of a remedy's programs. By default, systemd may take three minutes to restart
// a service that hangs.
const repairTimeout = 5 * time.Minute

// beginRemedyRun implements begin_run(REMEDY, CASE, f). It is like spawn(f), but the task may finish after a reload.
func (rt *runtime) beginRemedyRun(L *lua.LState) int {
	key := remedyKey(L)
	run := work.Run{Origin: model.WorkOrigin{ID: key.Of + key.Part}, Key: key, ProgramTimeout: repairTimeout}
	register := func() (context.Context, *work.Item) { return rt.Work.Begin(context.Background(), run, work.Unlisted()) }
	return rt.tasks.SpawnAs(L, 3, register, func(error) {})
}

// oldRemedyRuns implements old_runs(REMEDY). It returns how many runs of a remedy old versions are finishing, without
// those that are stuck.
func (rt *runtime) oldRemedyRuns(L *lua.LState) int {
	L.Push(lua.LNumber(rt.Work.CountOldRepairs(argRemedy(L).prefix())))
	return 1
}

// isRemedyRunStuck implements is_stuck(REMEDY, CASE), which reports whether a case has a run that is stuck.
func (rt *runtime) isRemedyRunStuck(L *lua.LState) int {
	L.Push(lua.LBool(rt.Work.IsStuck(remedyKey(L))))
	return 1
}

// hasOldRemedyRun implements has_old_run(CASE), which reports whether an old version is still repairing a case. That
// includes all remedies, because an edit can replace one.
func (rt *runtime) hasOldRemedyRun(L *lua.LState) int {
	name := L.CheckString(1)
	isOfCase := func(key work.Key) bool { return key.Part == name }
	L.Push(lua.LBool(slices.ContainsFunc(rt.Work.OldKeys(work.RemedyKey), isOfCase)))
	return 1
}

// remedyKey returns the key of a run, given the arguments REMEDY and CASE.
func remedyKey(L *lua.LState) work.Key {
	return work.Key{Kind: work.RemedyKey, Of: argRemedy(L).prefix(), Part: L.CheckString(2)}
}

// isStopping implements stopping(), which reports whether the daemon only waits for running work before it stops.
func (rt *runtime) isStopping(L *lua.LState) int {
	L.Push(lua.LBool(rt.Work.IsStopping()))
	return 1
}

// passOnAlarm implements pass_on(REMEDY, EVENT). If this version has been replaced, it gives the event to the remedy
// that continues this one in the active version, if that may get it, and returns true.
func (rt *runtime) passOnAlarm(L *lua.LState) int {
	if !rt.Work.IsReplaced() {
		return 0
	}
	active := rt.activeVersion().rt
	old := argRemedy(L)
	e := rt.objects.events.Argument(L, 2, "remedy").event
	successor := slices.IndexFunc(active.remedies.calls, func(c *remedyCall) bool {
		return c.prefix() == old.prefix() && active.remedies.mayInherit(c, e, old.isRegistered())
	})
	if active != rt && successor >= 0 {
		remedy := active.remedies.calls[successor]
		vm.Wait(L, func(ctx context.Context) {
			err := active.VM.Do(ctx, func(L *lua.LState) error {
				_, err := vm.Call(L, remedy.handler, active.eventValue(L, e))
				return err
			})
			if err != nil {
				active.LogResult(func() string { return remedy.title }, err)
			}
		})
	}
	L.Push(lua.LTrue)
	return 1
}
