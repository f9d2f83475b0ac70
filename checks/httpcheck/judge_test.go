package httpcheck

import (
	"net"
	"regexp"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/checktest"
)

func TestHTTPHeadersAndJSON(t *testing.T) {
	wants := func(w ...HeaderWant) HTTP { return HTTP{HeaderWants: w} }
	const kind = "Content-Type: text/html\r\nX-A: 1\r\nx-a: 2\r\n\r\n"
	tests := []struct {
		name   string
		set    HTTP
		answer string
		want   check.Result
	}{
		{"a header", wants(HeaderWant{Name: "content-type"}), checktest.StatusOK + kind, checktest.Pass},
		{"a missing header", wants(HeaderWant{Name: "x-ready"}), checktest.StatusOK + kind, checktest.Fail(check.Header, "header: no X-Ready")},
		{"a header that must be absent", wants(HeaderWant{Name: "X-Ready", Absent: true}), checktest.StatusOK + kind, checktest.Pass},
		{"a header that should be absent", wants(HeaderWant{Name: "X-A", Absent: true}), checktest.StatusOK + kind,
			checktest.Fail(check.Header, `header: X-A is present: "1, 2"`)},
		{"a value", wants(HeaderWant{Name: "Content-Type", Equal: "text/html"}), checktest.StatusOK + kind, checktest.Pass},
		{"another value", wants(HeaderWant{Name: "Content-Type", Equal: "text/plain"}), checktest.StatusOK + kind,
			checktest.Fail(check.Header, `header: Content-Type is "text/html", want "text/plain"`)},
		{"a repeated header", wants(HeaderWant{Name: "x-A", Equal: "1, 2"}), checktest.StatusOK + kind, checktest.Pass},
		{"a pattern", wants(HeaderWant{Name: "Content-Type", Match: regexp.MustCompile("html$")}), checktest.StatusOK + kind, checktest.Pass},
		{"no match", wants(HeaderWant{Name: "Content-Type", Match: regexp.MustCompile("^html")}), checktest.StatusOK + kind,
			checktest.Fail(check.Header, `header: Content-Type is "text/html", want a match of "^html"`)},
		{"a wrong status with a missing header", wants(HeaderWant{Name: "X"}), "HTTP/1.1 404 No\r\n\r\n",
			checktest.Fail(check.Status, "status 404, want 200-299")},
		{"a status that is accepted as degraded", HTTP{DegradedStatus: statusSet(t, "429")}, "HTTP/1.1 429 Busy\r\n\r\n",
			checktest.Degraded(check.Status, "status 429")},
		{"a degraded status without the text", HTTP{DegradedStatus: statusSet(t, "429"), BodyContains: "x"},
			"HTTP/1.1 429 Busy\r\n\r\n", checktest.Fail(check.Body, `body: "x" not found in 0 bytes`)},
		{"JSON", HTTP{JSON: []JSONWant{{Path: "status", Equal: "ok"}, {Path: "queues[0].depth", Max: number(200)}}}, checktest.StatusOK + "\r\n" + health, checktest.Pass},
		{"several missing JSON values", HTTP{JSON: []JSONWant{{Path: "status"}, {Path: "x"}, {Path: "y"}}},
			checktest.StatusOK + "\r\n" + health, checktest.Fail(check.Body, "json: x is missing or null")},
		{"JSON that reaches the limit", HTTP{JSON: []JSONWant{{Path: "a"}}, BodyLimit: 7}, checktest.StatusOK + "\r\n" + `{"a":1}`,
			checktest.Fail(check.Body, "json: the body has more than 6 bytes, see body_limit")},
		{"incomplete JSON", HTTP{JSON: []JSONWant{{Path: "a"}}}, checktest.StatusOK + "Content-Length: 3\r\n\r\n[1,",
			checktest.Fail(check.Body, "json: the body is not JSON: it ends too early")},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, checktest.Answers(tt.answer, checktest.Closes))
			c := newHTTP(t, tt.set)
			checktest.LeavesNothing(t, func() { checktest.Expect(t, checktest.Ask(t, c, addr, checktest.Long), tt.want) })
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
		name string
		set  HTTP
		want check.Outcome
	}{
		{"fast enough", HTTP{DegradedLatency: checktest.Long, MaxLatency: 2 * checktest.Long}, check.Pass},
		{"slow", HTTP{DegradedLatency: 50 * time.Millisecond, MaxLatency: checktest.Long}, check.Degraded},
		{"too slow", HTTP{DegradedLatency: 10 * time.Millisecond, MaxLatency: 50 * time.Millisecond}, check.Fail},
	}
	for _, tt := range tests {
		res := checktest.Ask(t, newHTTP(t, tt.set), addr, checktest.Long)
		if res.Outcome != tt.want || (res.Cause == check.Timeout) == (tt.want == check.Pass) {
			t.Errorf("%s: %+v", tt.name, res)
		}
		if tt.want != check.Pass && !regexp.MustCompile(`^took \d+ms, want at most 50ms$`).MatchString(res.Reason) {
			t.Errorf("%s: reason %q", tt.name, res.Reason)
		}
	}
}

func TestAPartialBodyPassesWithoutItsEnd(t *testing.T) {
	for name, set := range map[string]HTTP{
		"the status":       {},
		"a text":           {BodyContains: "OK"},
		"a pattern":        {BodyMatch: regexp.MustCompile("^O.")},
		"HTTP/1.0":         {Version: HTTP10},
		"HTTP/1.0, a text": {Version: HTTP10, BodyContains: "OK"},
	} {
		set.PartialBody = true
		for _, rest := range []string{"\r\nOK", "Content-Length: 50\r\n\r\nOK"} {
			t.Run(name, func(t *testing.T) {
				addr := checktest.Serve(t, checktest.Answers(checktest.StatusOK+rest, checktest.Hold))
				checktest.Expect(t, checktest.Ask(t, newHTTP(t, set), addr, checktest.Long), checktest.Pass)
			})
		}
	}
}
