package policy

import (
	"context"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/luaapi/lua/vm"
)

// This file lets a remedy (lib/remedy.lua) go by what the checks have seen, and when, whatever their schedule is.

// confirmFailure implements confirm(RS, SECONDS) for an action that has waited so long; see
// [model.Handle.ConfirmFailure].
func (rt *runtime) confirmFailure(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "confirm")
	due := time.Now().Add(-secondsArgument(L, 2))
	var isConfirmed bool
	vm.Wait(L, func(ctx context.Context) { isConfirmed = rt.Handle.ConfirmFailure(ctx, rs.service, rs.dest.Addr, due) })
	L.Push(lua.LBool(isConfirmed))
	return 1
}

// repaired implements repaired(RS, SECONDS); see [model.Handle.Repaired].
func (rt *runtime) repaired(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "repaired")
	countsFor := secondsArgument(L, 2)
	vm.Wait(L, func(ctx context.Context) { rt.Handle.Repaired(ctx, rs.service, rs.dest.Addr, countsFor) })
	return 0
}

func secondsArgument(L *lua.LState, n int) time.Duration {
	return time.Duration(float64(L.CheckNumber(n)) * float64(time.Second))
}

// failingFor returns the time since the checks that are down last found a server well, or 0 if that is not known.
func failingFor(server *model.ServerView) time.Duration {
	var lastWell time.Time
	for _, c := range server.Checks {
		// If only the policy function recognises a standby, its check fails even while it is well.
		missesRole := server.WasStandby && c.Role == model.NoRole
		if c.State == model.StateDown && !missesRole {
			lastWell = schedule.Latest(lastWell, c.LastWell)
		}
	}
	if lastWell.IsZero() {
		return 0
	}
	return time.Since(lastWell)
}

// maxResponseAge is how long a response shows that a server works. It leaves no gaps for a check that runs every minute.
const maxResponseAge = 90 * time.Second

// respondsWell reports whether a server is healthy, and has recently given a check a good response.
func respondsWell(server *model.ServerView) bool {
	return server.Health == model.StateUp && time.Since(server.LastResponse) < maxResponseAge
}
