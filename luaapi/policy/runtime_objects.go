package policy

import (
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/modules/halib"
)

// objects holds the classes that expose Go values as Lua objects in one VM.
type objects struct {
	services *object.Class[*virtualServer]
	servers  *object.Class[*realServer]
	checks   *object.Class[*checkObject]
	windows  *object.Class[*window]
	handlers *object.Class[*handler]
	vips     *object.Class[halib.VIP]
	events   *object.Class[*eventObject]

	// These hold the objects that show the current state, of which each thing has only one.
	liveServices object.IdentityMap[ipvs.ServiceKey]
	liveServers  map[ipvs.ServiceKey]*object.IdentityMap[netip.AddrPort]
	liveVIPs     object.IdentityMap[string]

	// decidedOnRequest has the virtual servers on whose objects Lua has called decide.
	decidedOnRequest map[ipvs.ServiceKey]bool
}

// serversOf returns the objects for the real servers of a virtual server.
func (o *objects) serversOf(log *undo.Log, service ipvs.ServiceKey) *object.IdentityMap[netip.AddrPort] {
	if o.liveServers[service] == nil {
		undo.SaveEntry(log, o.liveServers, service)
		o.liveServers[service] = &object.IdentityMap[netip.AddrPort]{}
	}
	return o.liveServers[service]
}

// The tables of fields and methods of the large classes are built only once. Each VM gets a shallow copy of the class,
// because a class also caches its metatable, which belongs to one VM.
var (
	virtualServerTemplate = virtualServerClass()
	realServerTemplate    = realServerClass()
	eventTemplate         = eventClass()
)

func newObjects() objects {
	return objects{
		services: new(*virtualServerTemplate),
		servers:  new(*realServerTemplate),
		checks: &object.Class[*checkObject]{
			Name:  "check",
			Print: func(c *checkObject) string { return c.ID },
		},
		windows:  windowClass(),
		handlers: handlerClass(),
		vips:     halib.VIPClass(),
		events:   new(*eventTemplate),

		liveServers:      map[ipvs.ServiceKey]*object.IdentityMap[netip.AddrPort]{},
		decidedOnRequest: map[ipvs.ServiceKey]bool{},
	}
}

// addrFields adds the fields addr, ip and port to a class. The function addr returns the address of an object. If that
// is invalid, as for a virtual server with a firewall mark, ip and port are nil.
func addrFields[T any](fields map[string]func(*lua.LState, T) lua.LValue, addr func(T) netip.AddrPort) {
	fields["addr"] = func(_ *lua.LState, v T) lua.LValue { return object.AddrText(addr(v)) }
	fields["ip"] = func(_ *lua.LState, v T) lua.LValue {
		if a := addr(v); a.IsValid() {
			return lua.LString(a.Addr().String())
		}
		return lua.LNil
	}
	fields["port"] = func(_ *lua.LState, v T) lua.LValue {
		if a := addr(v); a.IsValid() {
			return lua.LNumber(a.Port())
		}
		return lua.LNil
	}
}
