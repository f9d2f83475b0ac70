package compile

import (
	"fmt"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/ast"

	"luavs/luaapi/lua/bytecode"
)

// hiddenLiterals are the strings and numbers that gopher-lua's compiler does not see, because it searches all constants
// of a function for each new one. It sees `true` in their place, with a negative line: -1 stands for the first.
type hiddenLiterals []hiddenLiteral

type hiddenLiteral struct {
	value lua.LValue
	line  int
}

// value rewrites an expression that is only stored or passed on, where `true` compiles to one instruction. The first
// constants of a function stay visible, because instructions can have them as operands.
func (n *normalizer) value(e ast.Expr) ast.Expr {
	switch e := e.(type) {
	case *ast.StringExpr:
		if !n.current().hasRoomFor(e.Value) {
			return n.hidden.add(lua.LString(e.Value), e.Line())
		}
	case *ast.NumberExpr:
		if f, ok := numberValue(e.Value); ok && !n.current().hasRoomFor(e.Value) {
			return n.hidden.add(lua.LNumber(f), e.Line())
		}
	}
	return n.expr(e)
}

// hasRoomFor reports whether the compiler may see a constant.
func (f *funcInfo) hasRoomFor(constant string) bool {
	_, isKnown := f.constants[constant]
	return isKnown || len(f.constants) < bytecode.FirstConstant
}

// add returns the stand-in for a literal.
func (h *hiddenLiterals) add(value lua.LValue, line int) ast.Expr {
	*h = append(*h, hiddenLiteral{value, line})
	standIn := &ast.TrueExpr{}
	standIn.SetLine(-len(*h))
	return standIn
}

// restore puts the literals and their lines into the code of proto and of all functions in it.
func (h hiddenLiterals) restore(proto *lua.FunctionProto) *Error {
	indexes := map[lua.LValue]int{}
	for pc, line := range proto.DbgSourcePositions {
		if line >= 0 {
			continue
		}
		hidden := h[-line-1]
		proto.DbgSourcePositions[pc] = hidden.line
		if bytecode.Operation(proto.Code[pc]) != lua.OP_LOADBOOL {
			continue // Other instructions take their line from a literal, as SETLIST does from its last entry.
		}
		index, isKnown := indexes[hidden.value]
		if !isKnown {
			index = len(proto.Constants)
			indexes[hidden.value] = index
			proto.Constants = append(proto.Constants, hidden.value)
		}
		if index > bytecode.MaxBx {
			const format = "more than %d different values are written in one function: split it into several functions or files"
			return &Error{Line: hidden.line, Message: fmt.Sprintf(format, bytecode.MaxBx)}
		}
		proto.Code[pc] = bytecode.LoadConstant(bytecode.A(proto.Code[pc]), index)
	}
	for _, inner := range proto.FunctionPrototypes {
		if err := h.restore(inner); err != nil {
			return err
		}
	}
	return nil
}
