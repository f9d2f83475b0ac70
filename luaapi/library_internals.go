package luaapi

import (
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/surplus"
	"luavs/luaapi/syntax"
)

// internals returns the functions with which Lua code of the library reports mistakes
// at the policy's own lines. Each file of the library gets them as its second argument.
func (ld *loader) internals(L *lua.LState) *lua.LTable {
	t := L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{
		"caller":  caller,
		"mistake": ld.mistakeAt,
		"hint":    hint,
		"call":    ld.translation.call,
		"expect":  ld.expect,
		"set":     ld.setField,
		"gate":    ld.gateAt,
		"vip":     ld.declaredVIP,
		"part":    ld.libraryPart,
		"guard":   guard,

		"advise":      ld.hints.advise,
		"omit_absent": ld.omitAbsent,
		"forbidden":   ld.forbidden,
		"is_local":    isLocalTo(checks.NewMachine()),
		"note_remedy": ld.noteRemedy,
		"problem":     ld.rt.setProblem,
	})
	return L.SetFuncs(t, ld.rt.remedyInternals())
}

// libraryPart implements part(NAME), which runs a file of the library that require does not find, and returns its value.
func (ld *loader) libraryPart(L *lua.LState) int {
	name := L.CheckString(1)
	L.Push(runLibrary(L, name, lua.LString(name), ld.internals(L))[0])
	return 1
}

// guard implements guard(NAME, f), which returns a function that also warns of surplus arguments.
func guard(L *lua.LState) int {
	L.Push(surplus.Guard(L, L.CheckString(1), L.CheckFunction(2)))
	return 1
}

// caller implements caller(), which returns the position from which the calling
// function was called.
func caller(L *lua.LState) int {
	L.Push(&lua.LUserData{Value: host.Outward(L, 1)})
	return 1
}

func argPosition(L *lua.LState, n int) host.Position {
	at, _ := L.CheckUserData(n).Value.(host.Position)
	return at
}

// mistakeAt implements mistake(AT, TEXT, FIELD, ...), which notes a mistake at a
// field of the table that was passed to the call at a position.
func (ld *loader) mistakeAt(L *lua.LState) int {
	at, text := argPosition(L, 1), L.CheckString(2)
	var path []string
	for n := 3; n <= L.GetTop(); n++ {
		path = append(path, L.CheckString(n))
	}
	ld.note(at, path, "%s", text)
	return 0
}

// forbidden implements forbidden(COMMAND), which returns why exec.run may not run a command, or nil.
func (ld *loader) forbidden(L *lua.LState) int {
	command := L.CheckTable(1)
	call := syntax.ModuleCall{Text: lua.LVAsString(command.RawGetInt(1)), Options: map[string]string{}}
	command.ForEach(func(name, value lua.LValue) { call.Options[name.String()] = lua.LVAsString(value) })
	err := ld.rt.Allow.Forbids("exec", "run")
	if err == nil {
		err = ld.rt.Allow.ForbidsCall("exec", "run", call)
	}
	if err == nil {
		return 0
	}
	L.Push(lua.LString(err.Error()))
	return 1
}

// A mustUse is an object that has no effect until the policy uses it in another one.
type mustUse struct {
	at   host.Position
	text string
	used bool // even if that was rolled back
}

// expect implements expect(AT, TEXT), which returns a function. Unless that function is
// called while the policy loads, the text becomes a mistake at the position.
func (ld *loader) expect(L *lua.LState) int {
	m := &mustUse{at: argPosition(L, 1), text: L.CheckString(2)}
	ld.mustUse = append(ld.mustUse, m)
	L.Push(L.NewFunction(func(*lua.LState) int { m.used = true; return 0 }))
	return 1
}

// setField implements set(TABLE, KEY, VALUE). The library keeps what a declaration changes in its own tables with it,
// so that a rollback takes that back too.
func (ld *loader) setField(L *lua.LState) int {
	t, key := L.CheckTable(1), L.CheckAny(2)
	ld.saveField(t, key)
	L.RawSet(t, key, L.Get(3))
	return 0
}

// hint implements hint(WORD, WORDS), which suggests a similar word.
func hint(L *lua.LState) int {
	var words []string
	L.CheckTable(2).ForEach(func(_, word lua.LValue) { words = append(words, word.String()) })
	L.Push(lua.LString(args.Hint(L.CheckString(1), words)))
	return 1
}

// isLocalTo returns is_local(IP), which reports whether the director has an address.
func isLocalTo(machine *checks.Machine) lua.LGFunction {
	return func(L *lua.LState) int {
		ip, _ := netip.ParseAddr(L.CheckString(1))
		L.Push(lua.LBool(machine.Addrs()[ip]))
		return 1
	}
}
