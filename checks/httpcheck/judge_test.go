package httpcheck

import (
	"net"
	"net/http"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func TestHTTPHeadersAndJSON(t *testing.T) {
	wants := func(w ...HeaderWant) HTTP { return HTTP{HeaderWants: w} }
	const page = checktest.StatusOK + "Content-Type: text/html\r\nX-A: 1\r\nx-a: 2\r\n\r\n"
	tests := []struct {
		name     string
		settings HTTP
		answer   string
		want     check.Result
	}{
		{"a header", wants(HeaderWant{Name: "content-type"}), page, checktest.Pass},
		{
			"a missing header",
			wants(HeaderWant{Name: "x-ready"}),
			page,
			checktest.Fail(check.Header, "header: no X-Ready"),
		},
		{"a header that must be absent", wants(HeaderWant{Name: "X-Ready", Absent: true}), page, checktest.Pass},
		{
			"a header that should be absent",
			wants(HeaderWant{Name: "X-A", Absent: true}),
			page,
			checktest.Fail(check.Header, `header: X-A is present: "1, 2"`),
		},
		{"a value", wants(HeaderWant{Name: "Content-Type", Equal: "text/html"}), page, checktest.Pass},
		{
			"another value",
			wants(HeaderWant{Name: "Content-Type", Equal: "text/plain"}),
			page,
			checktest.Fail(check.Header, `header: Content-Type is "text/html", want "text/plain"`),
		},
		{"a repeated header", wants(HeaderWant{Name: "x-A", Equal: "1, 2"}), page, checktest.Pass},
		{
			"a pattern",
			wants(HeaderWant{Name: "Content-Type", Match: regexp.MustCompile("html$")}),
			page,
			checktest.Pass,
		},
		{
			"no match",
			wants(HeaderWant{Name: "Content-Type", Match: regexp.MustCompile("^html")}),
			page,
			checktest.Fail(check.Header, `header: Content-Type is "text/html", want a match of "^html"`),
		},
		{
			"a wrong status with a missing header",
			wants(HeaderWant{Name: "X"}),
			"HTTP/1.1 404 No\r\n\r\n",
			checktest.Fail(check.Status, "status 404, want 200-299"),
		},
		{
			"a status that is accepted as degraded",
			HTTP{DegradedStatus: statusSet(t, "429")},
			"HTTP/1.1 429 Busy\r\n\r\n",
			checktest.Degraded(check.Status, "status 429"),
		},
		{
			"a degraded status decides alone under HAProxy's rules",
			HTTP{DegradedStatus: statusSet(t, "404"), BodyContains: "x", HeaderWants: []HeaderWant{{Name: "X"}}, PartialBody: true},
			"HTTP/1.1 404 No\r\n\r\n",
			checktest.Degraded(check.Status, "status 404"),
		},
		{
			"a degraded status without the text",
			HTTP{DegradedStatus: statusSet(t, "429"), BodyContains: "x"},
			"HTTP/1.1 429 Busy\r\n\r\n",
			checktest.Fail(check.Body, `body: "x" not found in 0 bytes`),
		},
		{
			"JSON",
			HTTP{JSON: []JSONWant{{Path: "status", Equal: "ok"}, {Path: "queues[0].depth", Max: number(200)}}},
			checktest.StatusOK + "\r\n" + health,
			checktest.Pass,
		},
		{
			"several missing JSON values",
			HTTP{JSON: []JSONWant{{Path: "status"}, {Path: "x"}, {Path: "y"}}},
			checktest.StatusOK + "\r\n" + health,
			checktest.Fail(check.Body, "json: x is missing or null"),
		},
		{
			"JSON that reaches the limit",
			HTTP{JSON: []JSONWant{{Path: "a"}}, BodyLimit: 7},
			checktest.StatusOK + "\r\n" + `{"a":1}`,
			checktest.Fail(check.Body, "json: the body has more than 6 bytes, see body_limit"),
		},
		{
			"incomplete JSON",
			HTTP{JSON: []JSONWant{{Path: "a"}}},
			checktest.StatusOK + "Content-Length: 3\r\n\r\n[1,",
			checktest.Fail(check.Body, "json: the body is not JSON: it ends too early"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, checktest.Answers(tt.answer, checktest.Closes))
			c := newHTTP(t, tt.settings)

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

func TestHTTPLatency(t *testing.T) {
	slow := func(c *net.TCPConn) {
		c.Read(make([]byte, 4096))
		time.AfterFunc(60*time.Millisecond, func() {
			c.Write([]byte(checktest.StatusOK + "\r\n"))
			c.CloseWrite()
		})
		checktest.Hold(c)
	}
	addr := checktest.Serve(t, slow)
	tests := []struct {
		name     string
		settings HTTP
		want     check.Outcome
	}{
		{"fast enough", HTTP{DegradedLatency: checktest.Long, MaxLatency: 2 * checktest.Long}, check.Pass},
		{"slow", HTTP{DegradedLatency: 50 * time.Millisecond, MaxLatency: checktest.Long}, check.Degraded},
		{"too slow", HTTP{DegradedLatency: 10 * time.Millisecond, MaxLatency: 50 * time.Millisecond}, check.Fail},
	}
	for _, tt := range tests {
		got := ask(t, newHTTP(t, tt.settings), addr)

		expect(t, tt.name+": outcome", got.Outcome, tt.want)
		expect(t, tt.name+": the cause is a timeout", got.Cause == check.Timeout, tt.want != check.Pass)
		if tt.want != check.Pass {
			expectMatch(t, tt.name+": reason", got.Reason, `^took [\d.]+m?s, want at most 50ms$`)
		}
	}
}

func TestAPartialBodyPassesWithoutItsEnd(t *testing.T) {
	for name, settings := range map[string]HTTP{
		"the status":       {},
		"a text":           {BodyContains: "OK"},
		"a pattern":        {BodyMatch: regexp.MustCompile("^O.")},
		"HTTP/1.0":         {Version: HTTP10},
		"HTTP/1.0, a text": {Version: HTTP10, BodyContains: "OK"},
	} {
		settings.PartialBody = true
		for _, rest := range []string{"\r\nOK", "Content-Length: 50\r\n\r\nOK"} {
			t.Run(name, func(t *testing.T) {
				addr := checktest.Serve(t, checktest.Answers(checktest.StatusOK+rest, checktest.Hold))

				got := ask(t, newHTTP(t, settings), addr)

				checktest.Expect(t, got, checktest.Pass)
			})
		}
	}
}

func TestSimulatedResponses(t *testing.T) {
	c := newHTTP(t, HTTP{
		HeaderWants:     []HeaderWant{{Name: "X"}},
		BodyContains:    "ok",
		BodyLimit:       3,
		DegradedLatency: time.Second,
		MaxLatency:      2 * time.Second,
	})
	for _, tt := range []struct {
		reply check.Reply
		want  check.Result
	}{
		{check.Reply{}, checktest.Pass},
		{check.Reply{Status: 299, Header: http.Header{"X": {""}}, Body: new("-ok")}, checktest.Passing("status 299")},
		{check.Reply{Reach: check.Refuses}, checktest.Fail(check.Refused, "connection refused")},
		{check.Reply{Status: 300}, checktest.Fail(check.Status, "status 300, want 200-299")},
		{check.Reply{Header: http.Header{}}, checktest.Fail(check.Header, "header: no X")},
		{check.Reply{Body: new("--ok")}, checktest.Fail(check.Body, `body: "ok" not found in the first 3 bytes`)},
		{check.Reply{After: time.Second}, checktest.Pass},
		{check.Reply{After: 2 * time.Second}, checktest.Degraded(check.Timeout, "took 2s, want at most 1s")},
		{check.Reply{After: 3 * time.Second}, checktest.Fail(check.Timeout, "took 3s, want at most 2s")},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := c.Simulate(t.Context(), check.Target{}, tt.reply)

			checktest.Expect(t, got, tt.want)
		})
	}
}

func TestASimulatedSoftStopNeedsNoBody(t *testing.T) {
	c := checktest.Made(t, NewHTTP, HTTP{DegradedStatus: statusSet(t, "404"), BodyContains: "ready", PartialBody: true})

	got := c.Simulate(t.Context(), check.Target{}, check.Reply{Status: 404, Body: new("not found")})

	checktest.Expect(t, got, checktest.Degraded(check.Status, "status 404"))
}
