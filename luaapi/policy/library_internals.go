package policy

import (
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/undo"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
)

// internals returns the table of Go functions that only the library, the built-in Lua code in lib, can call. A file of
// the library receives it as its second argument. Many of the functions take an argument AT, which is a position from
// [caller], so that errors point to the user's policy and not into the library.
func (ld *loader) internals(L *lua.LState) *lua.LTable {
	t := L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{
		"caller":  caller,
		"mistake": ld.reporter.reportFromLibrary,
		"hint":    suggestWord,
		"call":    ld.translation.call,
		"expect":  ld.expectUse,
		"use":     useCall,
		"set":     setField,
		"gate":    ld.gateAt,
		"vip":     ld.declaredVIP,
		"part":    ld.libraryPart,
		"guard":   guard,
		"address": normalAddress,
		"queued":  host.QueuedProcesses,

		"advise":      ld.hints.advise,
		"tag_text":    tagText,
		"omit_absent": ld.checks.omitAbsent,
		"forbidden":   ld.hints.forbidden,
		"is_local":    ld.rt.isLocal,
		"replaced":    ld.rt.isReplaced,
		"problem":     ld.rt.setProblem,

		// These are for the blocks of another syntax.
		"word":  ld.defineWord,
		"place": placeEntries,
		"names": namesOf,
	})
	L.SetFuncs(t, ld.rt.rolls.Functions())
	return L.SetFuncs(t, ld.rt.remedies.functions())
}

// libraryPart implements part(NAME), which runs another file of the library and returns its value. The library uses it
// for the files that require does not find; see [requirableFiles].
func (ld *loader) libraryPart(L *lua.LState) int {
	name := L.CheckString(1)
	results := runLibrary(L, name, lua.LString(name), ld.internals(L))
	L.Push(results[0])
	return 1
}

// guard implements guard(NAME, f), which returns f wrapped so that a call with too many arguments is reported.
func guard(L *lua.LState) int {
	L.Push(misuse.Guard(L, L.CheckString(1), L.CheckFunction(2)))
	return 1
}

// caller implements caller(). A function of the library calls it to get the position from which it was itself called.
func caller(L *lua.LState) int {
	L.Push(&lua.LUserData{Value: &expectedUse{at: host.Outward(L, 1)}})
	return 1
}

// argCall returns argument n, which must be a result of [caller].
func argCall(L *lua.LState, n int) *expectedUse {
	call, isCall := L.CheckUserData(n).Value.(*expectedUse)
	if !isCall {
		L.ArgError(n, "want the position of a call")
	}
	return call
}

// argPosition returns the position of [argCall].
func argPosition(L *lua.LState, n int) host.Position { return argCall(L, n).at }

// forbidden implements forbidden(COMMAND), where COMMAND is a table for exec.run. It returns why the policy is not
// allowed to run the command, or nil if it is allowed. An allowed program that cannot start gets a hint.
func (h *hintList) forbidden(L *lua.LState) int {
	command := L.CheckTable(1)
	program := lua.LVAsString(command.RawGetInt(1))
	call := compile.ModuleCall{Text: program, Options: map[string]string{}}
	command.ForEach(func(name, value lua.LValue) { call.Options[name.String()] = lua.LVAsString(value) })

	err := h.rt.Allow.Forbids("exec", "run")
	if err == nil {
		err = h.rt.Allow.ForbidsCall("exec", "run", call)
	}
	if err == nil {
		h.inspectProgram(host.Here(L), "exec.run", call)
		return 0
	}
	L.Push(lua.LString(err.Error()))
	return 1
}

// setField implements set(TABLE, KEY, VALUE), an assignment that is undone if the current item of data.follow is rolled
// back. The library uses it wherever a declaration changes one of the library's own tables.
func setField(L *lua.LState) int {
	t := L.CheckTable(1)
	key := L.CheckAny(2)
	saveField(vm.Of(L).Undo(), t, key)
	L.RawSet(t, key, L.Get(3))
	return 0
}

// suggestWord implements hint(WORD, WORDS), which returns a suffix for an error message that suggests the item of WORDS
// most similar to WORD. It returns "" if none is similar.
func suggestWord(L *lua.LState) int {
	var words []string
	L.CheckTable(2).ForEach(func(_, word lua.LValue) { words = append(words, word.String()) })
	L.Push(lua.LString(args.Hint(L.CheckString(1), words)))
	return 1
}

// isLocal implements is_local(IP), which reports whether IP is an address of this director.
func (rt *runtime) isLocal(L *lua.LState) int {
	// An invalid address parses as the zero value, which no machine has.
	ip, _ := netip.ParseAddr(L.CheckString(1))
	L.Push(lua.LBool(rt.Addrs()[ip]))
	return 1
}

// isReplaced implements replaced(), which reports whether a reload has replaced or removed this version of the policy.
func (rt *runtime) isReplaced(L *lua.LState) int {
	L.Push(lua.LBool(rt.Work.IsReplaced()))
	return 1
}

// normalAddress implements address(TEXT), which returns an address with a port as rs.addr spells it. It returns any
// other text unchanged.
func normalAddress(L *lua.LState) int {
	text := L.CheckString(1)
	addr, err := settings.ParseServer(text)
	if err == nil {
		text = addr.String()
	}
	L.Push(lua.LString(text))
	return 1
}

// saveField records the current value of a field of a Lua table, so that a rollback restores it.
func saveField(log *undo.Log, t *lua.LTable, key lua.LValue) {
	former := t.RawGet(key)
	log.Add(func() { t.RawSet(key, former) })
}
