package policy_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// The tests in this file check the table globals, which has a row for each function and module that LuaVS adds to Lua.

// loadErrorOfLine returns the error of a minimal policy with one more line, or "" if that policy is valid.
func loadErrorOfLine(t *testing.T, line string) string {
	t.Helper()
	return policytest.LoadError(t, "virtual_server '10.0.0.1:80' {}\n"+line, policy.Options{})
}

// globalOf returns the global through which a function is reached, such as "http" for "http.get".
func globalOf(function string) string {
	name, _, _ := strings.Cut(function, ".")
	return name
}

func TestAPolicyCanReadEachGlobal(t *testing.T) {
	for _, g := range policy.Globals() {
		wantType := "function"
		if g.IsModule {
			wantType = "table"
		}

		got := loadErrorOfLine(t, fmt.Sprintf("local v = %s assert(type(v) == %q, type(v))", g.Name, wantType))

		if got != "" {
			t.Errorf("%s: got the error %s, want a %s", g.Name, got, wantType)
		}
	}
}

func TestEachGlobalIsDocumented(t *testing.T) {
	stubs := stubText(t)
	overview, _, _ := strings.Cut(doctest.Page(t, "reference/lua.md"), "\n## ")

	for _, g := range policy.Globals() {
		definition := regexp.MustCompile(`(?m)^function ` + g.Name + `[.(]`)
		if !definition.MatchString(stubs) {
			t.Errorf("%s is not in stubs/", g.Name)
		}
		mention := regexp.MustCompile("`" + g.Name + "[.`]")
		if !mention.MatchString(overview) {
			t.Errorf("%s is not in the overview of docs/reference/lua.md", g.Name)
		}
	}
}

func TestEachGlobalIsSuggestedForAMisspelling(t *testing.T) {
	for _, g := range policy.Globals() {
		misspelt := g.Name + "_"

		got := loadErrorOfLine(t, "print("+misspelt+")")

		policytest.ExpectContains(t, "the error for "+misspelt, got, `did you mean "`+g.Name+`"`)
	}
}

func TestEachGlobalModuleRejectsAnUnknownFunction(t *testing.T) {
	for _, g := range policy.Globals() {
		if !g.IsModule {
			continue
		}

		got := loadErrorOfLine(t, g.Name+".no_such_function()")

		policytest.ExpectContains(t, "the error", got, g.Name+" has no")
	}
}

func TestOnlyReservedGlobalsCannotBeAssigned(t *testing.T) {
	for _, g := range policy.Globals() {
		got := loadErrorOfLine(t, g.Name+" = 1")

		isRefused := strings.Contains(got, "is a built-in name")
		if isRefused != g.IsReserved {
			t.Errorf("assigning to %s: got the error %q, want a refusal: %v", g.Name, got, g.IsReserved)
		}
	}
}

func TestATestForEachGlobalFindsIt(t *testing.T) {
	for _, g := range policy.Globals() {
		got := loadErrorOfLine(t, fmt.Sprintf("if not %s or %[1]s == nil or _G.%[1]s == nil then error 'is missing' end", g.Name))

		if got != "" {
			t.Errorf("%s: got the error %s, want none", g.Name, got)
		}
	}
}

func TestAPolicyMayUseAReplaceableNameForAVariable(t *testing.T) {
	for _, g := range policy.Globals() {
		if g.IsReserved {
			continue
		}
		for _, code := range []string{
			`NAME = 60 assert(NAME == 60)`,
			`NAME = { own = 1 } on("up", function() print(NAME.own) end)`,
			`NAME = nil local before = NAME on("up", function() NAME = 1 end)`,
			`NAME = NAME or print`,
		} {
			code = strings.ReplaceAll(code, "NAME", g.Name)

			if got := loadErrorOfLine(t, code); got != "" {
				t.Errorf("%s: got the error %s, want none", code, got)
			}
		}
	}
}

func TestADefaultForABuiltInNameGetsAHint(t *testing.T) {
	const src = "virtual_server '10.0.0.1:80' {}\nwindow = window or 60"

	p := policytest.Load(t, "policy.lua", src, policy.Options{})

	policytest.ExpectHint(t, p, `"window" is a built-in name, and keeps its built-in value`)
}

func TestNothingIsDefinedOutsideTheTableOfGlobals(t *testing.T) {
	names := slices.Collect(maps.Keys(standardModules()))
	names = append(names, registered(t)...)

	for _, name := range names {
		if policy.FindGlobal(globalOf(name)) == nil {
			t.Errorf("%s has no row in globals", globalOf(name))
		}
	}
}
