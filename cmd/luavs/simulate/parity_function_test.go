// A policy test sets the time zone of the process, which the goroutines of real servers read meanwhile.
//go:build !race

package simulate

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// A verdictCase is the body of a function that evaluates a response, and the outcome and cause that it must give. The
// body can call the services at the addresses hung and closed.
type verdictCase struct{ body, want string }

// wantTimeout is what the cases want that last until the timeout of their check.
const wantTimeout = "fail timeout"

var verdictCases = []verdictCase{
	{`return true`, "pass "},
	{`return true, "fine", 7`, "pass "},
	{`return true, nil, "50%"`, "pass "},
	{`return true, nil, -1`, "unknown script"},
	{`return "degraded", "slow"`, "degraded verdict"},
	{`return false`, "fail verdict"},
	{`return nil, "only a reason"`, "fail verdict"},
	{`return false, "no", "status"`, "fail status"},
	{`return false, "ours", "local"`, "unknown local"},
	{`return "standby", nil, nil, { run_id = "a" }`, "fail verdict"},
	{`return "busy"`, "fail verdict"},
	{`return "orphan", "alone"`, "fail verdict"},
	{`return "yes"`, "unknown script"},
	{`return`, "unknown script"},
	{`return res.body.of.code`, "unknown script"},
	{`error("broken", 0)`, "unknown script"},

	{`must(http.get("http://" .. closed))`, "fail refused"},
	{`try(tcp.connect(closed))`, "fail refused"},
	{`return not http.get("http://" .. closed)`, "pass "},
	{`return not http.get("http://" .. hung, { timeout = "50ms" })`, "pass "},
	{`must(http.get("http://" .. hung))`, wantTimeout},
	{`pcall(http.get, "http://" .. hung) return true`, wantTimeout},
	{`try(tcp.connect(hung)):receive "line" return true`, wantTimeout},
	{`sleep "1h" return true`, wantTimeout},
	{`wait(spawn(sleep, "1h")) return true`, wantTimeout},
}

// realResult runs a check as the daemon does. Only a case that must time out gets a short timeout.
func (c verdictCase) realResult(t *testing.T, declared string, server netip.AddrPort) check.Result {
	decl := policytest.LoadCheck(t, server.String(), declared)
	decl.Timeout = servertest.Patience
	if c.want == wantTimeout {
		decl.Timeout = 300 * time.Millisecond
	}
	result := monitor.RunCheck(t.Context(), &decl, check.Target{Addr: server})
	result.Took, result.Waited = 0, 0
	return result
}

func TestAFunctionHasTheSameVerdictInTheDaemonInCheckLuaAndInATest(t *testing.T) {
	servertest.Slow(t)
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "page") }))
	defer web.Close()
	hangs := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer hangs.Close()
	server := netip.MustParseAddrPort(web.Listener.Addr().String())
	hung, closed := hangs.Listener.Addr().String(), servertest.Port(t).String()

	for _, c := range verdictCases {
		t.Run(c.body, func(t *testing.T) {
			function := fmt.Sprintf(`function(res) local hung, closed = %q, %q %s end`, hung, closed, c.body)
			inCheckHTTP := `check.http { ` + function + ` }`
			inCheckLua := `check.lua { function(rs) local f = ` + function + ` return f(try(http.get("http://" .. rs.addr))) end }`

			result := c.realResult(t, inCheckHTTP, server)
			if got := fmt.Sprint(result.Outcome, " ", result.Cause); got != c.want {
				t.Errorf("the daemon: got %+v, want %s", result, c.want)
			}

			// The forms differ in what they know of the server once a call has failed.
			other := c.realResult(t, inCheckLua, server)
			if other.Cause == check.Timeout || other.Cause == check.Refused {
				other.Contact, other.Reason = result.Contact, result.Reason
			}
			if other != result {
				t.Errorf("check.lua:\n got %+v\nwant %+v", other, result)
			}

			for _, declared := range []string{inCheckHTTP, inCheckLua} {
				policy := fmt.Sprintf(`local rs = real_server "192.168.0.1:80" { name = "a" }
					virtual_server "10.0.0.1:80" { check = %s, rs }
					every("5s", function() store.set("got", rs.checks[1].outcome .. " " .. rs.checks[1].cause) end)`, declared)
				runStory(t, policy, fmt.Sprintf(`t:server("192.168.0.1:80"):answers { body = "page" }
					t:server(%q):hangs() t:server(%q):refuses()
					t:load "p.lua" t:wait "20s"
					assert(t:stored "got" == %q, t:stored "got")
					if t:stored "got" == "unknown script" then t:expect_error "" end`, hung, closed, c.want))
			}
		})
	}
}
