package notify

import (
	"strings"
	"testing"

	"luavs/luaapi/bind/host"
)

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
			r := newRig(t)

			r.declare(tt.declaration)

			wantContains(t, strings.Join(r.configErrors, "\n"), tt.want)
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
			r := newRig(t)
			endCall := host.BeginLibraryCall(r.bench.VM.State(), tt.constructor)
			defer endCall()

			r.mustDeclare(tt.declaration)

			if got := r.notifier.String(); got != tt.wantName {
				t.Errorf("got the name %q, want %q", got, tt.wantName)
			}
			if got := r.notifier.ID(); got != tt.wantID {
				t.Errorf("got the ID %q, want %q", got, tt.wantID)
			}
		})
	}
}
