package host

import lua "github.com/yuin/gopher-lua"

// This file records which constructor of the Lua library a policy is calling.
//
// A constructor such as notify.alertmanager is written in Lua on top of a Go function, in that case notify.webhook. The
// Go function reads the record, so that its messages can use the name that the policy has called.

const libraryCallSlot = "luavs.libcall"

// BeginLibraryCall records that the policy has called the constructor with the given name. The caller must defer end,
// because a Lua error leaves the constructor by a panic.
func BeginLibraryCall(L *lua.LState, name string) (end func()) {
	registry := L.G.Registry
	outer := registry.RawGetString(libraryCallSlot)
	registry.RawSetString(libraryCallSlot, lua.LString(name))
	return func() { registry.RawSetString(libraryCallSlot, outer) }
}

// CurrentLibraryCall returns the name of the constructor that is running, or an empty string if there is none.
func CurrentLibraryCall(L *lua.LState) string {
	return lua.LVAsString(L.G.Registry.RawGetString(libraryCallSlot))
}
