package alertlib

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
)

// startReceiver returns the URL of an HTTP server whose response depends on the path.
func startReceiver(t *testing.T) string {
	mux := http.NewServeMux()
	mux.HandleFunc("/ok", func(http.ResponseWriter, *http.Request) {})
	mux.Handle("/302", http.RedirectHandler("/ok", http.StatusFound))
	mux.Handle("/307", http.RedirectHandler("/ok", http.StatusTemporaryRedirect))
	mux.HandleFunc("/502", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "bad gateway", http.StatusBadGateway)
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

func TestWhenTheFunctionOfNotifyCallHasFailed(t *testing.T) {
	tests := []struct{ code, wantError string }{
		{``, ""},
		{`return nil`, ""},
		{`return true`, ""},
		{`return false`, "the function returned false"},
		{`return nil, "no key"`, "no key"},
		{`error "boom"`, "boom"},

		{`return exec.run { "true" }`, ""},
		{`return exec.shell "exit 3"`, "the program exited with code 3"},
		{`return exec.shell "kill $$"`, "the program was killed by SIGTERM"},

		{`return http.post(url .. "/ok", { json = m })`, ""},
		{`return http.get(url .. "/502")`, "status 502: bad gateway"},
		{`return http.post(url .. "/307", { json = m, follow = true })`, ""},
		{`return http.post(url .. "/302", { json = m, follow = true })`, "turned the request into a GET"},

		// The true that pcall puts before the results does not hide a failure.
		{`return pcall(function() return nil, "no route" end)`, "no route"},
		{`return pcall(exec.run, { "false" })`, "the program exited with code 1"},
		{`return pcall(http.get, url .. "/502")`, "status 502: bad gateway"},
	}
	for _, tt := range tests {
		t.Run(tt.code, func(t *testing.T) {
			b := luatest.New(t)
			b.Set("url", startReceiver(t))
			n := mustDeclare(t, b, "notify.call { function(m) "+tt.code+" end }")

			err := n.Test(t.Context())

			switch {
			case err == nil && tt.wantError != "":
				t.Errorf("got no error, want one with %q", tt.wantError)
			case err != nil && tt.wantError == "":
				t.Errorf("got the error %q, want none", err)
			case err != nil && !strings.Contains(err.Error(), tt.wantError):
				t.Errorf("got the error %q, want %q in it", err, tt.wantError)
			}
		})
	}
}

func TestOnlyTheLogGetsTheOutputOfANotifiersProgram(t *testing.T) {
	for _, code := range []string{`return exec.shell "echo hunter2; exit 3"`, `exec.shell "echo hunter2 >&2; exit 3"`} {
		b := luatest.New(t)
		n := mustDeclare(t, b, "notify.call { function() "+code+" end }")

		err := n.Test(t.Context())

		if err == nil || strings.Contains(err.Error(), "hunter2") || !strings.Contains(b.Logged.String(), "hunter2") {
			t.Errorf("%s: got the error %v and the log %q, want the output only in the log", code, err, b.Logged.String())
		}
	}
}
