package checklib

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
	"luavs/luaapi/lua/compile"
)

// usableGlobals are the globals of the interpreter that need no task of a policy.
var usableGlobals = strings.Fields("bytes check ipairs math pairs string table tcp tonumber tostring try type")

// connectionMethods are the methods that a probe may call, besides those of strings. It may call starttls only if the
// setting tls says so, and then runs in its policy.
var connectionMethods = []string{"send", "receive", "starttls"}

// lacks returns what a file uses, in any branch, and the interpreter does not have.
func lacks(t *testing.T, text string) []string {
	t.Helper()
	file, err := compile.Parse("probe.lua", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	L := newInterpreter().state

	var missing []string
	for _, use := range file.Globals() {
		value := L.GetGlobal(use.Name)
		if use.Field != "" && value.Type() == lua.LTTable {
			value = L.GetField(value, use.Field)
		}
		if use.Write || value == lua.LNil || !slices.Contains(usableGlobals, use.Name) {
			missing = append(missing, strings.TrimSuffix(use.Name+"."+use.Field, "."))
		}
	}
	for _, method := range calledMethods(file.Proto()) {
		isOfStrings := L.GetField(L.GetGlobal("string"), method) != lua.LNil
		if !isOfStrings && !slices.Contains(connectionMethods, method) {
			missing = append(missing, ":"+method)
		}
	}
	return missing
}

// calledMethods returns the names of the methods that a function and those inside it call.
func calledMethods(f *lua.FunctionProto) []string {
	var names []string
	for _, instruction := range f.Code {
		if bytecode.Operation(instruction) == lua.OP_SELF {
			names = append(names, f.Constants[bytecode.C(instruction)-bytecode.FirstConstant].String())
		}
	}
	for _, inner := range f.FunctionPrototypes {
		names = append(names, calledMethods(inner)...)
	}
	return names
}

func TestProbesUseOnlyWhatThePollerHas(t *testing.T) {
	for _, kind := range PolledKinds {
		text, err := os.ReadFile(fmt.Sprintf("../../lib/check/%s.lua", kind))
		if err != nil {
			t.Fatal(err)
		}

		if missing := lacks(t, string(text)); len(missing) > 0 {
			t.Errorf("check.%s uses %q, which the poller lacks; see CONTRIBUTING.md", kind, missing)
		}
		if !strings.Contains(string(text), "function probe(_, o)") {
			t.Errorf("check.%s has no function probe(_, o); the poller passes no server", kind)
		}
	}
}

func TestWhatThePollerLacksIsFound(t *testing.T) {
	for code, want := range map[string]string{
		`pcall(conn.send)`:     "pcall",
		`sleep(1)`:             "sleep",
		`udp.connect("a:1")`:   "udp.connect",
		`check.tcp {}`:         "check.tcp",
		`conn:expect("ready")`: ":expect",
		`conn:close()`:         ":close",
		`try = nil`:            "try",
	} {
		got := lacks(t, "local function probe(conn) "+code+" end")

		if !slices.Equal(got, []string{want}) {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}
