package object

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

// concat is the metamethod for `..`, in which an object stands for what tostring returns.
func concat(L *lua.LState) int {
	const operands = 2
	L.Push(L.GetGlobal(bytecode.ConcatName))
	for n := 1; n <= operands; n++ {
		operand := L.Get(n)
		if operand.Type() == lua.LTUserData {
			operand = L.ToStringMeta(operand)
		}
		L.Push(operand)
	}
	L.Call(operands, 1)
	return 1
}
