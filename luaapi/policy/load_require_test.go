package policy_test

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// chdirToArchive extracts a txtar archive into a temporary directory, and makes that the working directory. A policy
// with a relative path can then require the files.
func chdirToArchive(t *testing.T, archive string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for _, file := range txtar.Parse([]byte(archive)).Files {
		policytest.WriteFile(t, file.Name, string(file.Data))
	}
}

func TestRequireRunsAFileOnceAndReturnsItsValue(t *testing.T) {
	chdirToArchive(t, `
-- farm.lua --
print("farm is run")
local name = ...
local sizes = require "lib.sizes"
return { name = name, size = sizes.small }
-- lib/sizes.lua --
return { small = 2 }
-- nothing.lua --
local x = 1
-- remedy/saved.lua --
return "the user's file"
-- conf.d/web.lua --
return "web"
`)
	tests := []struct{ expression, wantOutput string }{
		{`require("farm").name`, "farm is run, farm"},
		{`require("farm").size`, "farm is run, 2"},
		{`require("farm") == require("farm")`, "farm is run, true"},
		{`require("nothing")`, "true"},
		{`require("conf.d/web")`, "web"},
		{`require("lib/sizes") == require("lib.sizes")`, "true"},
		{`require("json") == json`, "true"},
		{`require("policy.standard") == policy.standard`, "true"},

		// The built-in library got a module of this name in a later release, so the user's file takes precedence.
		{`require("remedy.saved")`, "the user's file"},
	}
	for _, tt := range tests {
		t.Run(tt.expression, func(t *testing.T) {
			got, err := policytest.ScriptOutput(t, "print("+tt.expression+")")

			if err != nil {
				t.Fatal(err)
			}
			if got != tt.wantOutput {
				t.Errorf("printed %q, want %q", got, tt.wantOutput)
			}
		})
	}
}

func TestAnErrorInvolvingARequiredFileIsReportedOnceWithItsFileAndLine(t *testing.T) {
	chdirToArchive(t, `
-- lib/unclosed.lua --
local x = {
-- raises.lua --

error("no farm")
-- misspelt_field.lua --
virtual_server "10.0.0.1:80" {
  sheduler = "rr",
}
-- misspelt_name.lua --
local function never_called()
  return prnt
end
-- repeated_field.lua --
local t = { a = 1,
  a = 2 }
-- a.lua --
require "b"
-- b.lua --
require "a"
-- self.lua --
require "self"
-- web.lua --
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
`)
	tests := []struct{ name, policy, wantPrefix string }{
		{
			name:   "a missing file",
			policy: `require "farm"`,
			wantPrefix: `policy.lua:1: require "farm": no such file: farm.lua ` +
				`(nor is it part of LuaVS; luavs lib lists what is)`,
		},
		{
			name:       "a path outside the directory",
			policy:     `require "../farm"`,
			wantPrefix: `policy.lua:1: require: want the name of a module`,
		},
		{
			name:       "a file name instead of a module name",
			policy:     `require "farm.lua"`,
			wantPrefix: `policy.lua:1: require: want the name of a module`,
		},
		{
			name:       "a syntax error",
			policy:     `require "lib.unclosed"`,
			wantPrefix: `lib/unclosed.lua:1: `,
		},
		{
			name:       "a run-time error",
			policy:     `require "raises"`,
			wantPrefix: `raises.lua:2: no farm`,
		},
		{
			name:       "an unknown field",
			policy:     `require "misspelt_field"`,
			wantPrefix: `misspelt_field.lua:2: unknown field "sheduler" (did you mean "scheduler"?)`,
		},
		{
			name:       "an undefined name in a function that is never called",
			policy:     `on("start", print) require "misspelt_name"`,
			wantPrefix: `misspelt_name.lua:2: undefined name "prnt" (did you mean "print"?)`,
		},
		{
			name:       "a repeated field",
			policy:     `on("start", print) require "repeated_field"`,
			wantPrefix: `repeated_field.lua:2: field "a" is already set in line 1`,
		},
		{
			name:       "a cycle",
			policy:     `require "a"`,
			wantPrefix: `b.lua:1: require "a": requires itself: a -> b -> a`,
		},
		{
			name:       "a file that requires itself",
			policy:     `require "self"`,
			wantPrefix: `self.lua:1: require "self": requires itself: self -> self`,
		},
		{
			name: "a virtual server that another file has declared",
			policy: `require "web"
				virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`,
			wantPrefix: `policy.lua:2: virtual_server tcp 10.0.0.1:80 is already declared in line 1 of web.lua`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			mistakes := loadMistakes(t, "policy.lua", tt.policy, policy.Options{})

			if len(mistakes.List) != 1 {
				t.Fatalf("got %d errors, want 1:\n%v", len(mistakes.List), mistakes)
			}
			got := mistakes.List[0].String()
			if !strings.HasPrefix(got, tt.wantPrefix) {
				t.Errorf("got %q, want it to begin with %q", got, tt.wantPrefix)
			}
		})
	}
}

func TestEachPolicyHasItsOwnCopyOfARequiredFile(t *testing.T) {
	chdirToArchive(t, `
-- state.lua --
return { loads = 0 }
`)
	const source = `
local state = require "state"
state.loads = state.loads + 1
assert(state.loads == 1, "the table is shared with an earlier policy")
on("start", print)`

	policytest.Load(t, "policy.lua", source, policy.Options{})
	policytest.Load(t, "policy.lua", source, policy.Options{})
}

func TestAnActivePolicyCanRequireOnlyWhatItRequiredWhileLoading(t *testing.T) {
	policytest.WithActivePolicy(t, `local parts = require "policy.parts"`, func(l *policytest.Live) {
		l.ExpectLua("a loaded module is available", `return require("policy.parts") ~= nil`, "true")
		l.ExpectIn("a new module", l.Lua(`return require("farm")`), "files are read while the policy loads")
	})
}

// Public Lua libraries use these idioms to support several versions of Lua. A required file may use them, although a
// policy itself has neither io nor setfenv.
func TestARequiredFileMayUseTheIdiomsOfPortableLibraries(t *testing.T) {
	chdirToArchive(t, `
-- kit/init.lua --
local G, stdout, open = _G or _ENV, io.stdout, io.open
local M = { separator = package.config:sub(1, 1), verbose = rawget(G, "VERBOSE") and VERBOSE }
package.loaded[...] = M
function M.render(code, values)
  local f = setfenv(assert(loadstring("return " .. code)), values)
  assert(getfenv(f) == values and getfenv() == G)
  return f()
end
function M.greet(values) setfenv(1, values) greeting = "hello " .. who end
function M.say(text) stdout:write(text, "!\n") end
function M.trace() return (require("debug").traceback("here")) end
function M.read() return io.open("/etc/passwd") end
-- broken.lua --
error "not today"
`)
	const source = `local function error_of(...) return select(2, pcall(...)) end

-- Level 3 of an error is the caller of pcall, which is in line 1.
assert(error_of(function() error("x", 3) end) == "policy.lua:1: x")

local kit = require "kit"
local values = { who = "you" }
kit.greet(values)
kit.say(kit.separator .. kit.render("greeting .. 1", values))
assert(kit.trace():find("^here\nstack traceback:\n\tkit/init.lua:11:"))
assert(table.maxn { 1, [2^30] = 1 } == 2^30)

-- The library's io cannot open files, and the policy has none.
assert(error_of(kit.read):find("file.read reads a file"))
assert(io == nil)

-- An optional dependency that is broken fails in the same way each time.
assert(error_of(require, "broken"):find("not today"))
assert(error_of(require, "broken"):find("not today"))
on("start", print)`
	var printed []string

	policytest.Load(t, "policy.lua", source, policy.Options{Print: func(line string) { printed = append(printed, line) }})

	const want = "/hello you1!"
	if got := strings.Join(printed, "\n"); got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
}

func TestAMisspeltNameIsFoundInAFileThatKeepsTheGlobalsInALocal(t *testing.T) {
	chdirToArchive(t, `
-- typo.lua --
local G = _G
return function() return tostrnig(G) end
`)

	const src = `on("start", require "typo")`
	policytest.ExpectLoadError(t, src, policy.Options{}, `typo.lua:2: undefined name "tostrnig"`)
}

func TestARepeatedCallIsReferredToTheFileAndLineOfTheFirst(t *testing.T) {
	chdirToArchive(t, `
-- common.lua --
probes { at_once = 10 }
`)
	const source = `require "common"
probes { at_once = 20 }`

	policytest.ExpectLoadError(t, source, policy.Options{}, "probes was already called in line 1 of common.lua")
}
