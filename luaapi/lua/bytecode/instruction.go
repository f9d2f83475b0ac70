package bytecode

import lua "github.com/yuin/gopher-lua"

// Operation returns what an instruction does: one of gopher-lua's constants, such as lua.OP_CALL. It
// stands in the top 6 bits, before 8 bits of operand A and 9 each of C and B.
func Operation(instruction uint32) int { return int(instruction >> 26) }

// A returns operand A, a register.
func A(instruction uint32) int { return int(instruction >> 18 & 0xff) }

// B returns operand B: a register, or a constant from [FirstConstant] on.
func B(instruction uint32) int { return int(instruction & 0x1ff) }

// C returns operand C, which is as B.
func C(instruction uint32) int { return int(instruction >> 9 & 0x1ff) }

// Bx returns the index of a constant or function, which some instructions have in place of B and C.
func Bx(instruction uint32) int { return int(instruction & MaxBx) }

// MaxBx is the highest value of [Bx].
const MaxBx = 0x3ffff

// FirstConstant is the first operand that is a constant and not a register.
const FirstConstant = 1 << 8

// ConcatName is the global function that compiled chunks call instead of the operator `..`. Package vm
// defines it. It limits the size of the result, because `s = s .. s` in a loop would use all memory before
// it could be stopped, and it formats numbers like Lua. Policies cannot use the name.
const ConcatName = "(concat)"

// LoadConstant returns the instruction that loads the constant with an index into a register.
func LoadConstant(register, index int) uint32 { return uint32(lua.OP_LOADK<<26 | register<<18 | index) }
