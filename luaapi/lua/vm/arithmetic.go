package vm

import (
	"math"

	lua "github.com/yuin/gopher-lua"
)

// operate applies an arithmetic operator to numbers.
func operate(name string, a, b float64) float64 {
	switch name {
	case "add":
		return a + b
	case "sub":
		return a - b
	case "mul":
		return a * b
	case "div":
		return a / b
	case "mod":
		return modulo(a, b)
	case "pow":
		return math.Pow(a, b)
	}
	return -a
}

// modulo returns a % b with the sign of b, like Lua.
func modulo(a, b float64) float64 {
	m := math.Mod(a, b)
	isTooLow := b > 0 && m < 0
	isTooHigh := b < 0 && m > 0
	if isTooLow || isTooHigh {
		m += b
	}
	return m
}

// addArithmetic adds the arithmetic operators to the metatable of strings: without them
// gopher-lua takes "010" for 8.
func addArithmetic(L *lua.LState, mt *lua.LTable) {
	for _, name := range []string{"add", "sub", "mul", "div", "mod", "pow", "unm"} {
		mt.RawSetString("__"+name, L.NewFunction(func(L *lua.LState) int {
			a, aIs := numberOf(L.Get(1))
			b, bIs := numberOf(L.Get(2))
			switch {
			case aIs && bIs, aIs && name == "unm":
				L.Push(lua.LNumber(operate(name, float64(a), float64(b))))
			case name == "unm":
				L.RaiseError("attempt to perform arithmetic on a string that is not a number")
			default:
				L.Push(callRightOperator(L, name))
			}
			return 1
		}))
	}
}

// callRightOperator calls the metamethod of the right operand, because the left one is a
// string.
func callRightOperator(L *lua.LState, name string) lua.LValue {
	right := L.Get(2)
	op, ok := L.GetMetaField(right, "__"+name).(*lua.LFunction)
	if _, isText := right.(lua.LString); !ok || isText {
		L.RaiseError("cannot perform %s operation between %s and %s", name, L.Get(1).Type(), right.Type())
	}
	L.Push(op)
	L.Push(L.Get(1))
	L.Push(right)
	L.Call(2, 1)
	result := L.Get(-1)
	L.Pop(1)
	return result
}

// mathModf is math.modf(n). It returns the integral part and the fraction, which is 0 for
// an infinite n.
func mathModf(L *lua.LState) int {
	n := checkNumber(L, 1)
	whole, rest := math.Modf(n)
	if math.IsInf(n, 0) {
		rest = math.Copysign(0, n)
	}
	L.Push(lua.LNumber(whole))
	L.Push(lua.LNumber(rest))
	return 2
}
