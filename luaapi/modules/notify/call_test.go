package notify

import "testing"

func TestWhenTheFunctionOfNotifyCallHasFailed(t *testing.T) {
	tests := []struct{ code, wantError string }{
		{``, ""},
		{`return nil`, ""},
		{`return true`, ""},
		{`return false`, "the function returned false"},
		{`return nil, "no key"`, "no key"},
		{`error "boom"`, "boom"},

		{`return exec.run { "true" }`, ""},
		{`return exec.shell "echo no; exit 3"`, "the program exited with code 3: no"},
		{`return exec.shell "echo full >&2; exit 3"`, "the program exited with code 3: full"},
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
			err := testWithLoopbackServer(t, "notify.call { function(m) "+tt.code+" end }")

			wantError(t, err, tt.wantError)
		})
	}
}
