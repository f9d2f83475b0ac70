package luaapi

import (
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/host"
	"luavs/luaapi/internal/undo"
)

// A translation lets the library declare things in another syntax, with mistakes reported at the policy's own lines.
// The VM lock guards it.
type translation struct {
	undo     *undo.Log
	place    *host.Position             // of the declaration that is being translated; nil if there is none
	keywords map[host.Position][]string // that the library reads in the table at a position
}

func newTranslation(log *undo.Log) translation {
	return translation{undo: log, keywords: map[host.Position][]string{}}
}

// call implements call(AT, KEYWORDS, F, ARGUMENT), with which the library translates a declaration in another
// syntax. F is virtual_server, real_server or a kind of check, and reports mistakes as if it were called at the
// position. For an unknown field, it may also suggest one of the keywords.
func (t *translation) call(L *lua.LState) int {
	at, before := argPosition(L, 1), t.place
	L.CheckTable(2).ForEach(func(_, word lua.LValue) { t.addKeyword(at, word.String()) })
	t.place = &at
	defer func() { t.place = before }()
	L.Push(L.Get(3))
	L.Push(L.Get(4))
	L.Call(1, 1)
	return 1
}

func (t *translation) addKeyword(at host.Position, word string) {
	if !slices.Contains(t.keywords[at], word) {
		undo.SaveEntry(t.undo, t.keywords, at)
		t.keywords[at] = append(t.keywords[at], word)
	}
}

// here returns the position of the declaration that is being made.
func (t *translation) here(L *lua.LState) host.Position {
	if t.place != nil {
		return *t.place
	}
	return host.Here(L)
}

// nativeServer returns an item of a list of servers, or its translation if it is in another syntax.
func nativeServer(L *lua.LState, item lua.LValue) lua.LValue {
	if item.Type() != lua.LTTable {
		return item
	}
	if server := L.CallMeta(item, "__server"); server != lua.LNil {
		return server
	}
	return item
}
