package vm

import lua "github.com/yuin/gopher-lua"

// This file keeps Go values in the registry of a VM, which its threads share and its Lua code cannot reach.

// A Slot names the place of one *T in each VM.
type Slot[T any] string

// Set stores a value in the VM to which L belongs.
func (k Slot[T]) Set(L *lua.LState, value *T) {
	L.G.Registry.RawSetString(string(k), &lua.LUserData{Value: value, Metatable: lua.LNil})
}

// Get returns the value of a VM, or nil.
func (k Slot[T]) Get(L *lua.LState) *T {
	holder, isSet := L.G.Registry.RawGetString(string(k)).(*lua.LUserData)
	if !isSet {
		return nil
	}
	return holder.Value.(*T)
}

// Clear removes the value of a VM.
func (k Slot[T]) Clear(L *lua.LState) { L.G.Registry.RawSetString(string(k), lua.LNil) }
