package compile

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

// qualifyCallNames makes messages and tracebacks call a function in a global table
// "http.get" instead of "get".
func qualifyCallNames(proto *lua.FunctionProto) {
	var modules [1 << 8]string // by register: the global table that its value came from
	calls := proto.DbgCalls    // in the order of the code
	for pc, inst := range proto.Code {
		for ; len(calls) > 0 && calls[0].Pc == pc; calls = calls[1:] {
			if module := modules[bytecode.A(inst)]; module != "" {
				calls[0].Name = module + "." + calls[0].Name
			}
		}
		switch bytecode.Operation(inst) {
		case lua.OP_GETTABLEKS:
			if pc > 0 {
				modules[bytecode.A(inst)] = globalRead(proto, proto.Code[pc-1], bytecode.B(inst))
			}
		case lua.OP_SELF, lua.OP_GETTABLE, lua.OP_GETGLOBAL, lua.OP_GETUPVAL, lua.OP_MOVE, lua.OP_MOVEN, lua.OP_CALL, lua.OP_CLOSURE:
			// These are the other ways in which a function gets into a register.
			modules[bytecode.A(inst)] = ""
		}
	}
	for _, p := range proto.FunctionPrototypes {
		qualifyCallNames(p)
	}
}

// globalRead returns the name of the global variable that inst reads into the
// register, or "".
func globalRead(proto *lua.FunctionProto, inst uint32, register int) string {
	if bytecode.Operation(inst) != lua.OP_GETGLOBAL || bytecode.A(inst) != register {
		return ""
	}
	return proto.Constants[bytecode.Bx(inst)].String()
}
