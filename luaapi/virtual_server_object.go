package luaapi

import (
	"context"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/ipvs"
	"luavs/luaapi/internal/sources"
	"luavs/luaapi/object"
	"luavs/luaapi/vm"
)

// virtualServer is a virtual server as Lua code sees it.
type virtualServer struct {
	rt   *runtime
	key  ipvs.ServiceKey
	view *engine.ServiceView // the state that a decision is based on; nil for the newest state

	failures string // of the attempts during that decision
}

// current returns the state of the virtual server.
func (vs *virtualServer) current(L *lua.LState) *engine.ServiceView {
	if vs.view != nil {
		return vs.view
	}
	if vs.rt.Loading.Load() {
		L.RaiseError("virtual_server %v: its state is unknown while the policy loads; read it in a check, a policy function, a job or an event handler", vs.key)
	}
	v, err := vs.rt.view(L, vs.key)
	if err != nil {
		L.RaiseError("virtual_server %v: %v", vs.key, err)
	}
	return v
}

// view returns the newest state of a virtual server.
func (rt *runtime) view(L *lua.LState, key ipvs.ServiceKey) (v *engine.ServiceView, err error) {
	v = rt.Handle.AtHand(key)
	if v == nil {
		vm.Uncounted(L, func() { v, err = rt.Handle.View(key) })
	}
	return v, err
}

// server returns the object of one of its servers. If vs shows the state of a decision,
// so does the server.
func (vs *virtualServer) server(L *lua.LState, sv *engine.ServerView) lua.LValue {
	rs := &realServer{rt: vs.rt, adopted: true, service: vs.key, name: sv.Name, dest: sv.Destination, listed: sv.Tags, within: vs.view}
	if vs.view != nil {
		rs.view = sv
	}
	return vs.rt.objects.servers.Object(L, rs)
}

// member returns the object of a server with the settings of the last decision.
func (vs *virtualServer) member(L *lua.LState, d ipvs.Destination) lua.LValue {
	rs := &realServer{rt: vs.rt, adopted: true, service: vs.key, name: d.Addr.String(), dest: d, member: true, within: vs.view}
	if v := vs.current(L); vs.view != nil {
		rs.view = v.Server(d.Addr)
		rs.frozen = true
	}
	return vs.rt.objects.servers.Object(L, rs)
}

func (vs *virtualServer) list(L *lua.LState, servers []*engine.ServerView) lua.LValue {
	return object.List(L, servers, func(sv *engine.ServerView) lua.LValue { return vs.server(L, sv) })
}

func virtualServerClass() *object.Class[*virtualServer] {
	c := &object.Class[*virtualServer]{
		Name: "virtual server",
		Fields: map[string]func(*lua.LState, *virtualServer) lua.LValue{
			"name":     func(L *lua.LState, vs *virtualServer) lua.LValue { return lua.LString(vs.current(L).Name) },
			"protocol": func(_ *lua.LState, vs *virtualServer) lua.LValue { return object.ProtocolText(vs.key) },
			"servers":  func(L *lua.LState, vs *virtualServer) lua.LValue { return vs.list(L, vs.current(L).Servers) },
			"members": func(L *lua.LState, vs *virtualServer) lua.LValue {
				return object.List(L, vs.current(L).Serving(), func(d ipvs.Destination) lua.LValue { return vs.member(L, d) })
			},
			"sources":    func(L *lua.LState, vs *virtualServer) lua.LValue { return sources.States(L, vs.current(L)) },
			"settled":    func(L *lua.LState, vs *virtualServer) lua.LValue { return lua.LBool(vs.current(L).Settled) },
			"in_charge":  inCharge,
			"quorum":     func(L *lua.LState, vs *virtualServer) lua.LValue { return textOrNil(string(vs.current(L).Quorum)) },
			"sorry_page": func(L *lua.LState, vs *virtualServer) lua.LValue { return lua.LBool(vs.current(L).SorryPage) },
			"problem":    func(L *lua.LState, vs *virtualServer) lua.LValue { return textOrNil(vs.current(L).Problem) },
		},
		Methods: map[string]func(*lua.LState, *virtualServer) int{
			"up":      func(L *lua.LState, vs *virtualServer) int { L.Push(vs.list(L, vs.current(L).Up())); return 1 },
			"down":    func(L *lua.LState, vs *virtualServer) int { L.Push(vs.list(L, vs.current(L).Down())); return 1 },
			"find":    findServer,
			"decide":  decideAgain,
			"attempt": attempt,
			"add":     addServer,
			"remove":  removeServer,
		},
		Equal: func(a, b *virtualServer) bool { return a.key == b.key },
		Print: func(vs *virtualServer) string { return object.Titled("virtual_server", "", vs.key.String()) },
	}
	addrFields(c.Fields, func(vs *virtualServer) netip.AddrPort { return vs.key.Addr })
	return c
}

// findServer implements vs:find(ADDR or NAME), which returns the server or nil.
func findServer(L *lua.LState, vs *virtualServer) int {
	if sv := vs.lookUp(L); sv != nil {
		L.Push(vs.server(L, sv))
		return 1
	}
	L.Push(lua.LNil)
	return 1
}

// lookUp returns the first server that the argument of find refers to, or nil.
func (vs *virtualServer) lookUp(L *lua.LState) *engine.ServerView {
	view := vs.current(L)
	addrs := vs.addressesOf(L, "find")
	if len(addrs) == 0 {
		return nil
	}
	return view.Server(addrs[0])
}

// addressesOf returns the addresses that the first argument of a method refers to: a server, an address or a name.
// An address wins over a name. Several servers share a name if a host name with several addresses was added.
func (vs *virtualServer) addressesOf(L *lua.LState, method string) (addrs []netip.AddrPort) {
	text, isText := L.Get(2).(lua.LString)
	name := string(text)
	if _, err := netip.ParseAddrPort(name); isText && err != nil {
		for _, sv := range vs.current(L).Servers {
			if sv.Name == name {
				addrs = append(addrs, sv.Destination.Addr)
			}
		}
		if _, err := netip.ParseAddr(name); err != nil || len(addrs) > 0 { // an IP without its port is reported below
			return addrs
		}
	}
	return []netip.AddrPort{serverArgument(L, vs.rt, method)}
}

// decideAgain implements vs:decide(), which runs the policy function again.
func decideAgain(L *lua.LState, vs *virtualServer) int {
	vs.rt.RequireActive(L, "decide")
	var err error
	vm.Wait(L, func(ctx context.Context) { err = vs.rt.Handle.Decide(ctx, vs.key) })
	if err != nil {
		L.RaiseError("virtual_server %v: decide: %v", vs.key, err)
	}
	return 0
}

// textOrNil returns a Lua string, or nil for an empty text.
func textOrNil(s string) lua.LValue {
	if s == "" {
		return lua.LNil
	}
	return lua.LString(s)
}
