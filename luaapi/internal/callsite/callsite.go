// Package callsite tells the arguments that a call has in its text from those that Lua adds: the further results of a
// last argument that is a call, and the values of "...".
package callsite

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bytecode"
	"luavs/luaapi/vm"
)

// A Call describes the text that calls the running Go function. It is the zero value if there is no such text, as for
// a callback or a metamethod.
type Call struct {
	Source     string // the name of the chunk that makes the call
	Written    int    // the number of arguments, including the object before a colon
	endsInCall bool
}

// Of returns the call of the running Go function.
func Of(L *lua.LState) Call {
	caller, pc := vm.Caller(L)
	if caller == nil {
		return Call{}
	}
	call := caller.Code[pc]
	if op := bytecode.Operation(call); op != lua.OP_CALL && op != lua.OP_TAILCALL {
		return Call{} // The function is a metamethod or an iterator.
	}
	if hasFixedCount := bytecode.B(call) > 0; hasFixedCount {
		return Call{Source: caller.SourceName, Written: bytecode.B(call) - 1}
	}
	// The last argument is a call or "...", whose instruction comes just before and names its first register.
	last := caller.Code[pc-1]
	written := bytecode.A(last) - bytecode.A(call)
	if bytecode.Operation(last) == lua.OP_VARARG {
		return Call{Source: caller.SourceName, Written: written - 1}
	}
	return Call{Source: caller.SourceName, Written: written, endsInCall: true}
}

// Explain returns the end of an error message about argument n. It is empty unless that argument is a further result
// of a call, such as the count of gsub, which the author cannot see in the line.
func Explain(L *lua.LState, n int) string {
	call := Of(L)
	if !call.endsInCall || n <= call.Written {
		return ""
	}
	return "; that is a further result of the call in the last argument, so put that call in parentheses to pass only its first result"
}
