package vm

import (
	"math"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

func (v *VM) openString() {
	L := v.main
	lib := L.SetFuncs(L.CreateTable(0, 13), map[string]lua.LGFunction{
		"byte": stringByte, "char": stringChar, "len": stringLen, "reverse": stringReverse, "sub": stringSub,
		"find": stringFind, "format": stringFormat, "gmatch": stringGmatch, "gsub": stringGsub,
		"lower": stringLower, "match": stringMatch, "rep": stringRep, "upper": stringUpper,
	})
	L.SetGlobal("string", lib)
	// All strings share one metatable, so scripts must not be able to change it.
	mt := L.CreateTable(0, 9)
	mt.RawSetString("__index", lib)
	mt.RawSetString("__metatable", lua.LFalse)
	addArithmetic(L, mt)
	L.SetMetatable(lua.LString(""), mt)
}

// checkSize raises an error if a new string of n bytes would be too long. It counts the
// work against the budget.
func checkSize(L *lua.LState, n int) {
	if n > MaxString {
		L.RaiseError("the resulting string is longer than %d bytes", MaxString)
	}
	if n > checkEvery {
		Work(L, n/1024)
	}
}

func stringLen(L *lua.LState) int {
	L.Push(lua.LNumber(len(checkText(L, 1))))
	return 1
}

// substring returns s from i to j. Positions count from 1, negative ones from the end.
func substring(s string, i, j int) string {
	if i < 0 {
		i = max(i+len(s)+1, 1)
	}
	if j < 0 {
		j += len(s) + 1
	}
	i, j = max(i, 1), min(j, len(s))
	if i > j {
		return ""
	}
	return s[i-1 : j]
}

// partOf returns a part of a string as a Lua value. A small part is copied, because it would keep the whole in memory.
func partOf(whole, part string) lua.LString {
	const negligible = 64 // bytes
	if len(whole) > 2*len(part)+negligible {
		part = strings.Clone(part)
	}
	return lua.LString(part)
}

func stringSub(L *lua.LState) int {
	s := checkText(L, 1)
	L.Push(partOf(s, substring(s, checkInt(L, 2), optInt(L, 3, -1))))
	return 1
}

func stringByte(L *lua.LState) int {
	i := optInt(L, 2, 1)
	bytes := substring(checkText(L, 1), i, optInt(L, 3, i))
	if len(bytes) > maxRegistry {
		L.RaiseError("string slice too long (more than %d bytes at once)", maxRegistry)
	}
	for _, c := range []byte(bytes) {
		L.Push(lua.LNumber(c))
	}
	return len(bytes)
}

func stringChar(L *lua.LState) int {
	bytes := make([]byte, L.GetTop())
	for i := range bytes {
		c := checkInt(L, i+1)
		if c < 0 || c > 255 {
			L.ArgError(i+1, "invalid value")
		}
		bytes[i] = byte(c)
	}
	L.Push(lua.LString(bytes))
	return 1
}

func stringReverse(L *lua.LState) int {
	bytes := []byte(checkText(L, 1))
	slices.Reverse(bytes)
	L.Push(lua.LString(bytes))
	return 1
}

func stringRep(L *lua.LState) int {
	s, n := checkText(L, 1), checkNumber(L, 2)
	if n < 1 || s == "" || n != n {
		L.Push(lua.LString(""))
		return 1
	}
	checkSize(L, int(min(n*float64(len(s)), MaxString+1)))
	L.Push(lua.LString(strings.Repeat(s, int(n))))
	return 1
}

func stringLower(L *lua.LState) int { return mapBytes(L, 'A', 'Z') }
func stringUpper(L *lua.LState) int { return mapBytes(L, 'a', 'z') }

// mapBytes changes the case of the letters from low to high, byte by byte:
// Go's functions would also change what is not ASCII, and bad UTF-8.
func mapBytes(L *lua.LState, low, high byte) int {
	b := []byte(checkText(L, 1))
	for i, c := range b {
		if low <= c && c <= high {
			b[i] = c ^ 0x20
		}
	}
	L.Push(lua.LString(b))
	return 1
}

// startOffset returns the offset in s of the position in the optional argument n, which
// may count from the end.
func startOffset(L *lua.LState, n int, s string) int {
	i := optInt(L, n, 1)
	if i < 0 {
		i += len(s) + 1
	}
	return min(max(i-1, 0), len(s))
}

func stringFind(L *lua.LState) int {
	s, pat := checkText(L, 1), checkText(L, 2)
	init := startOffset(L, 3, s)
	if L.ToBool(4) || !strings.ContainsAny(pat, "^$*+?.([%-") {
		i := strings.Index(s[init:], pat)
		if i < 0 {
			L.Push(lua.LNil)
			return 1
		}
		L.Push(lua.LNumber(init + i + 1))
		L.Push(lua.LNumber(init + i + len(pat)))
		return 2
	}
	m := newMatcher(L, s, pat)
	b, e := m.search(init)
	if e == none {
		L.Push(lua.LNil)
		return 1
	}
	L.Push(lua.LNumber(b + 1))
	L.Push(lua.LNumber(e))
	return 2 + m.push(b, e, false)
}

func stringMatch(L *lua.LState) int {
	s, pat := checkText(L, 1), checkText(L, 2)
	m := newMatcher(L, s, pat)
	b, e := m.search(startOffset(L, 3, s))
	if e == none {
		L.Push(lua.LNil)
		return 1
	}
	return m.push(b, e, true)
}

// search finds the first match from init on. It begins at b and ends at e; without a match
// e is none.
func (m *matcher) search(init int) (b, e int) {
	defer m.chargeSteps()
	p, anchored := anchor(m.pat)
	for b = init; b <= len(m.src); b++ {
		m.step()
		e = m.matchAt(b, p)
		if e != none || anchored {
			return b, e
		}
	}
	return b, none
}

// anchor reports whether the pattern begins with "^", and returns the offset after that.
func anchor(pat string) (p int, anchored bool) {
	if strings.HasPrefix(pat, "^") {
		return 1, true
	}
	return 0, false
}

func stringGmatch(L *lua.LState) int {
	s, pat := checkText(L, 1), checkText(L, 2)
	pos := 0
	L.Push(L.NewClosure(func(L *lua.LState) int {
		m := newMatcher(L, s, pat)
		defer m.chargeSteps()
		for ; pos <= len(s); pos++ {
			m.step()
			b, e := pos, m.matchAt(pos, 0)
			if e == none {
				continue
			}
			pos = e
			if e == b {
				pos++
			}
			return m.push(b, e, true)
		}
		L.Push(lua.LNil)
		return 1
	}, lua.LString(s))) // as an upvalue, so that it counts as memory of the VM
	return 1
}

// stringGsub is string.gsub(s, pattern, repl [, n]).
func stringGsub(L *lua.LState) int {
	s, pat := checkText(L, 1), checkText(L, 2)
	replace := newReplaceFunc(L)
	limit := optInt(L, 4, math.MaxInt)
	m := newMatcher(L, s, pat)
	p, anchored := anchor(pat)
	var b strings.Builder
	pos, n := 0, 0
	for n < limit {
		m.step()
		e := m.matchAt(pos, p)
		if e != none {
			n++
			replace(m, &b, pos, e)
			checkSize(L, b.Len())
		}
		switch {
		case e != none && e > pos:
			pos = e
		case pos < len(s):
			b.WriteByte(s[pos])
			pos++
		default:
			pos++
		}
		if pos > len(s) || anchored {
			break
		}
	}
	b.WriteString(s[min(pos, len(s)):])
	checkSize(L, b.Len())
	m.chargeSteps()
	L.Push(lua.LString(b.String()))
	L.Push(lua.LNumber(n))
	return 2
}

// A replaceFunc writes the replacement for the match from s to e.
type replaceFunc func(m *matcher, b *strings.Builder, s, e int)

// newReplaceFunc returns the function for the third argument of gsub.
func newReplaceFunc(L *lua.LState) replaceFunc {
	switch r := L.Get(3).(type) {
	case lua.LString, lua.LNumber:
		text := describe(r)
		return func(m *matcher, b *strings.Builder, s, e int) { expand(m, b, text, s, e) }
	case *lua.LTable:
		return func(m *matcher, b *strings.Builder, s, e int) {
			writeValue(m, b, L.GetTable(r, m.capture(0, s, e)), s, e)
		}
	case *lua.LFunction:
		return func(m *matcher, b *strings.Builder, s, e int) {
			L.Push(r)
			L.Call(m.push(s, e, true), 1)
			v := L.Get(-1)
			L.Pop(1)
			writeValue(m, b, v, s, e)
		}
	}
	L.ArgError(3, "string/function/table expected")
	return nil
}

// expand writes text and replaces %0 to %9 by captures.
func expand(m *matcher, b *strings.Builder, text string, s, e int) {
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] != '%':
			b.WriteByte(text[i])
		case i+1 == len(text):
			b.WriteByte(0) // like Lua 5.1, which reads the end of the C string
		default:
			i++
			switch c := text[i]; {
			case c == '0':
				b.WriteString(m.src[s:e])
			case isDigit(c):
				b.WriteString(describe(m.capture(int(c-'1'), s, e)))
			default:
				b.WriteByte(c)
			}
		}
	}
}

// writeValue writes the result of a function or table. False and nil keep the match.
func writeValue(m *matcher, b *strings.Builder, v lua.LValue, s, e int) {
	switch v := v.(type) {
	case lua.LString, lua.LNumber:
		b.WriteString(describe(v))
	default:
		if lua.LVAsBool(v) {
			m.l.RaiseError("invalid replacement value (a %s)", v.Type())
		}
		b.WriteString(m.src[s:e])
	}
}
