package luaapi

import (
	"embed"
	"sync"

	"luavs/luaapi/internal/surplus"
)

//go:embed stubs/*.d.lua
var stubs embed.FS

// Stubs returns, by file name, the definitions for the Lua language server (LuaLS),
// with which editors complete and check policies. Tests compare them with the real
// functions and fields.
func Stubs() (map[string][]byte, error) {
	entries, err := stubs.ReadDir("stubs")
	if err != nil {
		return nil, err
	}
	all := map[string][]byte{}
	for _, e := range entries {
		if all[e.Name()], err = stubs.ReadFile("stubs/" + e.Name()); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// signatures returns how many arguments each function takes, according to the definitions.
var signatures = sync.OnceValue(func() surplus.Signatures {
	all := surplus.Signatures{}
	files, _ := Stubs() // Reading an embedded file cannot fail.
	for _, text := range files {
		all.Read(string(text))
	}
	return all
})
