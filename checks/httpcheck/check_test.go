package httpcheck

import (
	"context"
	"errors"
	"net"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestHTTPResponses(t *testing.T) {
	ready := HTTP{BodyContains: "ready"}
	switching := statusSet(t, "101")
	tests := []struct {
		name     string
		settings HTTP
		answer   string // then the server closes
		want     check.Result
	}{
		{"a body with a length", ready, checktest.StatusOK + "Content-Length: 5\r\n\r\nready", checktest.Pass},
		{"a chunked body", ready, chunkedOK + "3\r\nrea\r\n2\r\ndy\r\n0\r\n\r\n", checktest.Pass},
		{"a body until the close", ready, checktest.StatusOK + "\r\nI am ready.", checktest.Pass},
		{"HTTP/1.0", ready, "HTTP/1.0 200 OK\r\n\r\nready", checktest.Pass},
		{"no reason phrase", HTTP{}, "HTTP/1.1 200\r\n\r\n", checktest.Pass},
		{"lines end with LF only", HTTP{}, "HTTP/1.1 204 No Content\n\n", checktest.Passing("status 204")},
		{
			"interim responses",
			ready,
			"HTTP/1.1 100 Continue\r\n\r\n" +
				"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" + checktest.StatusOK + "\r\nready",
			checktest.Pass,
		},
		{
			"status 101 is final",
			HTTP{},
			"HTTP/1.1 101 Switching Protocols\r\nUpgrade: x\r\n\r\n",
			checktest.Fail(check.Status, "status 101, want 200-299"),
		},
		{
			"a websocket",
			HTTP{Header: map[string][]string{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}, Status: switching},
			"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n\x81\x02hi",
			checktest.Passing("status 101"),
		},
		{"HEAD", HTTP{Method: "HEAD"}, checktest.StatusOK + "Content-Length: 100\r\n\r\n", checktest.Pass},
		{
			"a redirect",
			HTTP{},
			"HTTP/1.1 302 Found\r\nLocation: /\r\n\r\n",
			checktest.Fail(check.Status, "status 302, want 200-299"),
		},
		{
			"a wrong status with the right body",
			ready,
			"HTTP/1.1 503 Busy\r\n\r\nready",
			checktest.Fail(check.Status, "status 503, want 200-299"),
		},
		{
			"a missing text",
			ready,
			checktest.StatusOK + "Content-Length: 4\r\n\r\nbusy",
			checktest.Fail(check.Body, `body: "ready" not found in 4 bytes`),
		},
		{
			"an empty body",
			ready,
			checktest.StatusOK + "Content-Length: 0\r\n\r\n",
			checktest.Fail(check.Body, `body: "ready" not found in 0 bytes`),
		},
		{
			"a pattern without a match",
			HTTP{BodyMatch: regexp.MustCompile(`^re..y$`)},
			checktest.StatusOK + "\r\nready\n",
			checktest.Fail(check.Body, `body: no match of "^re..y$" in 6 bytes`),
		},
		{
			"a text beyond the limit",
			HTTP{BodyContains: "ready", BodyLimit: 4},
			checktest.StatusOK + "\r\nxxxxready",
			checktest.Fail(check.Body, `body: "ready" not found in the first 4 bytes`),
		},
		{
			"a Content-Length that is too large, for a check of the status",
			HTTP{},
			checktest.StatusOK + "Content-Length: 10\r\n\r\n12345",
			checktest.Passing("status 200"),
		},
		{
			"chunks without an end, for a check of the status",
			HTTP{},
			chunkedOK + "5\r\nab",
			checktest.Passing("status 200"),
		},
		{
			"a body that ends early",
			ready,
			checktest.StatusOK + "Content-Length: 10\r\n\r\n12345",
			checktest.Fail(check.Protocol, "body after 5 bytes: the server closed before its end"),
		},
		{
			"chunks that end early",
			ready,
			chunkedOK + "5\r\nab",
			checktest.Fail(check.Protocol, "body after 2 bytes: the server closed before its end"),
		},
		{
			"a malformed chunk",
			HTTP{},
			chunkedOK + "zz\r\n",
			checktest.Fail(check.Protocol, "body after 0 bytes: invalid byte in chunk length"),
		},
		{"no data", HTTP{}, "", checktest.Fail(check.Protocol, "the server closed without an answer")},
		{
			"half a header",
			HTTP{},
			checktest.StatusOK + "Server: x\r\n",
			checktest.Fail(check.Protocol, "header: the server closed before its end"),
		},
		{
			"garbage",
			HTTP{},
			"SSH-2.0-OpenSSH_9.2\r\n",
			checktest.Fail(check.Protocol, `header: malformed HTTP response "SSH-2.0-OpenSSH_9.2"`),
		},
		{
			"binary garbage",
			HTTP{},
			"\x00\x01\x02\xff\r\n\r\n",
			checktest.Fail(check.Protocol, `header: malformed HTTP response "\x00\x01\x02\xff"`),
		},
		{
			"a status of two digits",
			HTTP{},
			"HTTP/1.1 20 OK\r\n\r\n",
			checktest.Fail(check.Protocol, `header: malformed HTTP status code "20"`),
		},
		{
			"another version",
			HTTP{},
			"HTTP/2.0 200 OK\r\n\r\n",
			checktest.Fail(check.Protocol, `header: version "HTTP/2.0"`),
		},
		{
			"two lengths",
			HTTP{},
			checktest.StatusOK + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nx",
			checktest.Fail(check.Protocol, "header: multiple Content-Length headers, 1 and 2"),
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

func TestHTTPInvalidResponses(t *testing.T) {
	tests := []struct {
		name     string
		settings HTTP
		server   func(*net.TCPConn)
		want     check.Result
	}{
		{
			"never responds",
			HTTP{},
			checktest.Hold,
			checktest.Fail(check.Timeout, "no answer within 400ms (connected, request sent)"),
		},
		{
			"stops after one byte",
			HTTP{},
			checktest.Answers("H", checktest.Hold),
			checktest.Fail(check.Timeout, "no answer within 400ms (connected, request sent, 1 bytes of the header)"),
		},
		{
			"stops within the body",
			HTTP{},
			checktest.Answers(checktest.StatusOK+"Content-Length: 9\r\n\r\nabc", checktest.Hold),
			checktest.Fail(check.Timeout,
				"no answer within 400ms (connected, request sent, status 200, 3 bytes of the body)"),
		},
		{
			"resets at once",
			HTTP{},
			checktest.Answers("", checktest.Reset),
			checktest.Fail(check.Refused, "connection reset by peer (connected, request sent)"),
		},
		{
			"one endless header line",
			HTTP{},
			checktest.Greets(checktest.StatusOK+"X: ", checktest.Endless("x")),
			checktest.Fail(check.Protocol, "header: more than 65536 bytes"),
		},
		{
			"endless headers",
			HTTP{},
			checktest.Greets(checktest.StatusOK, checktest.Endless("X: y\r\n")),
			checktest.Fail(check.Protocol, "header: more than 65536 bytes"),
		},
		{
			"endless interim answers",
			HTTP{},
			checktest.Endless("HTTP/1.1 100 Continue\r\n\r\n"),
			checktest.Fail(check.Protocol, "header: more than 65536 bytes"),
		},
		{
			"an endless body",
			HTTP{},
			checktest.Greets(checktest.StatusOK+"\r\n", checktest.Endless("x")),
			checktest.Pass,
		},
		{
			"an endless body without the text",
			HTTP{BodyContains: "ready"},
			checktest.Greets(checktest.StatusOK+"\r\n", checktest.Endless("x")),
			checktest.Fail(check.Body, `body: "ready" not found in the first 65536 bytes`),
		},
		{
			"endless chunks of one byte",
			HTTP{BodyContains: "ready"},
			checktest.Greets(chunkedOK, checktest.Endless("1\r\nx\r\n")),
			checktest.Fail(check.Body, `body: "ready" not found in the first 65536 bytes`),
		},
		{
			"an endless chunk header",
			HTTP{},
			checktest.Greets(chunkedOK, checktest.Endless("0")),
			checktest.Fail(check.Protocol, "body after 0 bytes: header line too long"),
		},
		{
			"endless trailers",
			HTTP{},
			checktest.Greets(chunkedOK+"0\r\n", checktest.Endless("X: y\r\n")),
			checktest.Fail(check.Protocol, "body after 0 bytes: http: suspiciously long trailer after chunked body"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, tt.server)
			c := newHTTP(t, tt.settings)

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

// The server resets the connection after the client has received the header. That is a failure only if the check
// evaluates the body.
func TestHTTPResetWithinTheBody(t *testing.T) {
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		c.Read(make([]byte, 4096))
		c.Write([]byte(checktest.StatusOK + "Content-Length: 100000\r\n\r\n" + strings.Repeat("x", 50000)))
		checktest.AwaitAcknowledged(t, c)
		checktest.Reset(c)
	})
	for _, settings := range []HTTP{{}, {Redirects: 1}} {
		got := ask(t, newHTTP(t, settings), addr)
		checktest.Expect(t, got, checktest.Passing("status 200"))
	}
	got := ask(t, newHTTP(t, HTTP{BodyContains: "ready"}), addr)
	checktest.ExpectBut(t, got, checktest.Fail(check.Refused, "connection reset by peer (connected, request sent"))
}

// TestHTTPTricklingServer checks that the timeout applies to the whole run, not to single reads.
func TestHTTPTricklingServer(t *testing.T) {
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		c.SetNoDelay(true)
		c.Write([]byte(checktest.StatusOK + "X: "))
		for range time.Tick(5 * time.Millisecond) {
			if _, err := c.Write([]byte("x")); err != nil {
				return
			}
		}
	})
	c := newHTTP(t, HTTP{})
	timeout := checktest.Fail(check.Timeout, "no answer within 400ms (connected, request sent, ")

	got := askWithoutLeaks(t, c, addr, timeout)

	expect(t, "cause", got.Cause, check.Timeout)
	expectMatch(t, "reason", got.Reason, ` bytes of the header\)$`)
}

func TestHTTPCanceled(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		c.Read(make([]byte, 4096))
		cancel(errors.New("shutdown"))
		checktest.Hold(c)
	})
	c := newHTTP(t, HTTP{})
	checktest.LeavesNothing(t, func() {
		got := c.Check(ctx, check.Target{Addr: addr})

		checktest.Expect(t, got, checktest.Unknown("canceled: shutdown"))
	})
}

func TestHTTPNoConnection(t *testing.T) {
	c := newHTTP(t, HTTP{TLS: true})

	got := ask(t, c, servertest.Port(t))
	checktest.Expect(t, got, checktest.Fail(check.Refused, "connection refused"))

	timeout := checktest.Fail(check.Timeout, "no answer within 400ms (not connected)")

	got = checktest.AskFor(t, c, checktest.Full(t), timeout)
	checktest.Expect(t, got, timeout)
}

// TestHTTPMemoryIsBounded has servers that send without end. Our limits must bound the memory of a run.
func TestHTTPMemoryIsBounded(t *testing.T) {
	json := HTTP{JSON: []JSONWant{{Path: "a"}}}
	tests := []struct {
		settings    HTTP
		start, more string
	}{
		{HTTP{BodyContains: "ready"}, checktest.StatusOK + "X: y\r\n", "x"},
		{HTTP{BodyContains: "ready"}, checktest.StatusOK + "\r\n", "x"},
		{HTTP{BodyContains: "ready"}, "x", "x"},
		{json, checktest.StatusOK + "\r\n[", "[],"},
		{HTTP{Reuse: true}, checktest.StatusOK + "\r\n", "x"},
		{HTTP{Redirects: 9}, "HTTP/1.1 302 Found\r\nLocation: /", "x"},
		{
			HTTP{Version: HTTP2},
			checktest.Frames(func(*http2.Framer, checktest.HeaderWriter) {}),
			"\x00\x00\x08\x06\x00\x00\x00\x00\x0012345678",
		},
	}
	for _, tt := range tests {
		text := tt.start
		c := newHTTP(t, tt.settings)
		addr := checktest.Serve(t, checktest.Greets(text, checktest.Endless(strings.Repeat(tt.more, 1<<16))))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		ask(t, c, addr)
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; used > 4<<20 {
			t.Errorf("%q: %d bytes were allocated, want at most 4 MiB", text, used)
		}
	}
}
