package luaapi

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"

	"luavs/docs"
	"luavs/ipvs"
	"luavs/luaapi/host"
	"luavs/luaapi/ipvslib"
	"luavs/luaapi/object"
	"luavs/luaapi/scripttest"
	"luavs/luaapi/stdlib"
	"luavs/luaapi/vm"
)

const kernelLevelPage = "reference/kernel-level.md"

// The page's scripts run one after the other, as a reader would try them.
func TestTheScriptsOfTheKernelLevelRun(t *testing.T) {
	first := docs.Snippet(t, kernelLevelPage, "first-script")
	rules := docs.Snippet(t, kernelLevelPage, "first-script-rules")
	scripts := docs.Blocks(docs.Page(t, kernelLevelPage), "lua")
	if len(scripts) < 5 {
		t.Fatalf("the page has only %d scripts", len(scripts))
	}
	kernel := ipvs.NewMemory()
	if err := Exec(t.Context(), "first", []byte(first), Options{Kernel: kernel}); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(rules, kernel.String()); diff != "" {
		t.Errorf("the first script leaves (-page +got):\n%s", diff)
	}
	if err := Exec(t.Context(), "all", []byte(strings.Join(scripts, "\n")), Options{Kernel: ipvs.NewMemory()}); err != nil {
		t.Errorf("all scripts of the page: %v", err)
	}
}

// Every function of a module is in the documentation and in the stubs, and the
// stubs have no other.
func TestFunctionsAreDocumentedAndHaveStubs(t *testing.T) {
	reference := modulePages(t)
	stubs := moduleStubs(t)
	modules := stdlib.Modules(&host.Host{Limits: host.DefaultLimits()}, vm.New(vm.Options{}).State(), nil)
	real := map[string]bool{}
	for _, name := range registered(t) {
		if module, _, _ := strings.Cut(name, "."); modules[module] != nil || module == "ipvs" {
			real[name] = true
		}
	}
	for name := range real {
		if !strings.Contains(reference, name) {
			t.Errorf("%s is not in docs/", name)
		}
		if !strings.Contains(stubs, "\nfunction "+name+"(") {
			t.Errorf("%s is not in stubs/", name)
		}
	}
	for _, m := range regexp.MustCompile(`(?m)^function (\w+\.\w+)\(`).FindAllStringSubmatch(stubs, -1) {
		if !real[m[1]] {
			t.Errorf("the stubs have %s, which does not exist", m[1])
		}
	}
}

// Every field and method of an object is in the documentation and in the stubs.
func TestFieldsAreDocumentedAndHaveStubs(t *testing.T) {
	reference := modulePages(t)
	stubs := moduleStubs(t)
	b := scripttest.New(t)
	L := b.VM.State()
	m := &ipvslib.Module{Host: b.Host}
	services, dests := m.ServiceClass(), m.DestClass()
	fields := append(services.Names(), dests.Names()...)
	for _, v := range []any{stdlib.HTTPResult{}, stdlib.ExecResult{}, stdlib.TLSCertificate{}, stdlib.PingResult{}, stdlib.FileInfo{}, ipvs.Stats{}} {
		meta := object.View(L, "view", v).(*lua.LUserData).Metatable.(*lua.LTable)
		fields = append(append(fields, object.Keys(meta, "fields")...), object.Keys(meta, "methods")...)
	}
	for _, field := range fields {
		if !regexp.MustCompile("[`.:]" + field + "\\b").MatchString(reference) {
			t.Errorf("%s is not in docs/", field)
		}
		if !regexp.MustCompile(`(?m)^(---@field |function \w+:)` + field + `\b`).MatchString(stubs) {
			t.Errorf("%s is not in stubs/", field)
		}
	}
}

// modulePages are the pages of the reference that describe modules.
func modulePages(t *testing.T) string {
	t.Helper()
	text := docs.Page(t, kernelLevelPage)
	for _, name := range []string{"network", "system", "data", "text"} {
		text += docs.Page(t, "reference/modules-"+name+".md")
	}
	return text
}

// moduleStubs are the definitions of all modules.
func moduleStubs(t *testing.T) (text string) {
	t.Helper()
	for _, name := range []string{"network", "machine", "text", "ipvs"} {
		text += readFile(t, "stubs/"+name+".d.lua")
	}
	return text
}
