package language_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/modules/stdlib"
	"luavs/luaapi/policy"
)

// serveStatuses starts a web server that responds with the status at the end of the path, and returns its address.
// With the query "endless", the body does not end.
func serveStatuses(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, _ := strconv.Atoi(path.Base(r.URL.Path))
		w.WriteHeader(status)
		io.WriteString(w, "body\n")
		if r.URL.Query().Has("endless") {
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		}
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// withMust gives a script must, and the options "slow" for calls that may take long on a busy machine.
func withMust(t *testing.T, b *luatest.Bench) {
	L := b.VM.State()
	L.SetGlobal("must", L.NewFunction(stdlib.NewMust(L)))
	b.Must(t, `slow = { timeout = "1m" }`)
}

func TestMustSaysWhyACallHasFailed(t *testing.T) {
	addr := serveStatuses(t)
	tests := []struct{ name, call, want string }{
		{"no result", `nil, "late", "timeout"`, "late"},
		{"an error status", `http.post("http://ADDR/500", slow)`, "ADDR: status 500"},
		{"a redirect", `http.get("http://ADDR/302", slow)`, "ADDR: status 302"},
		{"a stream", `http.stream("http://ADDR/403", slow)`, "ADDR: status 403"},
		{"an exit code", `exec.run({ "false" }, slow)`, "false: exit code 1"},
		{"a signal", `exec.shell("kill -9 $$", slow)`, "/bin/sh: killed by SIGKILL"},
		{"secrets in a URL", `http.get("http://u:secret@ADDR/secret/401?k=secret", slow)`, "ADDR: status 401"},
		{"secrets in a stream's URL", `http.stream("http://u:secret@ADDR/secret/401?k=secret", slow)`, "ADDR: status 401"},
		{"secrets in arguments and output", `exec.shell("echo secret; exit 2", slow)`, "/bin/sh: exit code 2"},
		{"secrets in a trace", `exec.shell("set -x; false secret", slow)`, "/bin/sh: exit code 1"},
	}
	var cases []luatest.Case
	for _, tt := range tests {
		cases = append(cases, luatest.Case{
			Name:   tt.name,
			Script: "print(pcall(must, " + strings.ReplaceAll(tt.call, "ADDR", addr) + "))",
			Want:   "false\t" + strings.ReplaceAll(tt.want, "ADDR", addr),
		})
	}
	luatest.Run(t, func(b *luatest.Bench) { withMust(t, b) }, cases)
}

func TestMustReturnsAnythingElse(t *testing.T) {
	url := "http://" + serveStatuses(t)
	luatest.Run(t, func(b *luatest.Bench) { withMust(t, b) }, []luatest.Case{
		{Name: "plain values", Script: `print(must(1, 2))`, Want: "1\t2"},
		{Name: "a table with the field ok", Script: `print(must({ ok = false }).ok)`, Want: "false"},
		{Name: "a response", Script: `print(must(http.get("` + url + `/202", slow)).status)`, Want: "202"},
		{Name: "a stream", Script: `print(must(http.stream("` + url + `/200", slow)):line())`, Want: "body"},
		{Name: "a program that warns", Script: `print(must(exec.shell("echo warning >&2", slow)).code)`, Want: "0"},
	})
}

func TestMustClosesAFailedStream(t *testing.T) {
	addr := serveStatuses(t)
	withOneSocket := func(b *luatest.Bench) {
		withMust(t, b)
		b.Host.Limits.Sockets.Most = 1
	}
	attempt := `pcall(must, http.stream("http://` + addr + `/503?endless", slow))`
	luatest.Run(t, withOneSocket, []luatest.Case{
		{Name: "a second attempt", Script: attempt + " print(" + attempt + ")", Want: "false\t" + addr + ": status 503"},
	})
}

func TestMustGivesACheckTheCauseOfTheBuiltInOne(t *testing.T) {
	const policyFormat = `virtual_server "10.0.0.1:80" {
		check = check.lua { function(rs) must(%s) return true end },
		real_server %q,
	}`
	addr := serveStatuses(t)
	tests := []struct {
		call    string
		outcome check.Outcome
		cause   check.Cause
	}{
		{`http.get("http://" .. rs.addr .. "/200")`, check.Pass, ""},
		{`http.get("http://" .. rs.addr .. "/503")`, check.Fail, check.Status},
		{`exec.run { "false" }`, check.Fail, check.Exit},
		{`exec.shell "kill -9 $$"`, check.Fail, check.Signal},
		{`exec.run { "/no/such/program" }`, check.Unknown, check.Local},
	}
	for _, tt := range tests {
		src := fmt.Sprintf(policyFormat, tt.call, addr)
		policy := policytest.Load(t, "policy.lua", src, policy.Options{Allow: luatest.Everything})
		check := policy.Config().Services[0].Servers[0].Checks[0]

		got := policytest.RunCheckWithin(t, check, addr, servertest.Patience)

		if got.Outcome != tt.outcome || got.Cause != tt.cause {
			t.Errorf("%s: got %+v, want %v with the cause %q", tt.call, got, tt.outcome, tt.cause)
		}
	}
}

func TestMustQuotesStandardErrorInACheck(t *testing.T) {
	for call, want := range map[string]string{
		`exec.shell "echo secret; exit 2"`:                     "/bin/sh: exit code 2",
		`exec.shell [[printf 'one\r\n\033two\n' >&2; exit 3]]`: "/bin/sh: exit code 3: one .two",
		// The cut is within a character.
		`exec.shell("cat >&2; exit 1", { stdin = ("é"):rep(1000) .. " denied." })`: "/bin/sh: exit code 1: ..." + strings.Repeat("é", 69) + " denied.",
	} {
		src := `virtual_server "10.0.0.1:80" { check = check.lua { function() must(` + call + `) end }, real_server "127.0.0.1:80" }`
		policy := policytest.Load(t, "policy.lua", src, policy.Options{Allow: luatest.Everything})
		check := policy.Config().Services[0].Servers[0].Checks[0]

		got := policytest.RunCheckWithin(t, check, "127.0.0.1:80", servertest.Patience)

		if got.Reason != want {
			t.Errorf("%s: got the reason %q, want %q", call, got.Reason, want)
		}
	}
}

func TestMustLogsEachNewOutputOnce(t *testing.T) {
	b := luatest.New(t)
	withMust(t, b)

	b.Must(t, `for _, line in ipairs { "echo a; echo b >&2", "echo b >&2", "echo c", ":" } do
		pcall(must, exec.shell(line .. "; exit 1", slow))
	end
	local _ = exec.shell("echo handled >&2; exit 1", slow)`)

	got := regexp.MustCompile(`output=\w+`).FindAllString(b.Logged.String(), -1)
	if want := []string{"output=b", "output=c"}; !slices.Equal(got, want) {
		t.Errorf("logged %q, want %q", got, want)
	}
}

func TestAPolicyKeepsItsOwnMust(t *testing.T) {
	for _, code := range []string{
		`function must() return "own" end print(must(nil))`,
		`local function must() return "own" end print(must(nil))`,
	} {
		got, err := policytest.ScriptOutput(t, code)
		if err != nil || got != "own" {
			t.Errorf("%s: printed %q with the error %v, want own", code, got, err)
		}
	}
}

func TestNoErrorQuotesACommandLine(t *testing.T) {
	spaced := path.Join(t.TempDir(), "my program")
	err := os.Symlink("/bin/sh", spaced)
	if err != nil {
		t.Fatal(err)
	}
	cases := []luatest.Case{
		{Name: "a program with a space", Script: fmt.Sprintf(`print(exec.run({ %q, "-c", ":" }, slow).ok)`, spaced), Want: "true"},
	}
	for _, call := range []string{
		`exec.run "mysql -pSECRET"`,
		`exec.run { "mysql -pSECRET" }`,
		`exec.run { "/bin/sh -pSECRET" }`,
		`exec.run { "mysql -pSECRET </tmp/dump" }`,
		`exec.run { "mysql -pSECRET", dir = "tmp" }`,
		`exec.run { { "mysql", "-pSECRET" } }`,
		`exec.run { "PASSWORD=SECRET", "psql" }`,
		`exec.run("mysql", "-pSECRET")`,
		`exec.run({ "no-such-mysql" }, "-pSECRET")`,
		`exec.run { command = "mysql -pSECRET" }`,
		`exec.start "mysql -pSECRET"`,
		`exec.start { "mysql -pSECRET" }`,
		`exec.shell { "mysql", "-pSECRET" }`,
	} {
		script := `local ok, reason = pcall(function() must(` + call + `) end) print(ok, reason:match ".*SECRET.*")`
		cases = append(cases, luatest.Case{Name: call, Script: script, Want: "false\tnil"})
	}
	luatest.Run(t, func(b *luatest.Bench) { withMust(t, b) }, cases)
}

func TestATaskOfACheckQuotesNoOutput(t *testing.T) {
	const src = `virtual_server "10.0.0.1:80" { real_server "127.0.0.1:80", check = check.lua { function()
		return wait(spawn(function() must(exec.shell "set -x; false hunter2") end))
	end } }`
	policy := policytest.Load(t, "policy.lua", src, policy.Options{Allow: luatest.Everything})
	check := policy.Config().Services[0].Servers[0].Checks[0]

	got := policytest.RunCheckWithin(t, check, "127.0.0.1:80", servertest.Patience)

	if !strings.HasSuffix(got.Reason, "exit code 1") {
		t.Errorf("got the reason %q, want it to end with the exit code", got.Reason)
	}
}

func TestTheOutputOfAProgramThatTimesOutIsLogged(t *testing.T) {
	b := luatest.New(t)

	// A busy machine may need longer to start the shell, so the time grows until the shell has said that it has written.
	b.Set("written", path.Join(t.TempDir(), "written"))
	b.Must(t, `local timeout = 0.05
	repeat
		exec.run { "sh", "-c", 'echo uploading >&2; : >"$0"; exec sleep 1000', written, timeout = timeout }
		timeout = timeout * 2
	until exec.run({ "test", "-e", written, timeout = "1m" }).ok`)

	policytest.ExpectContains(t, "log", b.Logged.String(), "output=uploading")
}
