package console

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/luatest"
)

// newConsole returns the console of a policy that has run a script. The name "on" is reserved in it.
func newConsole(t *testing.T, script string) (*Console, *luatest.Policy) {
	t.Helper()
	policy := luatest.NewPolicy(t)
	policy.Must(t, script)
	policy.Activate()
	prepare := func(L *lua.LState) Names {
		return Names{Services: L.NewTable(), Reserved: map[string]lua.LValue{"on": lua.LTrue}}
	}
	return New(policy.Env, prepare), policy
}

// evalToJSON returns the results of the code as the HTTP API sends them.
func evalToJSON(t *testing.T, console *Console, code string) string {
	t.Helper()
	values, err := console.Eval(t.Context(), code, "root", func(string) {})
	if err != nil {
		t.Fatalf("%s: %v", code, err)
	}
	text, err := json.Marshal(values)
	if err != nil {
		t.Fatalf("%s: %v", code, err)
	}
	return string(text)
}

func TestResultsBecomeJSON(t *testing.T) {
	console, _ := newConsole(t, "")
	tests := []struct{ code, want string }{
		{"1 + 1, 'a'", `[2,"a"]`},
		{"local x = 3 return x", `[3]`},
		{"{ 1, 2 }", `[[1,2]]`},
		{"{ 1, a = 2 }", `[{"1":1,"a":2}]`},
		{"local t = {} t.self = t return t", `[{"self":"..."}]`},
	}
	for _, test := range tests {
		if got := evalToJSON(t, console, test.code); got != test.want {
			t.Errorf("%s: got %s, want %s", test.code, got, test.want)
		}
	}
}

func TestANewVariableStaysInTheConsole(t *testing.T) {
	console, policy := newConsole(t, "")

	evalToJSON(t, console, "x = 1")

	if got := evalToJSON(t, console, "x"); got != "[1]" {
		t.Errorf("got %s in the console, want [1]", got)
	}
	if got := policy.VM.State().G.Global.RawGetString("x"); got != lua.LNil {
		t.Errorf("got %v in the policy, want nil", got)
	}
}

func TestAReservedNameCannotBeAssigned(t *testing.T) {
	console, _ := newConsole(t, "")

	_, err := console.Eval(t.Context(), "on = 1", "root", func(string) {})

	want := `"on" is a built-in name`
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestCompletionOffersSortedIdentifiers(t *testing.T) {
	console, _ := newConsole(t, `pool = { west = 1, web = 1, db = 1, ["we b"] = 1 }`)

	got, err := console.Complete(t.Context(), "pool.we")
	if err != nil {
		t.Fatal(err)
	}

	if want := []string{"web", "west"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestASlowReaderIsToldHowManyLinesItLost(t *testing.T) {
	out := newOutput()
	out.add("first")
	out.size = maxBacklog

	out.add("second")
	out.add("third")

	want := []string{"first", "(2 lines were printed too fast, and are left out)"}
	if got := out.take(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
