package stdlib_test

import (
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/modules/stdlib"
)

func defineLua51(b *luatest.Bench) {
	L := b.VM.State()
	stdlib.Lua51(L, L.NewTable()).ForEach(L.G.Global.RawSet)
}

func TestLoadstring(t *testing.T) {
	luatest.Run(t, defineLua51, []luatest.Case{
		{Name: "its own globals", Script: `print(loadstring("return x", nil, nil, { x = 7 })())`, Want: "7"},
		{Name: "in parts", Script: `print(loadstring(("return 7"):gmatch ".")())`, Want: "7"},
		{Name: "a name", Script: `print(pcall(loadstring("error 'a'", "=mine")))`, Want: "false\tmine:1: a"},
		{Name: "no name", Script: `loadstring("error 'a'\n")()`, Err: `[string "error 'a'..."]:1:`},
	})
}

func TestWhatLibrariesExpectOfLua51(t *testing.T) {
	luatest.Run(t, defineLua51, []luatest.Case{
		{Name: "write", Script: `io.write("a", 1, "\n") io.write "\n" io.stderr:write "b"`, Want: "a1\nb"},
		{Name: "getfenv", Script: `local t = {} print(getfenv(setfenv(function() end, t)) == t)`, Want: "true"},
		{Name: "a level", Script: `print(getfenv(1) == _G) getfenv(99)`, Want: "true", Err: "invalid level"},
		{Name: "a traceback", Script: `print(debug.traceback():match "test.lua:1")`, Want: "test.lua:1"},
		{Name: "an error value", Script: `print(debug.traceback(true))`, Want: "true"},
	})
}
