package vm

import (
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

// nameOfRegister returns how the code names the value that a register has at instruction pc, such
// as "ev.reason", or "" if it is computed.
func nameOfRegister(fn *lua.LFunction, pc, register int) string {
	if name := nameOfLocal(fn.Proto.DbgLocals, pc, register); name != "" && !isHidden(name) {
		return name
	}
	for pc--; pc >= 0; pc-- {
		if writes(fn.Proto.Code[pc], register) {
			return nameOfResult(fn, pc)
		}
	}
	return ""
}

// nameOfLocal returns the name of the local variable in a register, or "".
func nameOfLocal(locals []*lua.DbgLocalInfo, pc, register int) string {
	for _, l := range locals {
		if l.StartPc <= pc && pc <= l.EndPc {
			if register == 0 {
				return l.Name
			}
			register--
		}
	}
	return ""
}

// isHidden reports whether a local variable is one of the compiler's, such as "(for index)".
func isHidden(name string) bool { return strings.HasPrefix(name, "(") }

// nameOfDeclared returns the name in the last `local name = {...}` or `local name = f()` before pc that has set a
// register, or "". Unlike nameOfLocal it does not rely on the ends of scopes, which gopher-lua records wrongly for the
// variables that follow a block.
func nameOfDeclared(p *lua.FunctionProto, pc, register int) string {
	for _, l := range slices.Backward(p.DbgLocals) {
		if l.StartPc == 0 || l.StartPc > pc || isHidden(l.Name) || bytecode.A(p.Code[l.StartPc-1]) != register {
			continue
		}
		isSibling := func(o *lua.DbgLocalInfo) bool { return o != l && o.StartPc == l.StartPc && !isHidden(o.Name) }
		isFunction := bytecode.Operation(p.Code[l.StartPc]) == lua.OP_CLOSURE // its scope begins before its value
		if isFunction || slices.ContainsFunc(p.DbgLocals, isSibling) {
			continue
		}
		switch bytecode.Operation(p.Code[l.StartPc-1]) {
		case lua.OP_NEWTABLE, lua.OP_SETLIST, lua.OP_SETTABLE, lua.OP_SETTABLEKS, lua.OP_CALL:
			return l.Name
		}
	}
	return ""
}

// writes reports whether an instruction may change a register.
func writes(i uint32, register int) bool {
	switch bytecode.Operation(i) {
	case lua.OP_SETGLOBAL, lua.OP_SETUPVAL, lua.OP_SETTABLE, lua.OP_SETTABLEKS, lua.OP_SETLIST, lua.OP_JMP, lua.OP_NOP,
		lua.OP_EQ, lua.OP_LT, lua.OP_LE, lua.OP_TEST, lua.OP_RETURN, lua.OP_CLOSE:
		return false
	case lua.OP_CALL, lua.OP_TAILCALL, lua.OP_VARARG, lua.OP_TFORLOOP, lua.OP_FORLOOP:
		return bytecode.A(i) <= register
	case lua.OP_LOADNIL:
		return bytecode.A(i) <= register && register <= bytecode.B(i)
	case lua.OP_SELF:
		return bytecode.A(i) == register || bytecode.A(i)+1 == register
	}
	return bytecode.A(i) == register
}

// nameOfResult returns how the code names the value that instruction pc reads, or "".
func nameOfResult(fn *lua.LFunction, pc int) string {
	i := fn.Proto.Code[pc]
	switch bytecode.Operation(i) {
	case lua.OP_MOVE, lua.OP_MOVEN: // the further moves of a MOVEN follow it as MOVE
		return nameOfRegister(fn, pc, bytecode.B(i))
	case lua.OP_GETGLOBAL:
		return afterChoice(fn, pc, fn.Proto.Constants[bytecode.Bx(i)].String())
	case lua.OP_GETUPVAL:
		return afterChoice(fn, pc, fn.Proto.DbgUpvalues[bytecode.B(i)])
	case lua.OP_GETTABLE, lua.OP_GETTABLEKS, lua.OP_SELF:
		table := nameOfRegister(fn, pc, bytecode.B(i))
		if table == "" {
			return ""
		}
		if bytecode.C(i) < bytecode.FirstConstant {
			if key := nameOfRegister(fn, pc, bytecode.C(i)); key != "" {
				return table + "[" + key + "]"
			}
			return ""
		}
		key := fn.Proto.Constants[bytecode.C(i)-bytecode.FirstConstant]
		if _, isText := key.(lua.LString); isText {
			return table + "." + key.String()
		}
		return table + "[" + key.String() + "]"
	}
	return ""
}

// afterChoice returns the name, or "" if the value may also be another: y in `x or y`.
func afterChoice(fn *lua.LFunction, pc int, name string) string {
	if pc >= 2 && bytecode.Operation(fn.Proto.Code[pc-2]) == lua.OP_TESTSET {
		return ""
	}
	return name
}
