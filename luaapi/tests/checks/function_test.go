package checks_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// These tests are about the function that evaluates the response to a built-in check.

// httpResponse returns a response with a Content-Length. Each of the further header fields ends with CRLF.
func httpResponse(status int, fields, body string) string {
	return fmt.Sprintf("HTTP/1.1 %d X\r\nContent-Length: %d\r\n%s\r\n%s", status, len(body), fields, body)
}

func serveResponse(t *testing.T, response string) string {
	return checktest.Serve(t, checktest.Answers(response, checktest.Closes)).String()
}

// httpPaths has fields that make check.http run in the poller, and in a goroutine.
var httpPaths = []string{``, `redirects = 1,`}

// Package rehearse compares the verdicts themselves, because it can add those of luavs test.
func TestAFunctionGivesTheSameResultsAsInCheckLua(t *testing.T) {
	const function = `function(res, rs)
	  if res.body == "describe" then
	    return true, table.concat({ res.status, tostring(res.ok), res.url, rs.addr, res.headers["X-TAG"] or "-", type(res.took) }, " ")
	  end
	  if res.body == "must" then return must(res).ok end
	  return try(res:json()).outcome
	end`
	responses := []string{
		httpResponse(200, "", "describe"),
		httpResponse(503, "X-Tag: a\r\nx-tag:  b \r\n", "describe"),
		"HTTP/1.1 103 Early\r\nX-Tag: early\r\n\r\n" + httpResponse(200, "", "describe"),
		"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\ndes\r\n5\r\ncribe\r\n0\r\n\r\n",
		"HTTP/1.0 200 OK\r\nX-Tag: one\r\n two\r\n\r\ndescribe",
		httpResponse(503, "", "must"),
		httpResponse(200, "", ""),
		httpResponse(200, "", "<html>"),
		httpResponse(200, "Content-Encoding: gzip\r\n", "\x1f\x8b"),
		httpResponse(200, "", `{"outcome":true,"padding":"`+strings.Repeat("x", 200<<10)+`"}`),
	}

	// Both forms have the function in the same lines, because errors name them.
	inCheckLua := `(function(f) return check.lua { function(rs) return f(try(http.get("http://" .. rs.addr .. "/page")), rs) end } end)(` + function + `)`
	for _, response := range responses {
		addr := serveResponse(t, response)
		want := loadAndRunCheck(t, addr, inCheckLua)
		for _, fields := range httpPaths {
			got := loadAndRunCheck(t, addr, `check.http { path = "/page", status = { 200, 503 }, `+fields+function+` }`)
			got.Took, got.Waited = 0, 0
			if got != want {
				t.Errorf("%s %.120q:\n got %+v\nwant %+v", fields, response, got, want)
			}
		}
	}
}

func TestAFunctionSeesTheWholeBodyOrNothing(t *testing.T) {
	const mebibyte = 1 << 20
	page := func(size int) string { return httpResponse(200, "", strings.Repeat("x", size)) }
	chunked := "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nxxxxx\r\n"
	tests := []struct{ response, fields, want string }{
		{page(mebibyte), ``, "fail verdict: saw 1048576"},
		{page(mebibyte + 1), ``, "fail body: the body is larger than body_limit, which is 1048576 bytes"},
		{page(mebibyte + 1), `body_limit = 2e6,`, "fail verdict: saw 1048577"},
		{chunked + "0\r\n\r\n", `body_limit = 5,`, "fail verdict: saw 5"},
		{chunked + "0\r\n\r\n", `body_limit = 4,`, "fail body: the body is larger than body_limit"},
		{httpResponse(200, "", `{"a":1}`), `body_limit = 7, json = { a = 1 },`, "fail verdict: saw 7"},
		{httpResponse(200, "", `{"a":1}`+strings.Repeat(" ", 9000)), `body_limit = 9999, json = { a = 1 },`, "fail verdict: saw 9007"},
		{httpResponse(200, "", `{"a":2}`+strings.Repeat(" ", 9000)), `body_limit = 9999, json = { a = 1 },`, "fail body: json: a"},
		{chunked, ``, "fail protocol: body after 5 bytes"},
		{strings.TrimSuffix(page(9), "x"), ``, "fail protocol: body after 8 bytes"},
		{strings.TrimSuffix(page(9), "x"), `rules = "haproxy", body = "x",`, "fail protocol: body after 8 bytes"},
		{page(300 << 10), `rules = "haproxy", body = "x",`, "fail verdict: saw 307200"},
		{page(9), `body = "y",`, `fail body: body: "y" not found in 9 bytes`},
		{httpResponse(503, "", "x"), ``, "fail status: status 503"},
	}
	for _, test := range tests {
		addr := serveResponse(t, test.response)
		for _, fields := range httpPaths {
			declared := `check.http { ` + fields + test.fields + ` function(res) return false, "saw " .. #res.body end }`
			expectResult(t, addr, declared, test.want)
		}
	}
}

func TestAFunctionEvaluatesTheHeadersOfAResponseToHEAD(t *testing.T) {
	addr := serveResponse(t, "HTTP/1.1 200 OK\r\nContent-Length: 5000000\r\nX-Load: 7\r\n\r\n")
	for _, fields := range httpPaths {
		declared := `check.http { method = "HEAD", ` + fields + ` function(res) return false, res.headers["x-load"] .. " " .. #res.body end }`
		expectResult(t, addr, declared, "fail verdict: 7 0")
	}
}

func TestAReasonSaysThatTheBodyIsCompressed(t *testing.T) {
	const note = "(the body is compressed with gzip, which LuaVS does not decode)"
	compressed := serveResponse(t, httpResponse(200, "Content-Encoding: gzip\r\n", "\x1f\x8b"))
	plain := serveResponse(t, httpResponse(200, "Content-Encoding: identity\r\n", "\x1f\x8b"))
	for _, condition := range []string{
		`body = "ok"`, `body_match = "ok"`, `json = { ok = true }`,
		`function(res) return try(res:json()).ok end`, `function(res) return res.body == "ok", "not ok" end`,
		`function(res) return res:json().ok end`, `function(res) return try(res:json "ok") end`,
	} {
		for _, fields := range httpPaths {
			declared := `check.http { ` + fields + condition + ` }`
			for addr, want := range map[string]int{compressed: 1, plain: 0} {
				reason := loadAndRunCheck(t, addr, declared).Reason
				if got := strings.Count(reason, note); got != want {
					t.Errorf("%s: got the reason %q, want the note on compression %d times", declared, reason, want)
				}
			}
		}
	}
}

func TestAFunctionKeepsWhatTheProbeHasFound(t *testing.T) {
	addr := checktest.ServeTLS(t, &tls.Config{}, func(conn *tls.Conn) {
		conn.Read(make([]byte, 4096))
		io.WriteString(conn, httpResponse(200, "", "page"))
	}).String()
	run := func(fields, results string) check.Result {
		return loadAndRunCheck(t, addr, `check.https { verify = false, `+fields+` function(res) return `+results+` end }`)
	}

	passed := run(``, `true, res.url .. " " .. res.body`)
	if passed.Reason != "https://"+addr+"/ page" || passed.Expires.IsZero() {
		t.Errorf("got %+v, want a pass with the page and the expiry of the certificate", passed)
	}
	expiring := run(`warn_before = "30d",`, `true, "fine", 7`)
	if expiring.Outcome != check.Degraded || expiring.Cause != check.TLS || expiring.Advice.Value != 7 {
		t.Errorf("got %+v, want it degraded by the certificate, with the function's weight", expiring)
	}
	failed := run(`warn_before = "30d",`, `must(http.get "http://`+closedPort+`")`)
	if failed.Outcome != check.Fail || failed.Contact != check.Accepted {
		t.Errorf("got %+v, want a failure of a server that accepts connections", failed)
	}
}

func TestAFunctionChoosesWhetherFailOpenMayKeepItsServer(t *testing.T) {
	addr := serveResponse(t, httpResponse(200, "", "<html>"))
	for body, mayKeep := range map[string]bool{
		`return false, "no"`:                  false,
		`try(res:json())`:                     false,
		`return false, "no", "body"`:          true,
		`try(res:json(), "no JSON", "body")`:  true,
		`try(nil, "no route", "unreachable")`: true,
		`try(res:json "status")`:              true,
		`must(res:json "status")`:             true,
	} {
		result := loadAndRunCheck(t, addr, `check.http { function(res) `+body+` end }`)
		if result.IsLateOrWrong() != mayKeep {
			t.Errorf("%s: got %+v, want late or wrong to be %v", body, result, mayKeep)
		}
	}
}

func TestCheckLuaHasNoContactWithAServerThatHasBecomeUnreachable(t *testing.T) {
	addr := serveResponse(t, httpResponse(200, "", ""))

	result := loadAndRunCheck(t, addr, `check.lua { function(rs) try(tcp.connect(rs.addr)) return false, "lost", "unreachable" end }`)

	if result.Cause != check.Unreachable || result.IsLateOrWrong() {
		t.Errorf("got %+v, want a failure that fail_open does not tolerate", result)
	}
}

func TestTheLowerWeightAppliesToAServerThatTheProbeFindsDegraded(t *testing.T) {
	tests := []struct {
		status               int
		field, results, want string
	}{
		{404, `0`, `true, nil, 80`, "weight 0"},
		{404, `0`, `"degraded", "slow", "+5"`, "weight 0"},
		{404, `5`, `true, nil, 80`, "weight 5"},
		{404, `"50%"`, `true, nil, 80`, "weight 40"},
		{404, `"50%"`, `true, nil, 1`, "weight 1"},
		{404, `"0%"`, `true, nil, 80`, "weight 0"},
		{404, `5`, `true, nil, 0`, "weight 0"},
		{404, `nil`, `true, nil, 200`, "weight 200"},
		{404, `200`, `true`, ""},
		{200, `0`, `true, nil, 80`, "weight 80"},
		{200, `0`, `"degraded", "slow", 80`, "weight 80"},
	}
	for _, test := range tests {
		addr := serveResponse(t, httpResponse(test.status, "", ""))
		src := fmt.Sprintf(`virtual_server "10.0.0.1:80" { real_server %q { weight = 100 },
		  check = check.http { degraded_status = 404, degraded_weight = %s, function() return %s end } }`, addr, test.field, test.results)
		declared := policytest.Load(t, "web.lua", src, policy.Options{}).Config().Services[0].Servers[0].Checks[0]

		result := runCheck(t, declared, addr)

		if result.Advice.String() != test.want {
			t.Errorf("%+v: got %+v", test, result)
		}
	}
}

func TestAFunctionGetsTheTextOfTCPAndUDP(t *testing.T) {
	const show = ` function(text) return false, "<" .. text:gsub("\n", "|") .. ">" end }`
	dialogue := checktest.Dialog("hello\n", "<STATS\n", "load 3\nEND\nrest", "<QUIT\n")
	expectResults(t, checktest.Serve(t, dialogue).String(), []checkCase{
		{`check.tcp { expect = "ll",` + show, "fail verdict: <hell>"},
		{`check.tcp { expect_hex = "0a",` + show, "fail verdict: <hello|>"},
		{
			`check.tcp { steps = { { expect = "\n" }, { send = "STATS\n", expect_match = "END\n" }, { send = "QUIT\n" } },` + show,
			"fail verdict: <hello|load 3|END|>",
		},
	})

	echo := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		if string(data) != "ignore" {
			s.WriteToUDPAddrPort(data, from)
		}
	})
	expectResults(t, echo.String(), []checkCase{
		{`check.udp { send = "ping pong", expect = "ping",` + show, "fail verdict: <ping pong>"},
		{`check.udp {` + show, "fail verdict: <>"},
		{`check.udp { send = "ping", expect = "pong",` + show, "fail body: wrong response"},
		{`check.udp { send = "ignore", timeout = "50ms",` + show, "fail timeout: no answer"},
	})
}

func TestAFunctionThatCouldGetNoResponseDoesNotLoad(t *testing.T) {
	for declared, want := range map[string]string{
		`check.tcp { print }`:                             "its function would get no response: set expect",
		`check.tcp { send = "PING", print }`:              "its function would get no response: set expect",
		`check.tcp { steps = { { send = "a" } }, print }`: "its function would get no response: set expect",
		`check.udp { reply = false, print }`:              `field "reply": is false, but the function needs a response`,
		`check.http { print, print }`:                     "item 2: want only one function",
		`check.dns { print }`:                             "item 1: want only named fields",
	} {
		src := `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", check = ` + declared + ` }`
		policytest.ExpectLoadError(t, src, policy.Options{}, want)
	}
}

// respondingAtOnce replaces the probes of a config with one that needs no network.
func respondingAtOnce(config *config.Config) {
	respond := check.Func(func(context.Context, check.Target) check.Result {
		return check.Result{Outcome: check.Pass, Response: &check.Response{Body: "page"}}
	})
	for _, service := range config.Services {
		for _, server := range service.Servers {
			for i := range server.Checks {
				server.Checks[i].Probe = respond
			}
		}
	}
}

// describeChecks returns the state, the reason and the number of runs of each check of a policy.
func describeChecks(l *policytest.Live) string {
	var all []string
	for _, service := range l.PolicyStatus().Services {
		for _, server := range service.Servers {
			for _, c := range server.Checks {
				all = append(all, fmt.Sprint(c.State, " ", c.Reason, " ", c.Runs))
			}
		}
	}
	return strings.Join(all, ", ")
}

func TestNoCheckTakesTheResultOfAnotherFunction(t *testing.T) {
	servertest.Slow(t)
	daily := func(results string) string {
		return `check.udp { every = "24h", rise = 1, fall = 1, function(_, rs) return ` + results + ` end }`
	}
	site := func(vip string, declared ...string) string {
		return `virtual_server "` + vip + `" { real_server "192.168.0.1:80", check = { ` + strings.Join(declared, ", ") + ` } } `
	}
	good, bad, edited := daily(`true, "good"`), daily(`false, "bad"`), daily(`true, "edited"`)

	policytest.WithActivePolicy(t, ``, func(l *policytest.Live) {
		l.Adjust = respondingAtOnce
		l.Load(site("10.0.0.1:80", good, bad) + site("10.0.0.2:80", bad))
		l.Advance(time.Minute)
		l.Expect("at first", describeChecks(l), "up good 1, down bad 1, down bad 1")

		l.Load(site("10.0.0.1:80", bad, good) + site("10.0.0.2:80", edited))
		l.Expect("after a swap and an edit", describeChecks(l), "down bad 1, up good 1, down bad 1")

		l.Load(site("10.0.0.1:80", good) + site("10.0.0.2:80", edited))
		l.Expect("after a removal", describeChecks(l), "up good 1, down bad 1")

		l.Advance(25 * time.Hour)
		l.ExpectIn("a day later", describeChecks(l), ", up edited ")
	})
}

func TestAFunctionThatWaitsDelaysNoOtherServer(t *testing.T) {
	const src = `virtual_server "10.0.0.1:80" {
	  check = check.udp { every = "1s", timeout = "10s", fall = 1, function(_, rs) sleep(rs.tags.wait) return true, "ok" end },
	  real_server "192.168.0.1:80" { tags = { wait = 60 } },
	  real_server "192.168.0.2:80" { tags = { wait = 9 } },
	  real_server "192.168.0.3:80" { tags = { wait = 0 } },
	}`
	policytest.WithActivePolicy(t, ``, func(l *policytest.Live) {
		l.Adjust = respondingAtOnce
		l.Load(src)
		l.Advance(15 * time.Second)

		l.ExpectIn("the slow ones", describeChecks(l), "down the check's function did not finish in time 1, up ok 1, ")
		runs := l.PolicyStatus().Services[0].Servers[2].Checks[0].Runs
		if runs < 14 {
			t.Errorf("the quick server had %d runs in 15 seconds", runs)
		}
	})
}

func TestTheFunctionsOfTheManual(t *testing.T) {
	metrics := strings.Repeat("http_requests_total{path=\"/queue_depth \",code=\"200\"} 1027\n", 110_000)
	tests := []struct {
		recipe     string
		status     int
		body, want string
	}{
		{"function-json", 503, `{"components":{"db":{"status":"UP"},"mail":{"status":"DOWN"}}}`, "pass the database is UP"},
		{"function-json", 503, `{"components":{"db":{"status":"DOWN"}}}`, "fail verdict the database is DOWN"},
		{"function-json", 503, `{"components":{"db":{"status":null}}}`, "fail verdict the database is null"},
		{"function-json", 503, `{"status":"OUT_OF_SERVICE"}`, "fail body the response of HOST (status 503) has no components.db.status"},
		{"function-json", 503, `{"components":null}`, "fail body the response of"},
		{"function-json", 503, `null`, "fail body the response of"},
		{"function-json", 503, `<h1>Service Unavailable</h1>`, "fail body cannot read the response"},
		{"function-boolean", 200, `{"ready":true}`, "pass ready is true"},
		{"function-boolean", 200, `{"ready":false}`, "fail verdict ready is false"},
		{"function-boolean", 200, `{"ready":null}`, "fail verdict ready is null"},
		{"function-boolean", 200, `{}`, "fail body the response of HOST (status 200) has no ready"},
		{"function-boolean", 200, `busy`, "fail body cannot read the response"},
		{"function-weight", 200, `{"load":0.2}`, "pass load 0.2 weight 80"},
		{"function-weight", 200, `{"load":"0.8"}`, "pass load 0.8 weight 20"},
		{"function-weight", 200, `{"load":3.5}`, "pass load 3.5 weight 1"},
		{"function-weight", 200, `{"load":null}`, "fail body the load is not a number"},
		{"function-weight", 200, `7`, "fail body the response of HOST (status 200) has no load"},
		{"function-weight", 200, `{}`, "fail body the response of HOST (status 200) has no load"},
		{"function-metrics", 200, metrics + "queue_depth_max 500\nqueue_depth 7\n", "pass queue_depth is 7"},
		{"function-metrics", 200, "queue_depth 1e+03\n" + metrics, "fail verdict queue_depth is 1000"},
		{"function-metrics", 200, metrics, "fail verdict the page has no queue_depth"},
	}
	if len(metrics) < 6e6 {
		t.Fatalf("the page of metrics has only %d bytes", len(metrics))
	}
	for _, test := range tests {
		recipe := doctest.Snippet(t, "reference/check-lua.md", test.recipe)
		declared := policytest.Load(t, "recipe.lua", recipe, policy.Options{}).Config().Services[0].Servers[0].Checks[0]

		addr := serveResponse(t, httpResponse(test.status, "", test.body))

		result := runCheck(t, declared, addr)

		verdict := strings.TrimSpace(fmt.Sprint(result.Outcome, " ", string(result.Cause)))
		got := fmt.Sprint(verdict, " ", strings.ReplaceAll(result.Reason, addr, "HOST"), " ", result.Advice)
		policytest.ExpectPrefix(t, test.recipe, got, test.want)
	}
}
