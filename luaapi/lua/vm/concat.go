package vm

import (
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
)

func (v *VM) openConcat() { v.main.SetGlobal(bytecode.ConcatName, v.main.NewFunction(concat)) }

// concat joins its arguments from right to left, like `..`.
func concat(L *lua.LState) int {
	if concatStrings(L) {
		return 1
	}
	right := L.Get(-1)
	for n := L.GetTop() - 1; n > 0; n-- {
		right = concatTwo(L, L.Get(n), right)
	}
	L.Push(right)
	return 1
}

// widestNumber is the length of the longest number in bytes.
const widestNumber = 24

// concatStrings joins the arguments to one new string if all are strings or numbers.
// Otherwise it returns false.
func concatStrings(L *lua.LState) bool {
	size, n := 0, L.GetTop()
	for i := 1; i <= n; i++ {
		switch v := L.Get(i).(type) {
		case lua.LString:
			size += len(v)
		case lua.LNumber:
			size += widestNumber
		default:
			return false
		}
	}
	checkSize(L, size)
	var text strings.Builder
	text.Grow(size)
	for i := 1; i <= n; i++ {
		part, _ := textOf(L.Get(i))
		text.WriteString(part)
	}
	L.Push(lua.LString(text.String()))
	return true
}

func concatTwo(L *lua.LState, left, right lua.LValue) lua.LValue {
	l, lIs := textOf(left)
	if r, rIs := textOf(right); lIs && rIs {
		checkSize(L, len(l)+len(r))
		return lua.LString(l + r)
	}
	op := L.GetMetaField(left, "__concat")
	if op == lua.LNil {
		op = L.GetMetaField(right, "__concat")
	}
	if op.Type() != lua.LTFunction {
		L.RaiseError("cannot perform concat operation between %s and %s", left.Type(), right.Type())
	}
	L.Push(op)
	L.Push(left)
	L.Push(right)
	L.Call(2, 1)
	result := L.Get(-1)
	L.Pop(1)
	return result
}
