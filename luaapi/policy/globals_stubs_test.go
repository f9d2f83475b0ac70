package policy_test

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lib"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/joblib"
	"luavs/luaapi/modules/sourcelib"
	"luavs/luaapi/policy"
	"luavs/luaapi/stubs"
)

// The stubs are the files in stubs/, which describe the Lua API to editors. They are written by hand, so the tests in
// this file compare them with the names that the program really has.

// stubFiles returns the content of each stub by file name.
func stubFiles(t *testing.T) map[string][]byte {
	t.Helper()
	files, err := stubs.Files()
	if err != nil {
		t.Fatal(err)
	}
	if len(files) < 5 {
		t.Fatalf("got %d stubs, want at least 5", len(files))
	}
	return files
}

// stubText returns the stubs of the names that LuaVS gives every policy. It omits those of Lua itself, those that need
// require "keepalived", and those that exist only in "luavs test".
func stubText(t *testing.T) string {
	t.Helper()
	files := stubFiles(t)
	omitted := []string{"lua.d.lua", "keepalived.d.lua", "test.d.lua"}

	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !slices.Contains(omitted, name) {
			text.Write(files[name])
		}
	}
	return text.String()
}

// capturedNames returns what the first group of a regular expression captures in each of its matches.
func capturedNames(pattern, text string) []string {
	var names []string
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		names = append(names, match[1])
	}
	return names
}

// policyWithAllFunctions returns a policy whose VM has every function of LuaVS in its globals.
func policyWithAllFunctions() string {
	// A VM gets only the modules that its policy names, but a policy that uses require gets all of them.
	lines := []string{`on("start", require)`}

	// The policy functions and checks that are written in Lua are loaded when they are first used.
	for _, name := range lib.Names() {
		module := globalOf(name)
		if module == "policy" || module == "check" {
			lines = append(lines, "print("+name+")")
		}
	}
	return strings.Join(lines, "\n")
}

// registered returns the sorted names of the functions that LuaVS adds to Lua, such as "on" and "check.tcp".
func registered(t *testing.T) []string {
	plainGlobals := vm.New(vm.Options{}).State().G.Global
	policy := policytest.Load(t, "policy.lua", policyWithAllFunctions(), policy.Options{})

	var names []string
	policytest.Env(policy).VM.State().G.Global.ForEach(func(name, value lua.LValue) {
		if plainGlobals.RawGet(name) != lua.LNil {
			return
		}
		module, isModule := value.(*lua.LTable)
		if !isModule {
			names = append(names, name.String())
			return
		}
		module.ForEach(func(field, value lua.LValue) {
			if value.Type() == lua.LTFunction {
				names = append(names, name.String()+"."+field.String())
			}
		})
	})
	slices.Sort(names)
	return names
}

func TestEachStubIsValidLua(t *testing.T) {
	for name, text := range stubFiles(t) {
		_, err := compile.Parse(name, text)
		if err != nil {
			t.Error(err)
		}
	}
}

func TestTheStubsHaveExactlyTheGlobalFunctions(t *testing.T) {
	stubbed := capturedNames(`(?m)^function ([a-z0-9_.]+)\(`, stubText(t))
	slices.Sort(stubbed)

	if diff := cmp.Diff(registered(t), stubbed); diff != "" {
		t.Errorf("functions (-program +stubs):\n%s", diff)
	}
}

// LuaVS removes most functions of Lua's module os, so editors need a stub for the rest.
func TestTheStubsHaveExactlyTheFunctionsOfOS(t *testing.T) {
	module := vm.New(vm.Options{}).State().GetGlobal("os").(*lua.LTable)
	var functions []string
	module.ForEach(func(name, _ lua.LValue) { functions = append(functions, name.String()) })
	slices.Sort(functions)

	stubbed := capturedNames(`(?m)^function os\.(\w+)\(`, policytest.ReadFile(t, "../stubs/lua.d.lua"))

	if diff := cmp.Diff(functions, stubbed); diff != "" {
		t.Errorf("functions of os (-program +stubs):\n%s", diff)
	}
}

// stubbedMembers returns the sorted names of the fields and methods of a class in the stubs.
func stubbedMembers(t *testing.T, class string) []string {
	t.Helper()
	_, text, found := strings.Cut(stubText(t), "---@class luavs."+class+"\n")
	if !found {
		t.Fatalf("the stubs have no class luavs.%s", class)
	}
	// The definition ends at the next class, or at the ruled line that begins the next section.
	text, _, _ = strings.Cut(text, "---@class")
	text, _, _ = strings.Cut(text, "\n-- ---")

	fields := capturedNames(`(?m)^---@field ([a-z_]+)`, text)
	methods := capturedNames(`(?m)^function `+class+`:([a-z_]+)\(`, text)
	names := slices.Concat(fields, methods)
	slices.Sort(names)
	return names
}

// classNames returns the sorted names of the fields and methods of a Lua class.
func classNames(c policy.Class) []string {
	return slices.Sorted(slices.Values(c.Names()))
}

// viewNames returns the sorted names under which Lua sees the fields and methods of a Go struct; see object.View.
func viewNames(v any) []string {
	var names []string
	structType := reflect.TypeOf(v)
	for i := range structType.NumField() {
		field := structType.Field(i)
		if field.IsExported() {
			names = append(names, object.Snake(field.Name))
		}
	}
	for i := range structType.NumMethod() {
		method := structType.Method(i)
		if method.Name != "String" {
			names = append(names, object.Snake(method.Name))
		}
	}
	slices.Sort(names)
	return names
}

func TestTheStubsHaveExactlyTheFieldsAndMethodsOfEachObject(t *testing.T) {
	classes := policy.NewObjects()
	membersByClass := map[string][]string{
		"VirtualServer": classNames(classes.Services()),
		"RealServer":    classNames(classes.Servers()),
		"Event":         classNames(classes.Events()),
		"Job":           classNames(joblib.JobClass()),
		"Task":          classNames(joblib.TaskClass()),
		"Handler":       classNames(classes.Handlers()),
		"EventResult":   viewNames(policy.EventResult{}),
		"CheckState":    viewNames(policy.CheckState{}),
		"Difference":    viewNames(policy.Difference{}),
		"SourceState":   viewNames(sourcelib.State{}),
	}
	for class, members := range membersByClass {
		if diff := cmp.Diff(members, stubbedMembers(t, class)); diff != "" {
			t.Errorf("members of %s (-program +stubs):\n%s", class, diff)
		}
	}
}

// A check can have a separate fall count for each cause of failure, as in fall = { timeout = 3 }.
func TestTheStubOfFallHasExactlyTheCausesOfFailure(t *testing.T) {
	var causes []string
	for _, cause := range check.FailCauses() {
		causes = append(causes, string(cause))
	}
	slices.Sort(causes)

	if diff := cmp.Diff(causes, stubbedMembers(t, "FallByCause")); diff != "" {
		t.Errorf("causes (-program +stubs):\n%s", diff)
	}
}
