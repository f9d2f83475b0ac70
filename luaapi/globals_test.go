package luaapi

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/docs"
	"luavs/luaapi/host"
	"luavs/luaapi/stdlib"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// loadError returns the error of a policy with one more line, or "".
func loadError(t *testing.T, line string) string {
	t.Helper()
	p, err := Load(t.Context(), "policy.lua", []byte("virtual_server '10.0.0.1:80' {}\n"+line), Options{Log: quiet})
	if err != nil {
		return err.Error()
	}
	t.Cleanup(func() { p.Close(context.Background()) })
	return ""
}

func TestEachGlobalReachesEveryReader(t *testing.T) {
	stubs, manual := stubText(t), docs.Page(t, "reference/lua.md")
	overview, _, _ := strings.Cut(manual, "\n## ")
	for i, g := range globals {
		t.Run(g.name, func(t *testing.T) {
			if findGlobal(g.name) != &globals[i] || g.since == 0 || (g.function == nil) == (g.module == nil) {
				t.Fatal("want one row, with a release and one constructor")
			}
			kind := "function"
			if g.module != nil {
				kind = "table"
			}
			if err := loadError(t, fmt.Sprintf("local v = %s assert(type(v) == %q, type(v))", g.name, kind)); err != "" {
				t.Errorf("a policy does not get a %s: %s", kind, err)
			}
			if !regexp.MustCompile(`(?m)^function ` + g.name + `[.(]`).MatchString(stubs) {
				t.Error("it is not in stubs/")
			}
			if !regexp.MustCompile("`" + g.name + "[.`]").MatchString(overview) {
				t.Error("it is not in the overview of docs/reference/lua.md")
			}
			if err := loadError(t, "print("+g.name+"_)"); !strings.Contains(err, `did you mean "`+g.name+`"`) {
				t.Errorf("no hint leads to it: %s", err)
			}
			if err := loadError(t, g.name+".unheard_of()"); g.module != nil && !strings.Contains(err, g.name+" has no") {
				t.Errorf("an unknown function gives %q", err)
			}
			if err := loadError(t, g.name+" = 1"); strings.Contains(err, "is a built-in name") != g.isReserved() {
				t.Errorf("an assignment gives %q", err)
			}
			if err := loadError(t, fmt.Sprintf("%s = %[1]s or 60 assert(%[1]s == 60)", g.name)); g.isFallback() && err != "" {
				t.Errorf("an older policy that uses the name fails: %s", err)
			}
		})
	}
}

func TestNothingIsDefinedOutsideTheTableOfGlobals(t *testing.T) {
	names := slices.Collect(maps.Keys(stdlib.Modules(&host.Host{Limits: host.DefaultLimits()}, vm.New(vm.Options{}).State(), nil)))
	for _, name := range append(names, registered(t)...) {
		if first, _, _ := strings.Cut(name, "."); findGlobal(first) == nil {
			t.Errorf("%s has no row in globals", first)
		}
	}
}

// A row that claims too early a release would take its name away from older policies.
func TestNoGlobalIsOlderThanItsRelease(t *testing.T) {
	for r, commit := range map[release]string{release01: "45d910f", release02: "c10fd6d", release03: "5be37a23", release04: "391782bf"} {
		recorded := readFile(t, "../cmd/luavs/released/testdata/"+commit+"/lua.txt")
		for _, g := range globals {
			if g.since <= r && !regexp.MustCompile(`(?m)^`+g.name+`(\.|$)`).MatchString(recorded) {
				t.Errorf("release %s has no %s", commit, g.name)
			}
		}
	}
}

func TestTheLibraryGetsTheModulesThatItUses(t *testing.T) {
	plain := vm.New(vm.Options{Uses: func(string) bool { return false }}).State()
	for _, name := range Library() {
		use := name
		if first, _, _ := strings.Cut(name, "."); findGlobal(first) == nil {
			use = "require"
		}
		policy, err := syntax.Parse("policy.lua", []byte("local f = "+use))
		if err != nil {
			t.Fatal(err)
		}
		part, err := compileLibrary(name)
		if err != nil {
			t.Fatal(err)
		}
		uses := usedNames(policy)
		for _, u := range part.Globals() {
			g := findGlobal(u.Name)
			isOptional := g != nil && g.module != nil || plain.G.Global.RawGetString(u.Name) == lua.LTrue
			if isOptional && !uses(u.Name) {
				t.Errorf("%s uses %s in line %d; add it to needs in globals", name, u.Name, u.Line)
			}
		}
	}
}
