package policy

import (
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lib"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
)

// These tests read the rows of the table globals. Those in globals_test.go verify what a policy sees of each row.

func TestEachGlobalHasOneCompleteRow(t *testing.T) {
	for i, g := range globals {
		if findGlobal(g.name) != &globals[i] {
			t.Errorf("%s has several rows, want one", g.name)
		}
		isFunction := g.function != nil
		isModule := g.module != nil
		if isFunction == isModule {
			t.Errorf("%s has both or neither of function and module, want one", g.name)
		}
	}
}

// A VM gets only the modules that its policy names. If the policy uses a file of the built-in Lua library, the VM
// must also get the modules that this file needs.
func TestTheLibraryGetsTheModulesThatItUses(t *testing.T) {
	// In a VM that uses nothing, each optional module of Lua itself has the placeholder true.
	bare := vm.New(vm.Options{Uses: func(string) bool { return false }}).State()
	isOptional := func(name string) bool {
		g := findGlobal(name)
		isOurModule := g != nil && g.module != nil
		return isOurModule || bare.G.Global.RawGetString(name) == lua.LTrue
	}

	for _, name := range lib.Names() {
		reference := name
		globalName, _, _ := strings.Cut(name, ".")
		if findGlobal(globalName) == nil {
			reference = "require"
		}
		policy, err := compile.Parse("policy.lua", []byte("local f = "+reference))
		if err != nil {
			t.Fatal(err)
		}
		file, err := compileLibrary(name)
		if err != nil {
			t.Fatal(err)
		}

		isProvided := usedNames(policy)

		for _, use := range file.Globals() {
			if isOptional(use.Name) && !isProvided(use.Name) {
				t.Errorf("%s uses %s in line %d; add it to needs in globals", name, use.Name, use.Line)
			}
		}
	}
}
