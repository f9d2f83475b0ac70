package policy

import (
	"net/netip"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// findServer returns the current state of a virtual server and of one of its real servers. The real server is nil if
// either of them no longer exists.
func (rt *runtime) findServer(
	L *lua.LState, key ipvs.ServiceKey, addr netip.AddrPort,
) (*model.ServiceView, *model.ServerView) {
	service, err := rt.view(L, key)
	if err != nil {
		return nil, nil
	}
	return service, service.Server(addr)
}

// assess implements assess(RS) for lib/remedy.lua. It returns a table with the state and the
// [model.Assessment] of a real server, or nil if the server no longer exists. All fields of the table come from one
// snapshot, whereas the state can change between two reads of the fields of RS.
func (rt *runtime) assess(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "assess")
	service, server := rt.findServer(L, rs.service, rs.dest.Addr)
	if server == nil {
		return 0
	}
	assessment := service.Assess(rs.dest.Addr)

	t := L.NewTable()
	// Unlike rs.name, this is the name of whichever server has the address now.
	t.RawSetString("name", lua.LString(server.Name))
	t.RawSetString("state", lua.LString(server.State.String()))
	t.RawSetString("health", lua.LString(server.Health.String()))
	// Unlike rs.forced, this includes a port whose force waits, because its repair could restart the ports that serve.
	t.RawSetString("forced", lua.LBool(server.Force != nil))
	t.RawSetString("serving", lua.LBool(assessment.Serving))
	t.RawSetString("failed", lua.LBool(assessment.Failed))
	t.RawSetString("responds_well", lua.LBool(respondsWell(server)))
	t.RawSetString("disputed", lua.LBool(server.Disputed))
	t.RawSetString("only_held_down", lua.LBool(server.OnlyHeldDown))
	t.RawSetString("standby", lua.LBool(assessment.Standby))
	t.RawSetString("starting", lua.LBool(assessment.Starting))
	t.RawSetString("suspect", lua.LBool(assessment.Suspect))
	t.RawSetString("undecided", lua.LBool(assessment.Undecided))
	t.RawSetString("kept_out_by", textOrNil(string(assessment.KeptOutBy)))
	t.RawSetString("kept_out_kind", textOrNil(string(assessment.KeptOutBy.Kind())))
	if server.Startup != nil {
		t.RawSetString("started_ago", lua.LNumber(time.Since(server.Startup.Since).Seconds()))
	}
	// During a startup, the server has not been healthy since it was added or listed again.
	if server.Startup == nil && !server.Returned.IsZero() {
		t.RawSetString("returned_ago", lua.LNumber(time.Since(server.Returned).Seconds()))
	}
	t.RawSetString("awaited", lua.LBool(isAwaited(server)))
	t.RawSetString("outdated", lua.LBool(hasOnlyOutdatedFailures(server)))
	t.RawSetString("failing_for", lua.LNumber(failingFor(server).Seconds()))
	L.Push(t)
	return 1
}

// isLastInRotation implements is_last_in_rotation(RS) for lib/remedy.lua. It reports whether a server is the only one
// that gets clients in its virtual server, apart from dead forced ones. A monitor has no rotation, and a
// server that [mayBeRepairedInRotation] does not count.
func (rt *runtime) isLastInRotation(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "is_last_in_rotation")
	service, server := rt.findServer(L, rs.service, rs.dest.Addr)
	isInRotation := server != nil && !rs.service.IsMonitor() && service.Assess(rs.dest.Addr).Serving
	isInRotation = isInRotation && !mayBeRepairedInRotation(service, server)
	canTakeOver := func(member ipvs.Destination) bool {
		other, assessment := service.Server(member.Addr), service.Assess(member.Addr)
		isForced := other != nil && other.Force != nil && other.State == model.StateUp
		isDead := isForced && assessment.Failed
		return member.Addr != rs.dest.Addr && assessment.Serving && !isDead
	}
	L.Push(lua.LBool(isInRotation && !slices.ContainsFunc(service.Serving(), canTakeOver)))
	return 1
}

// mayBeRepairedInRotation reports whether a server that gets clients is down, and is not worth sparing. One that times
// out may be frozen, and then serves nobody. Nor does the default of fail_open stand in the way of a repair.
func mayBeRepairedInRotation(service *model.ServiceView, server *model.ServerView) bool {
	if server.State != model.StateDown {
		return false
	}
	isKeptByDefault := service.FailingOpen && service.FailOpen != model.FailOpenAll && !server.OnlyHeldDown
	timesOut := slices.ContainsFunc(server.Checks, func(c model.CheckView) bool { return c.Last.IsLate() })
	return isKeptByDefault || timesOut
}

// replacedAgo implements replaced_ago(RS) for lib/remedy.lua. For a former primary that is down while a promoted
// standby has its role, it returns the seconds since the earlier of those two events. For any other it returns nil.
func (rt *runtime) replacedAgo(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "replaced_ago")
	service, server := rt.findServer(L, rs.service, rs.dest.Addr)
	if server == nil || server.Health != model.StateDown || server.WasStandby {
		return 0
	}

	var promoted time.Time
	for _, other := range service.Servers {
		promoted = schedule.Latest(promoted, other.Promoted)
	}
	if promoted.IsZero() {
		return 0
	}
	replaced := schedule.Earliest(promoted, server.Since)
	L.Push(lua.LNumber(time.Since(replaced).Seconds()))
	return 1
}

// hasOnlyOutdatedFailures reports whether the checks of a server are down only because of the saved state. The server
// may have recovered while the daemon was stopped.
func hasOnlyOutdatedFailures(server *model.ServerView) (found bool) {
	for _, c := range server.Checks {
		if c.State != model.StateDown {
			continue
		}
		if !isOutdatedFailure(c) {
			return false
		}
		found = true
	}
	return found
}

// isOutdatedFailure reports whether a check that is down has not failed since the start, and will soon run again.
func isOutdatedFailure(c model.CheckView) bool {
	isVoted := c.Votes != nil && c.Votes.HasVerdict()
	hasSchedule := !c.Next.IsZero()
	if c.Failures > 0 || isVoted || hasSchedule {
		return false
	}
	return c.Runs == 0 || c.Last.Outcome == check.Pass || c.Last.Outcome == check.Degraded
}

// isAwaited reports whether a rolling update is waiting for a server to come back, in which case a remedy must not
// repair it. An update drains a server with a grace period, which begins when it resumes the server.
func isAwaited(server *model.ServerView) bool {
	isDrainedWithGrace := server.AdminState.Grace > 0
	isWithinGrace := server.Startup != nil && time.Now().Before(server.Startup.Awaited)
	return isDrainedWithGrace || isWithinGrace
}
