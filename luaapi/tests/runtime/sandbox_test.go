package runtime_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// Each policy runs in its own Lua VM. The tests in this file show that it can reach neither another policy nor the
// parts of Lua's standard library that would bypass its permissions.

// policyUsingEverything names every kind of module, because a VM gets only the modules that its policy names.
const policyUsingEverything = `
local all = _G
local used = { require, policy.standard, check.redis, log.info, json.null, url.parse, http.get }
virtual_server "10.0.0.1:80" {
  policy = policy.standard {},
  check = { check.tcp {}, check.redis {} },
  real_server "192.168.0.1:80",
}
on("start", function() end)
`

// A valueWalker collects the mutable Lua values (tables, userdata and functions) that are reachable from others.
type valueWalker struct {
	state *lua.LState

	// paths says for each value how it was first reached, such as "_G.string.rep".
	paths map[lua.LValue]string
}

func (w valueWalker) walk(value lua.LValue, path string) {
	isMutable := slices.Contains([]lua.LValueType{lua.LTTable, lua.LTUserData, lua.LTFunction}, value.Type())
	_, isKnown := w.paths[value]
	if !isMutable || isKnown {
		return
	}
	w.paths[value] = path

	w.walk(w.state.GetMetatable(value), path+"'s metatable")
	switch value := value.(type) {
	case *lua.LTable:
		value.ForEach(func(key, item lua.LValue) {
			w.walk(key, path+"'s key")
			w.walk(item, path+"."+key.String())
		})
	case *lua.LUserData:
		if value.Env != nil {
			w.walk(value.Env, path+"'s environment")
		}
	case *lua.LFunction:
		if value.Env != nil {
			w.walk(value.Env, path+"'s environment")
		}
		for i, upvalue := range value.Upvalues {
			if upvalue != nil && upvalue.Value() != nil {
				w.walk(upvalue.Value(), fmt.Sprintf("%s's upvalue %d", path, i))
			}
		}
	}
}

// reachableValues loads policyUsingEverything, and returns the mutable values of its VM with their paths. It includes
// the VM's registry, which is more than the policy's code can reach.
func reachableValues(t *testing.T, policyName string) map[lua.LValue]string {
	policy := policytest.Load(t, policyName, policyUsingEverything, policy.Options{})
	L := policytest.Env(policy).VM.State()

	walker := valueWalker{state: L, paths: map[lua.LValue]string{}}
	walker.walk(L.G.Global, "_G")
	walker.walk(L.G.Registry, "the registry")
	walker.walk(L.GetMetatable(lua.LString("")), "the metatable of strings")
	return walker.paths
}

func TestTwoPoliciesShareNoMutableValue(t *testing.T) {
	first := reachableValues(t, "a.lua")
	second := reachableValues(t, "b.lua")
	if len(first) < 200 {
		t.Fatalf("the walk found %d values, want at least 200", len(first))
	}

	for value, path := range first {
		otherPath, isShared := second[value]
		if isShared {
			t.Errorf("%s of one policy is %s of another: %v", path, otherPath, value)
		}
	}
}

// defacingPolicy overwrites every metatable and library function that it can reach.
const defacingPolicy = `
local function defaced() return "defaced" end
local function deface(t, seen)
  if type(t) ~= "table" or seen[t] then return end
  seen[t] = true
  for key, value in pairs(t) do
    deface(value, seen)
    if type(value) == "function" then pcall(rawset, t, key, defaced) end
  end
end
for _, value in ipairs { "", 1, true, print, json.null, json.array {}, coroutine.create(print) } do
  local meta = getmetatable(value)
  if type(meta) == "table" then meta.__index = defaced end
  pcall(setmetatable, value, { __index = defaced })
end
virtual_server "10.0.0.9:80" { real_server "192.168.0.9:80" }
deface({ string, table, math, os, json, log, http, check, policy, base64 }, {})
rawset(_G, "print", nil)
`

func TestAPolicyThatOverwritesItsLibrariesAffectsNoOther(t *testing.T) {
	// The policy may break itself in the process, but any error must then be its own.
	options := policy.Options{Log: policytest.DiscardLog, Allow: luatest.Everything}
	source, err := policy.Load(t.Context(), "defacing.lua", []byte(defacingPolicy), options)
	if err == nil {
		defer source.Close(t.Context())
	} else {
		policytest.ExpectContains(t, "the error of the defacing policy", err.Error(), "defacing.lua")
	}

	got := luatest.New(t).Must(t, `
print(("x"):rep(2), table.concat({ 1, 2 }, ","), math.floor(1.5), type(os.time()), tostring(nil))
print(json.encode({ 1 }), tostring(json.null), base64.encode("a"))`)

	const want = "xx\t1,2\t1\tnumber\tnil\n" + "[1]\tnull\tYQ=="
	if got != want {
		t.Errorf("another script printed %q, want %q", got, want)
	}
	policytest.Load(t, "good.lua", policyUsingEverything, policy.Options{})
}

func TestNoUnsafeFunctionOfLuaIsReachable(t *testing.T) {
	unsafeNames := []string{
		"dofile", "loadfile", "loadstring", "loadlib", "dump", "execute", "popen", "tmpname", "setlocale",
		"getfenv", "setfenv", "getregistry", "getupvalue", "setupvalue", "sethook", "newproxy",
	}

	for value, path := range reachableValues(t, "a.lua") {
		name := path[strings.LastIndex(path, ".")+1:]
		if value.Type() == lua.LTFunction && slices.Contains(unsafeNames, name) {
			t.Errorf("%s is reachable, want it removed", path)
		}
	}
}
