package compile

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

// A Purpose is what code does with a value that it reads from a global variable or a field.
type Purpose int

const (
	PassedOn Purpose = iota // to a variable, a function, an operator ...
	Tested                  // whether it exists: `if x`, `x or 1`, `x == nil`, `type(x)`
	Needed                  // it is called or indexed
)

// PurposeOf returns the purpose of the read by instruction pc of proto.
func PurposeOf(proto *lua.FunctionProto, pc int) Purpose {
	code, register := proto.Code, bytecode.A(proto.Code[pc])
	if bytecode.Operation(code[pc]) == lua.OP_SELF {
		return Needed
	}
	for i := pc + 1; i < len(code); i++ {
		inst := code[i]
		a, b := bytecode.A(inst), bytecode.B(inst)
		switch op := bytecode.Operation(inst); op {
		case lua.OP_TEST, lua.OP_TESTSET, lua.OP_NOT:
			if i == pc+1 {
				return Tested
			}
		case lua.OP_GETTABLE, lua.OP_GETTABLEKS, lua.OP_SELF:
			if b == register {
				return Needed
			}
		case lua.OP_CALL, lua.OP_TAILCALL:
			switch {
			case a == register:
				return Needed
			case a == register-1 && calledName(proto, i) == "type":
				return Tested
			}
		case lua.OP_EQ:
			if comparesWithNil(code, pc, i) {
				return Tested
			}
			continue
		case lua.OP_JMP, lua.OP_NOP, lua.OP_LT, lua.OP_LE:
			continue // A is no register
		}
		if a <= register {
			return PassedOn
		}
	}
	return PassedOn
}

// comparesWithNil reports whether the comparison at i is between nil and the value that was
// read at pc.
func comparesWithNil(code []uint32, pc, i int) bool {
	isNilOnRight := i == pc+2 && bytecode.Operation(code[pc+1]) == lua.OP_LOADNIL
	isNilOnLeft := i == pc+1 && pc > 0 && bytecode.Operation(code[pc-1]) == lua.OP_LOADNIL
	return isNilOnRight || isNilOnLeft
}

// calledName returns the name of the function that instruction pc calls, or "".
func calledName(proto *lua.FunctionProto, pc int) string {
	for _, call := range proto.DbgCalls {
		if call.Pc == pc {
			return call.Name
		}
	}
	return ""
}

// ReadsField returns the module whose field instruction pc reads: "http" in http.get, and "" if
// the table is the value of anything but a global variable.
func ReadsField(proto *lua.FunctionProto, pc int) string {
	if pc == 0 || bytecode.Operation(proto.Code[pc]) == lua.OP_GETGLOBAL {
		return ""
	}
	return globalRead(proto, proto.Code[pc-1], bytecode.B(proto.Code[pc]))
}

// ReadsGlobal reports whether instruction pc reads a global variable by its name.
func ReadsGlobal(proto *lua.FunctionProto, pc int) bool {
	return bytecode.Operation(proto.Code[pc]) == lua.OP_GETGLOBAL
}
