package luaapi

import (
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/host"
	"luavs/luaapi/internal/undo"
)

// callAt implements call(AT, KEYWORDS, F, ARGUMENT), with which the library translates a declaration in another
// syntax. F is virtual_server, real_server or a kind of check, and reports mistakes as if it were called at the
// position. For an unknown field, it may also suggest one of the keywords.
func (ld *loader) callAt(L *lua.LState) int {
	at, before := argPosition(L, 1), ld.place
	L.CheckTable(2).ForEach(func(_, word lua.LValue) { ld.addKeyword(at, word.String()) })
	ld.place = &at
	defer func() { ld.place = before }()
	L.Push(L.Get(3))
	L.Push(L.Get(4))
	L.Call(1, 1)
	return 1
}

func (ld *loader) addKeyword(at host.Position, word string) {
	if !slices.Contains(ld.keywords[at], word) {
		undo.SaveEntry(ld.undo(), ld.keywords, at)
		ld.keywords[at] = append(ld.keywords[at], word)
	}
}

// here returns the position of the declaration that is being made.
func (ld *loader) here(L *lua.LState) host.Position {
	if ld.place != nil {
		return *ld.place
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
