package vm

import (
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

// This file follows the results of a Go function to the Lua code that gets them. It reads the bytecode of the callers,
// because the function needs the answer before it returns.

// A Fate is what becomes of the results of a call.
type Fate int

// The fates.
const (
	Kept     Fate = iota // code assigns or uses them, or might do so
	Dropped              // a statement discards them
	EndsTask             // they are the results of the task
)

// Relays names the built-in functions that would only return the results of a call, if these were their first arguments.
type Relays struct {
	Direct []string

	// AfterPcall applies once pcall has put true before the results.
	AfterPcall []string
}

// FateOfResults follows the results of the running Go function through "return f()", pcall, xpcall and relays.
func FateOfResults(L *lua.LState, relays Relays) Fate {
	names := relays.Direct
	for {
		for frame := threadInternalsOf(L).currentFrame.Parent; frame != nil; frame = frame.Parent {
			if !frame.runsLua() {
				return Kept
			}
			call := frame.lastRelay(L, names)
			if bytecode.IsStatement(call) {
				return Dropped
			}
			if bytecode.Operation(call) != lua.OP_TAILCALL {
				return Kept
			}
		}

		// Protected calls and coroutines have threads of their own.
		th := threadOf(L)
		if th != nil && th.caller == nil && th.owner == nil {
			return EndsTask
		}
		if th == nil || th.caller == nil || !runsPcall(th.caller) {
			return Kept
		}
		L, names = th.caller, relays.AfterPcall
	}
}

// IsFirstOfTask reports whether no other function has called the running Go function, as in spawn(exec.run, ...).
func IsFirstOfTask(L *lua.LState) bool {
	return threadInternalsOf(L).currentFrame.Parent == nil && Protector(L) == nil
}

// lastRelay returns the instruction that a frame is running. If that is a call within relays, as in assert(try(f())), it
// returns the outermost of those calls.
func (f *frameInternals) lastRelay(L *lua.LState, relays []string) uint32 {
	code, pc := f.Fn.Proto.Code, f.Pc-1
	for {
		outer, isArgument := bytecode.EnclosingCall(code, pc)
		if !isArgument || !isBuiltIn(L, threadStack(L)[f.LocalBase+bytecode.A(code[outer])], relays...) {
			return code[pc]
		}
		pc = outer
	}
}

func runsPcall(L *lua.LState) bool {
	return isBuiltIn(L, threadInternalsOf(L).currentFrame.Fn, "pcall", "xpcall")
}

// isBuiltIn reports whether a value is the Go function in one of some global variables.
func isBuiltIn(L *lua.LState, v lua.LValue, names ...string) bool {
	f, isFunction := v.(*lua.LFunction)
	return isFunction && f.IsG && slices.ContainsFunc(names, func(name string) bool { return L.G.Global.RawGetString(name) == v })
}
