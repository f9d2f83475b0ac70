package compile

import (
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

// A Use is a place where a chunk reads or writes a global variable.
type Use struct {
	Name   string
	Field  string // the field that is read from it there, or ""
	Line   int    // from 1
	Write  bool
	Inside bool // inside a function

	proto *lua.FunctionProto
	pc    int // of the instruction
}

// Purpose returns what the code does with the variable that it reads.
func (u *Use) Purpose() Purpose { return PurposeOf(u.proto, u.pc) }

// FieldPurpose returns what the code does with the field that it reads.
func (u *Use) FieldPurpose() Purpose { return PurposeOf(u.proto, u.pc+1) }

// Globals returns every use of a global variable in the chunk and its functions.
func (c *Chunk) Globals() []Use { return c.globals }

// globalsOf appends the uses in a function and those inside it. It reads the compiled
// code, because the compiler knows which names are local.
func globalsOf(uses []Use, proto *lua.FunctionProto, inside bool) []Use {
	uses = slices.Grow(uses, len(proto.DbgCalls)) // Most calls in a list of declarations are those of a global variable.
	for i, inst := range proto.Code {
		op := bytecode.Operation(inst)
		if op != lua.OP_GETGLOBAL && op != lua.OP_SETGLOBAL {
			continue
		}
		use := Use{
			Name: proto.Constants[bytecode.Bx(inst)].String(), Write: op == lua.OP_SETGLOBAL,
			Line: proto.DbgSourcePositions[i], Inside: inside, proto: proto, pc: i,
		}
		if !use.Write && i+1 < len(proto.Code) {
			use.Field = fieldRead(proto, proto.Code[i+1], bytecode.A(inst))
		}
		if use.Name != bytecode.ConcatName {
			uses = append(uses, use)
		}
	}
	for _, p := range proto.FunctionPrototypes {
		uses = globalsOf(uses, p, true)
	}
	return uses
}

// fieldRead returns the field that inst reads from the table in the register, or "".
func fieldRead(proto *lua.FunctionProto, inst uint32, register int) string {
	op := bytecode.Operation(inst)
	readsField := op == lua.OP_GETTABLEKS || op == lua.OP_SELF
	if !readsField || bytecode.B(inst) != register || bytecode.C(inst) < bytecode.FirstConstant {
		return ""
	}
	name, _ := proto.Constants[bytecode.C(inst)-bytecode.FirstConstant].(lua.LString)
	return string(name)
}
