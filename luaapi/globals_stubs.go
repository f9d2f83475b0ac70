package luaapi

import (
	"embed"
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/internal/misuse"
	"luavs/luaapi/internal/surplus"
)

//go:embed stubs/*.d.lua
var stubs embed.FS

// Stubs returns the type definitions for the Lua language server (LuaLS) by file name. Editors use them to complete and
// check policies. Tests ensure that they match the real functions and fields.
func Stubs() (map[string][]byte, error) {
	entries, err := stubs.ReadDir("stubs")
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{}
	for _, entry := range entries {
		text, err := stubs.ReadFile("stubs/" + entry.Name())
		if err != nil {
			return nil, err
		}
		files[entry.Name()] = text
	}
	return files, nil
}

// signatures returns how many arguments each Lua function takes according to [Stubs]. It is used to find surplus
// arguments, which Lua would ignore silently.
var signatures = sync.OnceValue(func() surplus.Signatures {
	all := surplus.Signatures{}
	files, _ := Stubs() // Reading an embedded file cannot fail.
	for _, text := range files {
		all.Read(string(text))
	}
	return all
})

// reportSurplus rejects a policy that passes a surplus argument while it loads. Later it only warns, because luavs check
// cannot find such a call, and an error would end a handler in the middle of an outage.
func (rt *runtime) reportSurplus(L *lua.LState, function, why string) {
	if rt.Loading.Load() {
		rt.ReportMisuse(L, "%s: %s", function, why)
	} else {
		misuse.Ignore(L, function, why)
	}
}
