package policy

import (
	"context"
	"net/netip"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// A remedy depends on the results of checks and their age, whatever the schedule. These functions exchange facts about a
// server with the engine, and lib/remedy.lua draws the conclusions.

// assess implements assess(RS) for lib/remedy.lua. It returns a table with the state and the
// [model.Assessment] of a real server, or nil if the server no longer exists. All fields of the table come from one
// snapshot, whereas the state can change between two reads of the fields of RS.
func (r *remedies) assess(L *lua.LState) int {
	rs := r.rt.objects.servers.Argument(L, 1, "assess")
	service, server := r.rt.findServer(L, rs.service, rs.dest.Addr)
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
	t.RawSetString("kept_out_by", object.TextOrNil(string(assessment.KeptOutBy)))
	t.RawSetString("kept_out_kind", object.TextOrNil(string(assessment.KeptOutBy.Kind())))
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
func (r *remedies) isLastInRotation(L *lua.LState) int {
	rs := r.rt.objects.servers.Argument(L, 1, "is_last_in_rotation")
	service, server := r.rt.findServer(L, rs.service, rs.dest.Addr)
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
func (r *remedies) replacedAgo(L *lua.LState) int {
	rs := r.rt.objects.servers.Argument(L, 1, "replaced_ago")
	service, server := r.rt.findServer(L, rs.service, rs.dest.Addr)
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

// confirmFailure implements confirm(RS, SECONDS) for an action that has waited so long; see
// [model.Handle.ConfirmFailure].
func (r *remedies) confirmFailure(L *lua.LState) int {
	rs := r.rt.objects.servers.Argument(L, 1, "confirm")
	due := time.Now().Add(-secondsArgument(L, 2))
	var isConfirmed bool
	vm.Wait(L, func(ctx context.Context) {
		isConfirmed = r.rt.Handle.ConfirmFailure(ctx, rs.service, rs.dest.Addr, due)
	})
	L.Push(lua.LBool(isConfirmed))
	return 1
}

// repaired implements repaired(RS, SECONDS); see [model.Handle.Repaired].
func (r *remedies) repaired(L *lua.LState) int {
	rs := r.rt.objects.servers.Argument(L, 1, "repaired")
	countsFor := secondsArgument(L, 2)
	vm.Wait(L, func(ctx context.Context) { r.rt.Handle.Repaired(ctx, rs.service, rs.dest.Addr, countsFor) })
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

// isOwnAddress implements is_own_address(IP), which reports whether IP is an address of this machine that stays with it.
func (r *remedies) isOwnAddress(L *lua.LState) int {
	// An invalid address parses as the zero value, which no machine has.
	ip, _ := netip.ParseAddr(L.CheckString(1))
	isOnMachine := ip.IsLoopback() || r.rt.Addrs()[ip]
	L.Push(lua.LBool(isOnMachine && !r.isVIP(ip)))
	return 1
}

// isVIP reports whether a vrrp or an announce of any policy has an address.
func (r *remedies) isVIP(ip netip.Addr) bool {
	if r.rt.VIPs == nil {
		return false
	}
	for _, vip := range r.rt.VIPs() {
		if vip.Has(ip) {
			return true
		}
	}
	return false
}
