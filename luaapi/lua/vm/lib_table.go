package vm

import (
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

func (v *VM) openTable() {
	lib := v.openAllowed("table", lua.OpenTable)
	v.main.SetFuncs(lib, map[string]lua.LGFunction{
		"concat": tableConcat, "insert": tableInsert, "remove": tableRemove, "sort": tableSort,
		"pack": tablePack, "unpack": baseUnpack, "maxn": tableMaxn,
	})
}

// tableMaxn is table.maxn(t). That of gopher-lua misses large keys and fractions.
func tableMaxn(L *lua.LState) int {
	t, largest := L.CheckTable(1), lua.LNumber(0)
	for key := range internalsOf(t).dict {
		if n, ok := key.(lua.LNumber); ok {
			largest = max(largest, n)
		}
	}
	Work(L, len(internalsOf(t).dict))
	L.Push(max(largest, lua.LNumber(t.MaxN())))
	return 1
}

// tablePack is table.pack(...) of Lua 5.2: a list of its arguments, with their number in the field n.
func tablePack(L *lua.LState) int {
	t := L.CreateTable(L.GetTop(), 1)
	for i := 1; i <= L.GetTop(); i++ {
		t.RawSetInt(i, L.Get(i))
	}
	t.RawSetString("n", lua.LNumber(L.GetTop()))
	L.Push(t)
	return 1
}

// entryAt returns t[i] without metamethods. RawGetInt alone misses the indexes outside the array part, and RawGet alone
// misses what table.insert has appended beyond [maxListLength].
func entryAt(t *lua.LTable, i int) lua.LValue {
	if v := t.RawGetInt(i); v != lua.LNil {
		return v
	}
	return t.RawGetH(lua.LNumber(i))
}

// tableConcat is table.concat(t [, sep [, i [, j]]]). Unlike gopher-lua's it does not push
// each element, which would overflow the Lua stack after a few thousand.
func tableConcat(L *lua.LState) int {
	t := L.CheckTable(1)
	sep := optText(L, 2, "")
	i, j := optInt(L, 3, 1), optInt(L, 4, t.Len())
	var b strings.Builder
	for k := i; k <= j; k++ {
		switch v := entryAt(t, k).(type) {
		case lua.LString:
			b.WriteString(string(v))
		case lua.LNumber:
			b.WriteString(formatNumber(float64(v)))
		default:
			L.RaiseError("invalid value (%s) at index %d in table for 'concat'", v.Type(), k)
		}
		if k < j {
			b.WriteString(sep)
		}
		checkSize(L, b.Len())
	}
	L.Push(lua.LString(b.String()))
	return 1
}

// tableInsert is table.insert(t, [i,] value).
func tableInsert(L *lua.LState) int {
	t := L.CheckTable(1)
	switch L.GetTop() {
	case 1:
		L.RaiseError("wrong number of arguments to 'insert'")
	case 2:
		t.Append(L.Get(2))
	default:
		i := checkInt(L, 2)
		chargeMove(L, t.Len()-i)
		dropEmptyLastSlot(t)
		t.Insert(i, L.Get(3))
	}
	return 0
}

// dropEmptyLastSlot keeps a list from growing for ever if a script inserts at its front and assigns nil to its end.
// Insert always adds a slot.
func dropEmptyLastSlot(t *lua.LTable) {
	in := internalsOf(t)
	if last := len(in.array) - 1; last >= 0 && in.array[last] == lua.LNil {
		in.array = in.array[:last]
	}
}

// chargeMove counts the move of n table entries against the budget.
func chargeMove(L *lua.LState, n int) {
	if n > checkEvery {
		Work(L, n/64)
	}
}

// tableRemove is table.remove(t [, i]). gopher-lua's function counts a nil at the end of a
// constructor as an entry.
func tableRemove(L *lua.LState) int {
	t := L.CheckTable(1)
	n := t.Len()
	i := optInt(L, 2, n)
	if i < 1 || i > n {
		return 0
	}
	chargeMove(L, n-i)
	L.Push(t.RawGetInt(i))
	t.RawSetInt(i, lua.LNil) // Remove would leave the last value in the spare room of the array.
	t.Remove(i)
	internalsOf(t).tolerateUnknownKeys() // A traversal may stand at the index that has gone.
	return 1
}

// sortCheckEvery is how many comparisons run between two checks of the budget.
const sortCheckEvery = 1024

// tableSort is table.sort(t [, less]). It ends even if less is inconsistent.
func tableSort(L *lua.LState) int {
	t := L.CheckTable(1)
	less := L.LessThan
	if L.Get(2) != lua.LNil {
		f := L.CheckFunction(2)
		less = func(a, b lua.LValue) bool {
			L.Push(f)
			L.Push(a)
			L.Push(b)
			L.Call(2, 1)
			answer := L.ToBool(-1)
			L.Pop(1)
			return answer
		}
	}
	entries := make([]lua.LValue, t.Len())
	for i := range entries {
		entries[i] = t.RawGetInt(i + 1)
	}
	compared := 0
	slices.SortFunc(entries, func(a, b lua.LValue) int {
		compared++
		if compared%sortCheckEvery == 0 {
			checkLimits(L)
		}
		switch {
		case less(a, b):
			return -1
		case less(b, a):
			return 1
		}
		return 0
	})
	for i, v := range entries {
		t.RawSetInt(i+1, v)
	}
	return 0
}

// checkLimits ends the task if it is over its limits. Functions that work for a long time
// without running Lua code call it regularly.
func checkLimits(L *lua.LState) {
	if th := threadOf(L); th != nil && th.task.checkLimits(L) != nil {
		th.task.raiseIfEnded(L)
	}
}
