package luaapi

import (
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/ipvs"
)

// findServer returns the present state of a server and its virtual server; nil if either is gone.
func (rt *runtime) findServer(L *lua.LState, key ipvs.ServiceKey, addr netip.AddrPort) (*engine.ServiceView, *engine.ServerView) {
	v, err := rt.view(L, key)
	if err != nil {
		return nil, nil
	}
	return v, v.Server(addr)
}

// assess implements assess(RS) for remedy and roll. It returns how a server is, or nil if it is gone. Unlike the fields
// of the server, those of the result are all of the same moment.
func (rt *runtime) assess(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "assess")
	v, sv := rt.findServer(L, rs.service, rs.dest.Addr)
	if sv == nil {
		return 0
	}
	a, t := v.Assess(rs.dest.Addr), L.NewTable()
	t.RawSetString("state", lua.LString(sv.State.String()))
	t.RawSetString("health", lua.LString(sv.Health.String()))
	t.RawSetString("serving", lua.LBool(a.Serving))
	t.RawSetString("failed", lua.LBool(a.Failed))
	t.RawSetString("disputed", lua.LBool(sv.Disputed))
	t.RawSetString("standby", lua.LBool(a.Standby))
	t.RawSetString("starting", lua.LBool(a.Starting))
	t.RawSetString("suspect", lua.LBool(a.Suspect))
	t.RawSetString("undecided", lua.LBool(a.Undecided))
	t.RawSetString("in_slow_start", lua.LBool(sv.InSlowStart))
	t.RawSetString("kept_out_by", textOrNil(string(a.KeptOutBy)))
	t.RawSetString("returned", lua.LNumber(sv.Returned.UnixMilli()))
	if sv.Startup != nil {
		t.RawSetString("started_ago", lua.LNumber(time.Since(sv.Startup.Since).Seconds()))
	}
	isAwaited := sv.Mark.Grace > 0 || sv.Startup != nil && time.Now().Before(sv.Startup.Awaited) // as a roll's drain has it
	t.RawSetString("awaited", lua.LBool(isAwaited))
	L.Push(t)
	return 1
}
