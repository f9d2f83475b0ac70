package vm

import (
	"context"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

func (v *VM) openBase() {
	v.main.SetFuncs(v.main.G.Global, map[string]lua.LGFunction{
		"assert":         baseAssert,
		"collectgarbage": baseCollectgarbage,
		"error":          baseError,
		"getmetatable":   baseGetmetatable,
		"next":           baseNext,
		"pcall":          basePcall,
		"print":          basePrint,
		"rawset":         baseRawset,
		"select":         baseSelect,
		"setmetatable":   baseSetmetatable,
		"tonumber":       baseTonumber,
		"tostring":       baseTostring,
		"unpack":         baseUnpack,
		"xpcall":         baseXpcall,
	})
}

func basePrint(L *lua.LState) int {
	opts := &Of(L).opts
	words := make([]string, L.GetTop())
	for i := range words {
		v := L.Get(i + 1)
		if isCompound := v.Type() == lua.LTTable || v.Type() == lua.LTUserData; isCompound && opts.Describe != nil {
			words[i] = opts.Describe(L, v)
		} else {
			words[i] = toString(L, v)
		}
	}
	print, isRedirected := Context(L).Value(printKey{}).(func(string))
	if !isRedirected {
		print = opts.Print
	}
	if print != nil {
		print(strings.Join(words, "\t"))
	}
	return 0
}

type printKey struct{}

// WithPrint returns a context whose tasks call print instead of [Options.Print].
func WithPrint(ctx context.Context, print func(line string)) context.Context {
	return context.WithValue(ctx, printKey{}, print)
}

// baseAssert accepts a number as the message, which gopher-lua does not.
func baseAssert(L *lua.LState) int {
	if !lua.LVAsBool(L.CheckAny(1)) {
		noteRaised(L, L.Get(2))
		L.RaiseError("%s", optText(L, 2, "assertion failed!"))
	}
	return L.GetTop()
}

// baseError counts levels like Lua 5.1; gopher-lua is off by one from level 2 on.
func baseError(L *lua.LState) int {
	v, level := AsRaised(L, L.Get(1)), optInt(L, 2, 1)
	noteRaised(L, v)
	if at := where(L, level); level > 0 && at != "" && lua.LVCanConvToString(v) {
		v = lua.LString(at + " " + describe(v))
	}
	L.Error(v, 0)
	return 0
}

// where returns the position at a level of the call stack, which goes on in the thread that called pcall.
func where(L *lua.LState, level int) string {
	depth := threadInternalsOf(L).currentFrame.Idx + 1
	if th := threadOf(L); level > depth && th != nil && th.caller != nil && L.Where(depth) == "" { // else tail calls count too
		return where(th.caller, level-depth)
	}
	return L.Where(level)
}

// baseRawset returns its table, which gopher-lua's function does not.
func baseRawset(L *lua.LState) int {
	L.RawSet(L.CheckTable(1), L.CheckAny(2), L.CheckAny(3))
	L.SetTop(1)
	return 1
}

// baseSelect is select(n, ...).
func baseSelect(L *lua.LState) int {
	if L.Get(1) == lua.LString("#") {
		L.Push(lua.LNumber(L.GetTop() - 1))
		return 1
	}
	n, given := checkInt(L, 1), L.GetTop()
	if n < 0 {
		n += given
	}
	if n < 1 {
		L.ArgError(1, "index out of range")
	}
	return max(0, given-n)
}

// baseGetmetatable respects __metatable, which hides the metatable that all strings
// share.
func baseGetmetatable(L *lua.LState) int {
	L.Push(L.GetMetatable(L.CheckAny(1)))
	return 1
}

func baseSetmetatable(L *lua.LState) int {
	t := L.CheckTable(1)
	L.CheckTypes(2, lua.LTNil, lua.LTTable)
	if L.GetMetaField(t, "__metatable") != lua.LNil {
		L.RaiseError("cannot change a protected metatable")
	}
	L.SetMetatable(t, L.Get(2))
	L.SetTop(1)
	return 1
}

func baseTostring(L *lua.LState) int {
	L.Push(lua.LString(toString(L, L.CheckAny(1))))
	return 1
}

// toString returns the result of tostring(v).
func toString(L *lua.LState, v lua.LValue) string {
	if n, ok := v.(lua.LNumber); ok {
		return formatNumber(float64(n))
	}
	s, ok := L.ToStringMeta(v).(lua.LString)
	if !ok {
		L.RaiseError("'tostring' must return a string to 'print'")
	}
	return string(s)
}

func baseTonumber(L *lua.LState) int {
	base := optInt(L, 2, 10)
	v := L.CheckAny(1)
	if base != 10 {
		v = lua.LString(checkText(L, 1))
	}
	if base < 2 || base > 36 {
		L.ArgError(2, "base out of range")
	}
	switch v := v.(type) {
	case lua.LNumber:
		L.Push(v)
	case lua.LString:
		L.Push(parseNumber(string(v), base))
	default:
		L.Push(lua.LNil)
	}
	return 1
}

// maxUnpacked is how many values unpack returns at most.
const maxUnpacked = 64 << 10

// baseUnpack is unpack(t [, i [, j]]). It counts each value against the budget.
func baseUnpack(L *lua.LState) int {
	t := L.CheckTable(1)
	i, j := optInt(L, 2, 1), optInt(L, 3, t.Len())
	if j-i >= maxUnpacked {
		L.RaiseError("too many results to unpack")
	}
	Work(L, max(0, j-i))
	for k := i; k <= j; k++ {
		L.Push(entryAt(t, k))
	}
	return max(0, j-i+1)
}

// baseCollectgarbage only answers "count", in KiB. Policies cannot control the garbage
// collector, because the process shares it.
func baseCollectgarbage(L *lua.LState) int {
	what := optText(L, 1, "collect")
	switch what {
	case "count":
		L.Push(lua.LNumber(float64(heapSize()) / 1024))
	case "collect", "step", "stop", "restart", "setpause", "setstepmul":
		L.Push(lua.LNumber(0))
	default:
		L.ArgError(1, "invalid option '"+what+"'")
	}
	return 1
}
