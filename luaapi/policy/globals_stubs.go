package policy

import (
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/stubs"
)

// signatures returns how many arguments each Lua function takes according to [stubs.Files]. It is used to find surplus
// arguments, which Lua would ignore silently.
var signatures = sync.OnceValue(func() misuse.Signatures {
	all := misuse.Signatures{}
	files, _ := stubs.Files() // Reading an embedded file cannot fail.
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
