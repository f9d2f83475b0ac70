package compile

import (
	"slices"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/ast"

	"luavs/luaapi/lua/bytecode"
)

// This file corrects faults in gopher-lua's code that rewriting the syntax tree cannot
// avoid.

const (
	nop = uint32(lua.OP_NOP) << 26

	// Adding oneInC to an instruction increments its operand C.
	oneInC = 1 << 9
)

// repairCode corrects the code of proto and of all functions in it.
func repairCode(proto *lua.FunctionProto) {
	if slices.ContainsFunc(proto.DbgLocals, func(l *lua.DbgLocalInfo) bool { return l.Name == gotoName }) {
		repairGoto(proto.Code)
	}
	repairTables(proto.Code)
	if proto.IsVarArg != 0 {
		const argAndSpare = 2 // A tail call loses the last register, which must not be that of `arg`.
		proto.NumUsedRegisters = max(proto.NumUsedRegisters, proto.NumParameters+argAndSpare)
	}
	freeReserve(proto)
	for _, p := range proto.FunctionPrototypes {
		repairCode(p)
	}
}

// freeReserve frees the 17 kB that the compiler reserves for each function, however small it is.
func freeReserve(proto *lua.FunctionProto) {
	proto.Code = slices.Clone(proto.Code)
	proto.Constants = slices.Clone(proto.Constants)
	proto.DbgSourcePositions = slices.Clone(proto.DbgSourcePositions)
	proto.DbgCalls = slices.Clone(proto.DbgCalls)
}

const gotoName = "(goto)"

// gotoSentinel returns the declaration of a local variable that is the first statement of
// functions with goto or labels.
func gotoSentinel(line int) ast.Stmt {
	s := &ast.LocalAssignStmt{Names: []string{gotoName}, Exprs: []ast.Expr{&ast.NilExpr{}}}
	s.SetLine(line)
	return s
}

// repairGoto removes instructions that close variables which are still in scope.
// gopher-lua puts a CLOSE before the jump of every goto. It sets the first variable to
// close only if one that a closure uses goes out of scope. Otherwise it leaves 0, which
// cuts all variables of the function off from their closures: `goto continue` does that.
// A correct 0 would mean that no variable stays in scope, but the one of gotoSentinel always
// does.
func repairGoto(code []uint32) {
	for i, inst := range code {
		if bytecode.Operation(inst) == lua.OP_CLOSE && bytecode.A(inst) == 0 {
			code[i] = nop
		}
	}
}

// repairTables corrects table constructors. SETLIST stores 50 entries without a key at
// once; C counts these groups. After a full group, gopher-lua stores the group again for
// each entry with a key that follows, from registers that have new values by then. And it
// stores a last entry with any number of values (B is 0) over the first one of the group.
//
// An empty constructor gets room for one field, because gopher-lua would otherwise reserve 2 kB for the first.
func repairTables(code []uint32) {
	stored := map[int]int{} // the last C, by the register of the table
	for i, inst := range code {
		a, c := bytecode.A(inst), bytecode.C(inst)
		switch bytecode.Operation(inst) {
		case lua.OP_NEWTABLE:
			delete(stored, a)
			if bytecode.B(inst) == 0 && c == 0 {
				code[i] = inst + oneInC
			}
		case lua.OP_SETLIST:
			if again := stored[a] == c; again && bytecode.B(inst) == 0 {
				code[i] = inst + oneInC
			} else if again {
				code[i] = nop
			}
			stored[a] = c
		}
	}
}
