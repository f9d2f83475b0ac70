package object

import (
	"fmt"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
)

// List returns a Lua list with an object for each item.
func List[T any](L *lua.LState, items []T, object func(T) lua.LValue) *lua.LTable {
	t := L.CreateTable(len(items), 0)
	for _, item := range items {
		t.Append(object(item))
	}
	return t
}

// AddrText returns an address for Lua; nil if there is none, as for a firewall mark.
func AddrText(a netip.AddrPort) lua.LValue {
	if !a.IsValid() {
		return lua.LNil
	}
	return lua.LString(a.String())
}

// ProtocolText returns the protocol of a service for Lua; nil for a firewall mark.
func ProtocolText(key ipvs.ServiceKey) lua.LValue {
	if key.FWMark > 0 {
		return lua.LNil
	}
	return lua.LString(key.Protocol.String())
}

// Titled returns an object's name with its address, for tostring.
func Titled(kind, name, addr string) string {
	if name == "" || name == addr {
		return kind + " " + addr
	}
	return fmt.Sprintf("%s %s (%s)", kind, addr, name)
}

// TextOrNil converts s to a Lua string, or to nil if it is empty.
func TextOrNil(s string) lua.LValue {
	if s == "" {
		return lua.LNil
	}
	return lua.LString(s)
}
