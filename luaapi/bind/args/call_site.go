package args

import (
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
	"luavs/luaapi/lua/vm"
)

// This file distinguishes the arguments that are written in a Lua call from those that Lua adds. If the last argument
// is another call or "...", Lua passes all of its values, so a function can receive more arguments than the author sees
// in the line. A Go function cannot tell these apart on its stack, so it reads the caller's bytecode.

// A CallSite describes the source text that calls the running Go function. It is the zero value if there is no such text,
// as for a callback or a metamethod.
type CallSite struct {
	// Source is the name of the chunk that makes the call.
	Source string

	// Written is the number of arguments in the text, including the object before a colon. A final "..." is not
	// counted, because it may stand for no value at all.
	Written int

	// endsInCall is true if the last argument is itself a call, all of whose results are passed.
	endsInCall bool
}

// IsOfPolicy reports whether the call is written in the user's own code. The names of shipped files begin with "[".
func (c CallSite) IsOfPolicy() bool { return c.Source != "" && !strings.HasPrefix(c.Source, "[") }

// IsProtectedCall reports whether the running Go function is inside a call of pcall or xpcall in the user's own code.
func IsProtectedCall(L *lua.LState) bool {
	for outer := vm.Protector(L); outer != nil; outer = vm.Protector(outer) {
		if CallSiteOf(outer).IsOfPolicy() {
			return true
		}
	}
	return false
}

// DropsResults reports whether the call of the running Go function is a statement of its own.
func DropsResults(L *lua.LState) bool {
	caller, pc := vm.Caller(L)
	return caller != nil && bytecode.IsStatement(caller.Code[pc])
}

// CalledName returns the last part of the name by which Lua code calls the running Go function, such as "get" for
// http.get(url), and "f" for f(url). It returns "" if there is no such call.
func CalledName(L *lua.LState) string {
	caller, pc := vm.Caller(L)
	if caller == nil {
		return ""
	}
	for _, call := range caller.DbgCalls {
		if call.Pc == pc {
			return call.Name[strings.LastIndex(call.Name, ".")+1:]
		}
	}
	return ""
}

// CallSiteOf returns the call of the running Go function.
func CallSiteOf(L *lua.LState) CallSite {
	caller, pc := vm.Caller(L)
	if caller == nil {
		return CallSite{}
	}
	call := caller.Code[pc]
	if op := bytecode.Operation(call); op != lua.OP_CALL && op != lua.OP_TAILCALL {
		// The function is a metamethod or an iterator.
		return CallSite{}
	}

	// Operand B of a call is the number of its arguments plus one, or 0 if that number is known only at run time.
	if b := bytecode.B(call); b > 0 {
		return CallSite{Source: caller.SourceName, Written: b - 1}
	}

	// The last argument is a call or "...", and the previous instruction evaluates it. Operand A is the register of the
	// function in a call, and the arguments follow it in order, so the distance between the registers is their number.
	last := caller.Code[pc-1]
	written := bytecode.A(last) - bytecode.A(call)
	if bytecode.Operation(last) == lua.OP_VARARG {
		return CallSite{Source: caller.SourceName, Written: written - 1}
	}
	return CallSite{Source: caller.SourceName, Written: written, endsInCall: true}
}

// ExplainSurplus returns the end of an error message about argument n. It is empty unless that argument is a further result
// of a call, such as the count of gsub, which the author cannot see in the line.
func ExplainSurplus(L *lua.LState, n int) string {
	call := CallSiteOf(L)
	if !call.endsInCall || n <= call.Written {
		return ""
	}
	return "; that is a further result of the call in the last argument, " +
		"so put that call in parentheses to pass only its first result"
}
