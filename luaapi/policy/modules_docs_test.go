package policy_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/ipvslib"
	"luavs/luaapi/modules/stdlib"
	"luavs/luaapi/policy"
)

// The tests in this file compare Lua modules such as http and ipvs with the manual, and with the stubs: the files in
// stubs/ that describe the API to editors.

// kernelLevelPage is the page of the manual that describes the module ipvs.
const kernelLevelPage = "reference/kernel-level.md"

func TestTheFirstScriptOfTheKernelLevelPageCreatesTheRulesShown(t *testing.T) {
	script := doctest.Snippet(t, kernelLevelPage, "first-script")
	want := doctest.Snippet(t, kernelLevelPage, "first-script-rules")
	kernel := ipvs.NewMemory()

	err := policy.Exec(t.Context(), "first", []byte(script), policy.Options{Kernel: kernel, Log: policytest.DiscardLog})

	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, kernel.String()); diff != "" {
		t.Errorf("the IPVS table (-page +got):\n%s", diff)
	}
}

// The page's scripts run one after the other, as a reader would try them.
func TestTheScriptsOfTheKernelLevelRun(t *testing.T) {
	scripts := doctest.Blocks(doctest.Page(t, kernelLevelPage), "lua")
	if len(scripts) < 5 {
		t.Fatalf("the page has %d scripts, want at least 5", len(scripts))
	}
	joined := strings.Join(scripts, "\n")

	options := policy.Options{Kernel: ipvs.NewMemory(), Log: policytest.DiscardLog}
	err := policy.Exec(t.Context(), "all", []byte(joined), options)

	if err != nil {
		t.Error(err)
	}
}

func TestEachModuleFunctionIsDocumentedAndHasAStub(t *testing.T) {
	manual := modulePages(t)
	stubs := moduleStubs(t)

	for _, function := range moduleFunctions(t) {
		if !strings.Contains(manual, function) {
			t.Errorf("%s is not in docs/", function)
		}
		if !strings.Contains(stubs, "\nfunction "+function+"(") {
			t.Errorf("%s is not in stubs/", function)
		}
	}
}

func TestEachStubOfAModuleFunctionHasAnImplementation(t *testing.T) {
	implemented := moduleFunctions(t)
	stubbed := capturedNames(`(?m)^function (\w+\.\w+)\(`, moduleStubs(t))

	for _, function := range stubbed {
		if !slices.Contains(implemented, function) {
			t.Errorf("the stubs have %s, which does not exist", function)
		}
	}
}

func TestEachFieldAndMethodOfAModuleObjectIsDocumentedAndHasAStub(t *testing.T) {
	manual := modulePages(t)
	stubs := moduleStubs(t)

	for _, name := range moduleObjectMembers(t) {
		mention := regexp.MustCompile("[`.:]" + name + `\b`)
		if !mention.MatchString(manual) {
			t.Errorf("%s is not in docs/", name)
		}
		definition := regexp.MustCompile(`(?m)^(---@field |function \w+:)` + name + `\b`)
		if !definition.MatchString(stubs) {
			t.Errorf("%s is not in stubs/", name)
		}
	}
}

// standardModules returns the constructors of the modules in package stdlib, by module name.
func standardModules() map[string]func() *lua.LTable {
	return stdlib.Modules(&host.Host{Limits: host.DefaultLimits()}, vm.New(vm.Options{}).State(), nil)
}

// moduleFunctions returns the functions of the standard modules and of ipvs, such as "http.get".
func moduleFunctions(t *testing.T) []string {
	modules := standardModules()
	var functions []string
	for _, function := range registered(t) {
		module := globalOf(function)
		if modules[module] != nil || module == "ipvs" {
			functions = append(functions, function)
		}
	}
	return functions
}

// moduleObjectMembers returns the names of the fields and methods of all objects that module functions return.
func moduleObjectMembers(t *testing.T) []string {
	bench := luatest.New(t)
	ipvsModule := &ipvslib.Module{Host: bench.Host}
	serviceClass := ipvsModule.ServiceClass()
	destClass := ipvsModule.DestClass()
	names := slices.Concat(serviceClass.Names(), destClass.Names())

	// Lua sees these Go structs through read-only views.
	results := []any{
		stdlib.HTTPResult{}, stdlib.ExecResult{}, stdlib.TLSCertificate{}, stdlib.PingResult{}, stdlib.FileInfo{},
		ipvs.Stats{},
	}
	for _, result := range results {
		view := object.View(bench.VM.State(), "view", result).(*lua.LUserData)
		metatable := view.Metatable.(*lua.LTable)
		names = append(names, object.Keys(metatable, "fields")...)
		names = append(names, object.Keys(metatable, "methods")...)
	}
	return names
}

// modulePages returns the text of the pages of the manual that describe modules.
func modulePages(t *testing.T) string {
	t.Helper()
	return doctest.Page(t, kernelLevelPage) + doctest.Page(t, "reference/modules.md")
}

// moduleStubs returns the text of the stubs that describe modules.
func moduleStubs(t *testing.T) string {
	t.Helper()
	var text string
	for _, name := range []string{"network", "machine", "text", "ipvs"} {
		text += policytest.ReadFile(t, "../stubs/"+name+".d.lua")
	}
	return text
}
