package policytest

import (
	"context"
	"log/slog"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/ipvs"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/modules/console"
	"luavs/luaapi/policy"
)

// DiscardLog discards all log messages.
var DiscardLog = slog.New(slog.DiscardHandler)

// Load loads a valid policy with the permissions of luatest.Everything, and closes it when the test ends.
func Load(t *testing.T, path, src string, o policy.Options) *policy.Policy {
	t.Helper()
	if o.Log == nil {
		o.Log = DiscardLog
	}
	o.Allow = luatest.Everything

	policy, err := policy.Load(t.Context(), path, []byte(src), o)
	if err != nil {
		t.Fatalf("loading the policy:\n%v", err)
	}
	t.Cleanup(func() {
		err := policy.Close(context.Background())
		if err != nil {
			t.Errorf("closing the policy: %v", err)
		}
	})
	return policy
}

// LoadError loads src as policy.lua, and returns the text of the error. It returns "" for a valid policy.
func LoadError(t *testing.T, src string, o policy.Options) string {
	t.Helper()
	o.Log = DiscardLog
	policy, err := policy.Load(t.Context(), "policy.lua", []byte(src), o)
	if err != nil {
		return err.Error()
	}
	policy.Close(t.Context())
	return ""
}

// ExpectLoadError expects that src is rejected with an error that contains each of the wanted texts.
func ExpectLoadError(t *testing.T, src string, o policy.Options, wanted ...string) {
	t.Helper()
	got := LoadError(t, src, o)
	for _, want := range wanted {
		ExpectContains(t, "the error of "+src, got, want)
	}
}

// ExpectHint expects a hint that contains want, or no hints at all if want is empty.
func ExpectHint(t *testing.T, policy *policy.Policy, want string) {
	t.Helper()
	got := strings.Join(policy.Hints(), "\n")
	if want == "" && got != "" {
		t.Errorf("got the hints %q, want none", got)
	}
	ExpectContains(t, "the hints", got, want)
}

// ScriptOutput runs code as a one-off script, and returns the lines that it printed, separated by ", ".
func ScriptOutput(t *testing.T, code string) (string, error) {
	var lines []string
	options := policy.Options{
		Log:    DiscardLog,
		Kernel: ipvs.NewMemory(),
		Print:  func(line string) { lines = append(lines, line) },
	}
	err := policy.Exec(t.Context(), "script.lua", []byte(code), options)
	return strings.Join(lines, ", "), err
}

// Env returns what the functions of a policy run in, including its VM. The public API of a policy hides that.
func Env(policy *policy.Policy) *callback.Env {
	return policy.Config().Console.(*console.Console).Env()
}
