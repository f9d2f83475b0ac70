package alertlib

import (
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// declare evaluates a Lua expression in a policy without virtual servers. It returns the last notifier that the
// expression declares, and the configuration errors of all.
func declare(t *testing.T, b *luatest.Bench, expression string) (last *Notifier, configErrors []string) {
	t.Helper()
	register := func(_ *lua.LState, n *Notifier, f *args.Fields) {
		last = n
		for _, mistake := range f.Done() {
			configErrors = append(configErrors, mistake.Text)
		}
		if err := n.Watch(nil); err != nil {
			configErrors = append(configErrors, err.Error())
		}
	}
	L := b.VM.State()
	L.SetGlobal("notify", NotifyModule(b.Host, L, register))
	b.Must(t, "note = "+expression)
	return last, configErrors
}

// mustDeclare is like declare, but ends the test if there is a configuration error.
func mustDeclare(t *testing.T, b *luatest.Bench, expression string) *Notifier {
	t.Helper()
	n, configErrors := declare(t, b, expression)
	if len(configErrors) > 0 {
		t.Fatalf("got the configuration errors %q, want none", configErrors)
	}
	return n
}

func TestConfigurationErrorsSayWhatIsWanted(t *testing.T) {
	tests := []struct{ declaration, want string }{
		{`notify.call {}`, "want one function"},
		{`notify.call { "text" }`, "want one function"},
		{`notify.call { print, ignore = "job-faild" }`, `has the name "job-faild" (did you mean "job-failed"?)`},
		{`notify.call { print, min_severity = "high" }`, `want "warning" or "critical"`},
		{`notify.call { print, services = "wiki" }`, `declares no virtual server "wiki"`},
		{`notify.webhook { url = "ftp://example.org" }`, "https://chat.example.org/hook"},
		{`notify.mail {}`, "is missing"},
		{`notify.mail { to = "ops" }`, "want one address"},
		{`notify.mail { to = "a@example.org", server = "mx" }`, "want a host and a port"},
		{`notify.mail { to = "a@example.org", helo = "lb 1" }`, "want a name such as"},
	}
	for _, tt := range tests {
		t.Run(tt.declaration, func(t *testing.T) {
			_, configErrors := declare(t, luatest.New(t), tt.declaration)

			if got := strings.Join(configErrors, "\n"); !strings.Contains(got, tt.want) {
				t.Errorf("got %q, want %q in it", got, tt.want)
			}
		})
	}
}

// Saved state is found by the ID, so the IDs in this test must be the same in every release.
func TestANotifierHasAUniqueNameAndID(t *testing.T) {
	tests := []struct {
		rule        string
		declaration string

		// constructor is the function of the Lua library that makes the declaration, if any.
		constructor string

		wantName, wantID string
	}{
		{
			rule:        "a notifier is named after its function and its line",
			declaration: `notify.call { print }`,
			wantName:    "notify.call at test.lua:1",
			wantID:      "test.lua notify.call 0d4cbb29 1",
		},
		{
			rule:        "equal notifiers are numbered",
			declaration: `{ notify.call { print }, notify.call { print } }`,
			wantName:    "notify.call #2 at test.lua:1",
			wantID:      "test.lua notify.call 0d4cbb29 2",
		},
		{
			rule:        "a notifier of the library has the name that the policy has called",
			declaration: `notify.call { print }`,
			constructor: "notify.pager",
			wantName:    "notify.pager at test.lua:1",
			wantID:      "test.lua notify.pager 0d4cbb29 1",
		},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			b := luatest.New(t)
			endCall := host.BeginLibraryCall(b.VM.State(), tt.constructor)
			defer endCall()

			n := mustDeclare(t, b, tt.declaration)

			if got := n.String(); got != tt.wantName {
				t.Errorf("got the name %q, want %q", got, tt.wantName)
			}
			if got := n.ID(); got != tt.wantID {
				t.Errorf("got the ID %q, want %q", got, tt.wantID)
			}
		})
	}
}
