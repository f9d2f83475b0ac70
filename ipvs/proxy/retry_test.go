package proxy

import (
	"io"
	"net"
	"testing"
	"time"
)

// A server that dies before it answers costs no request that another one may get; and no request that changes
// something is sent twice.
func TestUnansweredRequests(t *testing.T) {
	l := newLab(t, "fo", "127.77.0.1:7014")
	l.serve(2, func(c net.Conn) { c.Read(make([]byte, 100)) })
	l.serve(1, func(c net.Conn) {
		b := make([]byte, 100)
		n, _ := c.Read(b)
		c.Write(b[:n])
	})
	answer := func(request string) string {
		t.Helper()
		c := l.dial()
		io.WriteString(c, request)
		got, _ := io.ReadAll(c)
		return string(got)
	}
	get := "GET / HTTP/1.1\r\n\r\n"
	if got := answer(get); got != get {
		t.Errorf("GET: got %q", got)
	}
	if got := l.ask(); got != "" {
		t.Errorf("a client that ends at once: got %q", got)
	}
	if got := answer("POST / HTTP/1.1\r\nContent-Length: 0\r\n\r\n"); got != "" {
		t.Errorf("POST: got %q", got)
	}
	if got := answer("GET / HTTP/1.1\r\n"); got != "" {
		t.Errorf("part of a GET: got %q", got)
	}
}

// The proxy waits a moment for the request if a server ends before it. The end of that wait must not affect the next one.
func TestRequestOutlivesTheWaitForIt(t *testing.T) {
	const request = "GET / HTTP/1.1\r\n\r\n"
	r := newRig(t)
	second, third := r.addServer(), r.addServer()
	client := r.dial()
	c, first := r.admit()
	first.Close()
	r.handleUntil("the first server has ended", func() bool { return c.server.finished })
	io.WriteString(client, request)
	r.handleUntil("another has taken over", func() bool { return !c.server.finished })

	r.alarm = time.Now()
	r.ring()
	r.start()

	dying := r.opened(second.AcceptTCP())
	expectText(t, dying, request)
	dying.Close()
	expectText(t, r.opened(third.AcceptTCP()), request)
}
