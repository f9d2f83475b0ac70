package misuse_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
)

// definitions has the editor definitions of the functions that [newPolicy] provides. The function undefined has none.
const definitions = `
---Returns the number of its arguments.
function none() end
function one(a) end
function any(a, ...) end
function module.two(a, b) end
function RealServer:drain(reason) end
`

// A policy is a VM with guarded functions, and the log of its warnings.
type policy struct {
	vm  *vm.VM
	log strings.Builder
}

// newPolicy returns a policy whose functions return the number of their arguments. Only read is different: it takes
// a table and further options, and returns the fields size and name.
func newPolicy(t *testing.T) *policy {
	p := &policy{vm: vm.New(vm.Options{})}
	t.Cleanup(func() { p.vm.Close(context.Background()) })
	L := p.vm.State()

	signatures := misuse.Signatures{}
	signatures.Read(definitions)
	logger := slog.New(slog.NewTextHandler(&p.log, nil))
	misuse.Watch(L, func() *slog.Logger { return logger })
	misuse.WatchSurplus(L, signatures, misuse.Ignore)

	count := L.NewFunction(countArguments)
	for _, name := range []string{"none", "one", "any", "undefined"} {
		L.SetGlobal(name, misuse.Guard(L, name, count))
	}
	module := L.NewTable()
	module.RawSetString("two", count)
	L.SetGlobal("module", misuse.Guard(L, "module", module))
	server := L.NewTable()
	server.RawSetString("drain", misuse.GuardMethod(L, "real server", "drain", count))
	L.SetGlobal("server", server)
	L.SetGlobal("limit", L.NewFunction(limitToOneArgument))
	L.SetGlobal("read", L.NewFunction(readSizeAndName))
	return p
}

func countArguments(L *lua.LState) int {
	L.Push(lua.LNumber(L.GetTop()))
	return 1
}

func limitToOneArgument(L *lua.LState) int {
	L.Push(misuse.LimitArguments(L, "limited", 1, L.CheckFunction(1)))
	return 1
}

func readSizeAndName(L *lua.LState) int {
	const optionsArgument = 2
	text := misuse.ReadWithOptions(L, "read", L.CheckTable(1), optionsArgument, func(f *args.Fields) string {
		return fmt.Sprintf("%d %s", f.Int("size", 0, 0, 9), f.String("name", "none"))
	})
	L.Push(lua.LString(text))
	return 1
}

// run runs Lua source as a chunk with the given name.
func (p *policy) run(t *testing.T, ctx context.Context, name, source string) error {
	t.Helper()
	chunk, err := compile.Parse(name, []byte(source))
	if err != nil {
		t.Fatal(err)
	}
	return p.vm.RunMain(ctx, chunk.Proto())
}

// warnings runs Lua source that must succeed, and returns the warnings that it prints.
func (p *policy) warnings(t *testing.T, name, source string) []string {
	t.Helper()
	var printed []string
	ctx := misuse.WithPrint(t.Context(), func(line string) { printed = append(printed, line) })
	if err := p.run(t, ctx, name, source); err != nil {
		t.Fatal(err)
	}
	return printed
}

// A warningCase is one line of Lua, and the end of the warning that it gets, or "" for none.
type warningCase struct{ name, source, want string }

func expectWarnings(t *testing.T, cases []warningCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			var want []string
			if c.want != "" {
				want = []string{"p.lua:1: ignoring an argument: " + c.want}
			}

			got := newPolicy(t).warnings(t, "p.lua", c.source)

			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("warnings (-want +got):\n%s", diff)
			}
		})
	}
}

func TestArgumentsBeyondTheDefinitionGetAWarning(t *testing.T) {
	expectWarnings(t, []warningCase{
		{"no parameter", `none(1)`, "none: takes no arguments"},
		{"one parameter", `one(1, 2)`, "one: takes only 1 argument"},
		{"a function of a module", `module.two(1, 2, 3)`, "module.two: takes only 2 arguments"},
		{"a method", `server:drain(1, 2)`, "drain: takes only 1 argument"},
		{"a function in Lua", `limit(function() end)(1, 2)`, "limited: takes only 1 argument"},
		{"as many as defined", `none() one(1) module.two(1, 2) server:drain(1)`, ""},
		{"any number of parameters", `any(1, 2, 3)`, ""},
		{"no definition", `undefined(1, 2, 3)`, ""},
	})
}

func TestOnlyWrittenArgumentsGetAWarning(t *testing.T) {
	expectWarnings(t, []warningCase{
		{"nil", `one(1, nil)`, ""},
		{"false", `one(1, false)`, "one: takes only 1 argument"},
		{"a value before nil", `one(1, 2, nil)`, "one: takes only 1 argument"},
		{"further results of a call", `one(string.gsub("a", "a", "b"))`, ""},
		{"the first result of a call", `one(1, tostring(2))`, "one: takes only 1 argument"},
		{"variable arguments", `local function pass(...) one(...) end pass(1, 2)`, ""},
		{"a callback of Lua code", `local function each(f) f("value", 1) end each(one)`, ""},
		{"a local name", `local two = module.two two(1, 2, 3)`, "module.two: takes only 2 arguments"},
		{"a tail call", `return one(1, 2)`, "one: takes only 1 argument"},
		{"a callback", `string.gsub("ab", "(a)(b)", one)`, ""},
	})
}

func TestAGuardedFunctionGetsAllArgumentsAndReturnsItsResults(t *testing.T) {
	err := newPolicy(t).run(t, t.Context(), "p.lua", `
		assert(one(1, 2, 3) == 3)
		local a, b = limit(function(x, y) return y, x end)(1, 2)
		assert(a == 2 and b == 1)`)

	if err != nil {
		t.Errorf("got the error %v, want none", err)
	}
}

func TestShippedLuaGetsNoWarning(t *testing.T) {
	got := newPolicy(t).warnings(t, host.LibraryPrefix+"library]", `one(1, 2)`)

	if len(got) > 0 {
		t.Errorf("got the warnings %q, want none", got)
	}
}

func TestEachLineIsLoggedOnceForEachFunction(t *testing.T) {
	p := newPolicy(t)

	err := p.run(t, t.Context(), "p.lua", `for _ = 1, 3 do
		one(1, 2) none(1)
		one(1, 2)
	end`)
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for line := range strings.Lines(p.log.String()) {
		_, attributes, _ := strings.Cut(line, `level=WARN msg="`+misuse.Ignored+`" `)
		got = append(got, strings.TrimSpace(attributes))
	}
	want := []string{
		`at=p.lua:2 err="one: takes only 1 argument"`,
		`at=p.lua:2 err="none: takes no arguments"`,
		`at=p.lua:3 err="one: takes only 1 argument"`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("log (-want +got):\n%s", diff)
	}
}

func TestTheNumberOfWarningsIsLimited(t *testing.T) {
	const limit = 1000

	got := newPolicy(t).warnings(t, "p.lua", strings.Repeat("none(1)\n", limit+1))

	if len(got) != limit {
		t.Errorf("got %d warnings, want %d", len(got), limit)
	}
}

func TestValidOptionsOfTheLastTableApply(t *testing.T) {
	expectWarnings(t, []warningCase{
		{"no options", `assert(read { size = 1 } == "1 none")`, ""},
		{"an option is added", `assert(read({ size = 1 }, { name = "a" }) == "1 a")`, ""},
		{"an option has priority", `assert(read({ size = 1 }, { size = 2 }) == "2 none")`, ""},
		{
			name:   "a callback gets an index",
			source: `local function each(f) return f({ size = 1 }, 1) end assert(each(read) == "1 none")`,
			want:   "read: want a table of options as the last argument, got a number",
		},
	})
}

func TestAMistakeInEitherTableIsAnError(t *testing.T) {
	for source, want := range map[string]string{
		`read({ colour = 1 }, { size = 1 })`: `read: unknown field "colour"`,
		`read({ size = 1 }, { colour = 1 })`: `read: unknown field "colour"`,
		`read({ size = 1 }, { size = 10 })`:  `read: field "size"`,
		`read({}, { "item", name = "a" })`:   "read: want only named fields in the last table",
		`read({ size = 1 }, "a")`:            "read: want a table of options as the last argument, got a string",
	} {
		err := newPolicy(t).run(t, t.Context(), "p.lua", source)

		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got the error %v, want one with %q", source, err, want)
		}
	}
}
