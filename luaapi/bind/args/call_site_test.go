package args

import (
	"context"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
)

// chunkName is the name of the Lua file that the tests run.
const chunkName = "policy.lua"

// prelude defines the values with which the tests call the Go function f.
const prelude = `
local function three() return 1, 2, 3 end
local function none() end
local object = { method = f }
`

// runCalling runs Lua code that must call the global function f exactly once, and calls inspect during that call.
func runCalling(t *testing.T, code string, inspect func(L *lua.LState)) {
	t.Helper()
	chunk, err := compile.Parse(chunkName, []byte(prelude+code))
	if err != nil {
		t.Fatal(err)
	}

	machine := vm.New(vm.Options{})
	defer machine.Close(context.Background())
	calls := 0
	f := machine.State().NewFunction(func(L *lua.LState) int {
		calls++
		inspect(L)
		return 0
	})
	machine.State().SetGlobal("f", f)

	if err := machine.RunMain(t.Context(), chunk.Proto()); err != nil {
		t.Fatal(err)
	}
	if calls != 1 {
		t.Fatalf("f was called %d times, want once", calls)
	}
}

func TestOnlyTheArgumentsInTheTextCountAsWritten(t *testing.T) {
	tests := []struct {
		name, code string
		want       int
	}{
		{"no arguments", `f()`, 0},
		{"plain arguments", `f(1, nil, 3)`, 3},
		{"a table without parentheses", `f { 1, 2 }`, 1},
		{"the object before a colon", `object:method(1)`, 2},
		{"a tail call", `return f(1, 2)`, 2},
		{"only a call", `f(three())`, 1},
		{"a call as the last argument", `f(1, three())`, 2},
		{"a call without results", `f(1, none())`, 2},
		{"a call with arguments of its own", `f(1, three(4, 5, three()))`, 2},
		{"a call in parentheses", `f(1, (three()))`, 2},
		{"a call before the last argument", `f(three(), 1)`, 2},
		{"a method that ends in a call", `object:method(three())`, 2},
		{"a tail call that ends in a call", `return f(1, three())`, 2},
		{"only dots", `local function g(...) f(...) end g(1, 2)`, 0},
		{"dots as the last argument", `local function g(...) f(1, ...) end g(2, 3)`, 1},
		{"dots before the last argument", `local function g(...) f(..., 1) end g(2, 3)`, 2},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got CallSite
			runCalling(t, test.code, func(L *lua.LState) { got = CallSiteOf(L) })

			if got.Written != test.want {
				t.Errorf("%s: got %d written arguments, want %d", test.code, got.Written, test.want)
			}
			if got.Source != chunkName {
				t.Errorf("%s: got the source %q, want %q", test.code, got.Source, chunkName)
			}
		})
	}
}

func TestAFunctionThatNoTextCallsHasTheZeroCall(t *testing.T) {
	tests := []struct{ name, code string }{
		{"a callback", `pcall(f, 1, 2)`},
		{"a metamethod", `local _ = setmetatable({}, { __index = f }).field`},
		{"an iterator", `for _ in f do end`},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got CallSite
			runCalling(t, test.code, func(L *lua.LState) { got = CallSiteOf(L) })

			if got != (CallSite{}) {
				t.Errorf("%s: got %+v, want the zero Call", test.code, got)
			}
		})
	}
}

func TestOnlyAFurtherResultOfACallIsExplained(t *testing.T) {
	tests := []struct {
		name, code string
		argument   int
		want       bool
	}{
		{name: "the second result", code: `f(1, three())`, argument: 3, want: true},
		{name: "the first result", code: `f(1, three())`, argument: 2, want: false},
		{name: "an argument before the call", code: `f(1, three())`, argument: 1, want: false},
		{name: "a missing argument", code: `f(1, 2)`, argument: 3, want: false},
		{name: "a value of the dots", code: `local function g(...) f(...) end g(1, 2)`, argument: 2, want: false},
		{name: "an argument of a callback", code: `pcall(f, three())`, argument: 2, want: false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got string
			runCalling(t, test.code, func(L *lua.LState) { got = ExplainSurplus(L, test.argument) })

			if isExplained := got != ""; isExplained != test.want {
				t.Errorf("%s: argument %d: got %q, want an explanation: %v", test.code, test.argument, got, test.want)
			}
		})
	}
}
