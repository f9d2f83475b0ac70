package stdlib

import (
	"net/http"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/object"
)

// HeaderOf returns the header of a response. As a method, it would be visible in Lua.
func HeaderOf(r HTTPResult) http.Header {
	if r.checked != nil {
		return r.checked.Header()
	}
	return r.header
}

// viewOfResult returns the Lua object for a response.
func viewOfResult(L *lua.LState, r HTTPResult) lua.LValue {
	view := object.View(L, httpResultName, r).(*lua.LUserData)
	view.Metatable = lateHeadersMetatable(L, view.Metatable.(*lua.LTable))
	return view
}

// lateHeadersMetatable returns a copy of the metatable of an [HTTPResult] that fills in the headers on demand. All
// responses of a VM share it.
func lateHeadersMetatable(L *lua.LState, ordinary *lua.LTable) lua.LValue {
	const registryKey = "luavs.http result"
	if meta := L.GetTypeMetatable(registryKey); meta != lua.LNil {
		return meta
	}
	meta := L.NewTypeMetatable(registryKey)
	ordinary.ForEach(meta.RawSet)
	index := ordinary.RawGetString("__index").(*lua.LFunction)
	meta.RawSetString("__index", L.NewFunction(func(L *lua.LState) int {
		if L.Get(2) == lua.LString("headers") {
			fillHeaders(L, L.CheckUserData(1))
		}
		return index.GFunction(L)
	}))
	return meta
}

func fillHeaders(L *lua.LState, view *lua.LUserData) {
	result := view.Value.(HTTPResult)
	if result.Headers == nil {
		result.Headers = headerTable(L, HeaderOf(result))
		view.Value = result
	}
}

// headerTable returns a table of header fields by name in lower case. It joins the values
// of a repeated field with commas (RFC 9110, 5.3).
func headerTable(L *lua.LState, header map[string][]string) *lua.LTable {
	t := L.CreateTable(0, len(header))
	for name, values := range header {
		t.RawSetString(strings.ToLower(name), lua.LString(strings.Join(values, ", ")))
	}
	t.Metatable = headerMetatable(L)
	return t
}

// headerMetatable returns the metatable that makes a lookup ignore case. All headers of a VM share it.
func headerMetatable(L *lua.LState) lua.LValue {
	const registryKey = "luavs.headers"
	if meta := L.GetTypeMetatable(registryKey); meta != lua.LNil {
		return meta
	}
	meta := L.NewTypeMetatable(registryKey)
	meta.RawSetString("__index", L.NewFunction(func(L *lua.LState) int {
		L.Push(L.CheckTable(1).RawGetString(strings.ToLower(lua.LVAsString(L.Get(2)))))
		return 1
	}))
	return meta
}
