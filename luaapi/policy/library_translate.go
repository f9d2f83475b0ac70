package policy

import (
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/undo"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// A translation supports built-in Lua code that accepts another syntax, such as that of keepalived, and converts it to
// native declarations. It makes errors in those declarations point to the lines that the user has written. The VM lock
// guards it.
type translation struct {
	undo *undo.Log

	// position is where the user has written the declaration that is being translated. It is nil at all other times.
	position *host.Position

	// keywords holds the words of the other syntax that are valid at each position, as suggestions for a misspelt
	// field.
	keywords map[host.Position][]string
}

func newTranslation(log *undo.Log) *translation {
	return &translation{undo: log, keywords: map[host.Position][]string{}}
}

// call implements call(AT, KEYWORDS, F, ARGUMENT), which returns F(ARGUMENT). F is virtual_server, real_server or a
// kind of check. It reports errors as if it had been called at the position AT, and may suggest one of KEYWORDS for an
// unknown field.
func (t *translation) call(L *lua.LState) int {
	at := argPosition(L, 1)
	keywords := L.CheckTable(2)
	keywords.ForEach(func(_, word lua.LValue) { t.addKeyword(at, word.String()) })

	previous := t.position
	t.position = &at
	defer func() { t.position = previous }()

	f, argument := L.Get(3), L.Get(4)
	L.CallByParam(lua.P{Fn: f, NRet: 1}, argument)
	return 1
}

// addKeyword records a word that is valid at a position, unless it is already known there.
func (t *translation) addKeyword(at host.Position, word string) {
	if !slices.Contains(t.keywords[at], word) {
		undo.SaveEntry(t.undo, t.keywords, at)
		t.keywords[at] = append(t.keywords[at], word)
	}
}

// forgetKeywords frees the keywords of all positions, which are not needed once the policy has loaded.
func (t *translation) forgetKeywords() { t.keywords = map[host.Position][]string{} }

// here returns the position to report for the current declaration: that of the original during a translation, and
// otherwise that of the running Lua code.
func (t *translation) here(L *lua.LState) host.Position {
	if t.position != nil {
		return *t.position
	}
	return host.Here(L)
}

// defineWord implements word(NAME, TEXT), which returns the function of a word such as weight. That function returns
// { word = NAME, value = ARGUMENT, at = AT }, for which TEXT is an error unless [placeEntries] finds it in a block.
func (d *draft) defineWord(L *lua.LState) int {
	name, text := L.Get(1), L.CheckString(2)
	record := func(L *lua.LState) int {
		call := &expectedUse{at: host.Here(L), text: text}
		d.expectedUses = append(d.expectedUses, call)
		entry := L.CreateTable(0, 3)
		entry.RawSetString("word", name)
		entry.RawSetString("value", L.Get(1))
		entry.RawSetString("at", &lua.LUserData{Value: call})
		L.Push(entry)
		return 1
	}
	L.Push(L.NewFunction(record))
	return 1
}

// placeEntries implements place(TABLE), which marks the words and blocks in the table of a block as used, and returns
// the table.
func placeEntries(L *lua.LState) int {
	fields := L.CheckTable(1)
	fields.ForEach(func(_, value lua.LValue) {
		entry, isTable := value.(*lua.LTable)
		if !isTable {
			return
		}
		at, hasPosition := entry.RawGetString("at").(*lua.LUserData)
		if !hasPosition {
			return
		}
		if call, isCall := at.Value.(*expectedUse); isCall {
			call.used.set()
		}
	})
	L.Push(fields)
	return 1
}

// namesOf implements names(TABLE), which returns the names of the fields of a table, in order.
func namesOf(L *lua.LState) int {
	var names []string
	L.CheckTable(1).ForEach(func(key, _ lua.LValue) {
		if name, isName := key.(lua.LString); isName {
			names = append(names, string(name))
		}
	})
	slices.Sort(names)
	vm.Work(L, len(names))
	L.Push(object.TextList(L, names))
	return 1
}

// nativeServer converts an item of a virtual server's list that is written in another syntax to a real_server. Such an
// item is a table with the metamethod __server. All other items are returned unchanged.
func nativeServer(L *lua.LState, item lua.LValue) lua.LValue {
	if item.Type() != lua.LTTable {
		return item
	}
	server := L.CallMeta(item, "__server")
	if server == lua.LNil {
		return item
	}
	return server
}
