package bytecode

import lua "github.com/yuin/gopher-lua"

// IsStatement reports whether an instruction is a call that keeps none of its results.
func IsStatement(instruction uint32) bool {
	// Operand C of a call is the number of results that it keeps, plus one.
	return Operation(instruction) == lua.OP_CALL && C(instruction) == 1
}

// EnclosingCall returns the index of the call whose first argument is the result of the call at pc, as in g(f(), "text").
// It reports false for anything else, such as g(f().ok), and if a further argument has a comparison or a closure.
func EnclosingCall(code []uint32, pc int) (outer int, isArgument bool) {
	if Operation(code[pc]) != lua.OP_CALL || IsStatement(code[pc]) {
		return 0, false
	}
	// A result replaces its function, in register A. A first argument is in the register above the function that gets it,
	// and further arguments are computed in higher registers still.
	result := A(code[pc])
	for outer = pc + 1; outer < len(code); outer++ {
		op, register := Operation(code[outer]), A(code[outer])
		if op != lua.OP_JMP && register <= result {
			isCall := op == lua.OP_CALL || op == lua.OP_TAILCALL
			return outer, isCall && register == result-1
		}
	}
	return 0, false
}
