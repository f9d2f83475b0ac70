package bytecode

import (
	"slices"

	lua "github.com/yuin/gopher-lua"
)

// This file lets code that is compiled at run time, as by load, count towards the memory limit of a policy. The code of
// files does not count, because it cannot grow, and policies share that of the built-in library.

// mark ends the list of calls of marked code, and matches no instruction. gopher-lua has no field for such a fact, and
// a set of the marked functions would keep them alive.
var mark = lua.DbgCall{Pc: -1}

// MarkLoaded marks a function that has just been compiled, and those inside it.
func MarkLoaded(p *lua.FunctionProto) {
	p.DbgCalls = slices.Concat(p.DbgCalls, []lua.DbgCall{mark})
	for _, inner := range p.FunctionPrototypes {
		MarkLoaded(inner)
	}
}

// IsLoaded reports whether [MarkLoaded] has marked a function.
func IsLoaded(p *lua.FunctionProto) bool {
	return len(p.DbgCalls) > 0 && p.DbgCalls[len(p.DbgCalls)-1] == mark
}

// These are sizes in bytes, including Go's overhead.
const (
	emptySize       = 1 << 10
	instructionSize = 12 // with its line number
	entrySize       = 40 // of a constant, a local variable or a call
)

// Size returns the approximate size of a function's code, without the values of its constants and its inner functions.
func Size(p *lua.FunctionProto) int {
	entries := cap(p.Constants) + len(p.DbgLocals) + cap(p.DbgCalls)
	return emptySize + cap(p.Code)*instructionSize + entries*entrySize
}
