package policy_test

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
)

// luaFragments are building blocks of random programs.
var luaFragments = []string{
	// These open and close blocks.
	"while true do", "for i = 1, 1e9 do", "repeat", "until false", "if x then", "else", "end", "end)", "})", "}", "{",
	"(", ")", ",", "local x =", "return", "function f(...)", "pcall(function()", "coroutine.wrap(function()",

	// These raise unusual errors, or can use a lot of time or memory.
	"setmetatable({}, {__index = function(t, k) return t[k] end})", "error({})", "error(nil)", "('x'):rep(1e9)",
	"('a'):rep(1000):find('.-.-.-b')", "string.format('%99.99f', 1e308)", "t[#t + 1] = t", "f(f, f)",

	// These use the functions of LuaVS.
	"virtual_server", `"10.0.0.1:80"`, "real_server", "policy = function(vs) return vs end", "every('1s', f)",
	"cron('* * * * *', f)", "on('down', f)", "check.lua { f }", "check.http {}", "spawn(f)", "sleep(1)",
	"require 'policy.standard'", "data.load 'x.json'", "check.define('x', {}, f)",

	// These are rare syntax and special values.
	"_G[k] = v", "goto a", "::a::", "math.huge", "-nan", "0/0", "nil", "[[", "]]", "--[[", "#", "..", "...",
}

// randomProgram returns a program that depends only on its arguments. About a third of its parts are lines of real
// policies, and the others are luaFragments.
func randomProgram(policyLines []string, seed uint64) string {
	const maxParts = 30
	random := rand.New(rand.NewPCG(seed, 5))
	pick := func(choices []string) string { return choices[random.IntN(len(choices))] }
	separators := []string{" ", "\n"}

	var program strings.Builder
	parts := 1 + random.IntN(maxParts)
	for range parts {
		if random.IntN(3) == 0 {
			program.WriteString(pick(policyLines))
		} else {
			program.WriteString(pick(luaFragments))
		}
		program.WriteString(pick(separators))
	}
	return program.String()
}

// readSamplePolicies returns the source of each policy in testdata, whether valid or not.
func readSamplePolicies(f *testing.F) []string {
	const atLeast = 50
	paths, err := filepath.Glob("testdata/*/*.lua")
	if err != nil {
		f.Fatal(err)
	}
	if len(paths) < atLeast {
		f.Fatalf("got %d policies in testdata, want at least %d", len(paths), atLeast)
	}
	paths = append(paths, "../tests/runtime/testdata/identities/policy.lua")

	var policies []string
	for _, path := range paths {
		src, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		policies = append(policies, string(src))
	}
	return policies
}

// FuzzLoad verifies that loading any source neither panics nor hangs, and that each error is a Mistake with a message
// for the user. Unless the seed is 0, the random program with that seed is appended to the source.
func FuzzLoad(f *testing.F) {
	const (
		noRandomProgram = uint64(0)
		randomPrograms  = uint64(300)

		// The budget limits how long Lua code may run. The time limit is far higher, to allow for a busy machine.
		budget    = 20 * time.Millisecond
		timeLimit = 10 * time.Second
	)
	var policyLines []string
	for _, src := range readSamplePolicies(f) {
		f.Add(src, noRandomProgram)
		policyLines = append(policyLines, strings.Split(src, "\n")...)
	}
	for i := range randomPrograms {
		f.Add("", i+1)
	}

	f.Fuzz(func(t *testing.T, src string, seed uint64) {
		if seed != noRandomProgram {
			src += randomProgram(policyLines, seed)
		}
		defer func() {
			if t.Failed() {
				t.Logf("the source is:\n%s", src)
			}
		}()
		options := policy.Options{
			Log:    policytest.DiscardLog,
			Kernel: ipvs.NewMemory(),
			VM:     vm.Options{LoadBudget: budget, Limits: vm.Limits{Budget: budget}},
		}

		start := time.Now()
		policy, err := policy.Load(t.Context(), "nowhere/policy.lua", []byte(src), options)
		took := time.Since(start)

		if took > timeLimit {
			t.Errorf("Load took %v, want at most %v", took, timeLimit)
		}
		if err != nil {
			expectMessagesForTheUser(t, requireMistakes(t, err))
			return
		}
		if err := policy.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
}

// expectMessagesForTheUser expects at least one mistake, and none that is empty or comes from a recovered panic.
func expectMessagesForTheUser(t *testing.T, mistakes *policy.LoadErrors) {
	t.Helper()
	if len(mistakes.List) == 0 {
		t.Error("got an empty list of mistakes, want at least one")
	}
	for _, mistake := range mistakes.List {
		if mistake.Text == "" {
			t.Errorf("got %#v, want a mistake with a message", mistake)
		}
		isPanic := strings.Contains(mistake.Text, "internal error") || strings.Contains(mistake.Text, "goroutine ")
		if isPanic {
			t.Errorf("got %#v, want no panic", mistake)
		}
	}
}
