package luaapi

import (
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/failover"
	"luavs/luaapi/object"
)

// objects has the classes of the objects that a policy declares or sees, in one VM.
type objects struct {
	services *object.Class[*virtualServer]
	servers  *object.Class[*realServer]
	checks   *object.Class[*checkObject]
	windows  *object.Class[*window]
	handlers *object.Class[*handler]
	vips     *object.Class[failover.VIP]
	events   *object.Class[*eventObject]
}

// The fields and methods of large classes are made once. Each VM has a copy of the class, for its metatable.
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
		vips:     failover.Class(),
		events:   new(*eventTemplate),
	}
}

// addrFields adds the fields addr, ip and port.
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
