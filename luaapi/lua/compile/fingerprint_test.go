package compile_test

import (
	"fmt"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/callback"
	"luavs/luaapi/lua/compile"
)

// Saved state recognizes functions by their fingerprints, so a repair must leave alone the code that does not need it.
func TestCodeWithoutABackwardGotoKeepsItsFingerprint(t *testing.T) {
	for src, released := range map[string]string{ // as in 0.11.0
		"for i = 1, 2 do local x = i if f then break end f = function() return x end end":          "7e094d69",
		"for i = 1, 2 do if i then local x f = function() return x end break end end f()":          "eb83f97c",
		"for i = 1, 2 do if f then goto continue end f = function() return i end ::continue:: end": "bddf996a",
		"return function(a, ...) return arg end":                                                   "7747f452",
	} {
		chunk, err := compile.Parse("p.lua", []byte(src))
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprintf("%.4x", callback.HashOfCode(&lua.LFunction{Proto: chunk.Proto()}))
		if got != released {
			t.Errorf("%s: the fingerprint is %s, want %s", src, got, released)
		}
	}
}
