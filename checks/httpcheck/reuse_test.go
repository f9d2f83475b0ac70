package httpcheck

import (
	"bufio"
	"crypto/tls"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// countingServer counts its connections, and responds with answer(connection, request), both counted from 1. It closes
// the connection if that is empty.
func countingServer(t *testing.T, count *atomic.Int32, answer func(conn, request int) string) check.Target {
	return check.Target{Addr: checktest.Serve(t, func(c *net.TCPConn) {
		conn := int(count.Add(1))
		in := bufio.NewReader(c)
		for n := 1; ; n++ {
			if _, err := http.ReadRequest(in); err != nil {
				return
			}
			text := answer(conn, n)
			if text == "" {
				return
			}
			c.Write([]byte(text))
		}
	})}
}

const ready = checktest.StatusOK + "Content-Length: 5\r\n\r\nready"

func TestReuse(t *testing.T) {
	always := func(text string) func(int, int) string { return func(int, int) string { return text } }
	tests := []struct {
		name     string
		settings HTTP
		answer   func(conn, request int) string
		conns    int32 // of three runs
		want     check.Result
	}{
		{"off by default", HTTP{}, always(ready), 3, checktest.Pass},
		{"one connection for all", HTTP{Reuse: true, BodyContains: "ready"}, always(ready), 1, checktest.Pass},
		{"chunked bodies", HTTP{Reuse: true}, always(chunkedOK + "1\r\nx\r\n0\r\n\r\n"), 1, checktest.Pass},
		{
			"Connection: close",
			HTTP{Reuse: true},
			always(checktest.StatusOK + "Connection: close\r\nContent-Length: 0\r\n\r\n"),
			3,
			checktest.Pass,
		},
		{"HTTP/1.0", HTTP{Reuse: true}, always("HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"), 3, checktest.Pass},
		{"a body that is not read to its end", HTTP{Reuse: true, BodyLimit: 5}, always(ready), 3, checktest.Pass},
		{"more data than the response", HTTP{Reuse: true}, always(ready + ready), 3, checktest.Pass},
		{
			"a fail",
			HTTP{Reuse: true},
			always("HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n"),
			3,
			checktest.Fail(check.Status, "status 503, want 200-299"),
		},
		{
			"a server that closes after each response",
			HTTP{Reuse: true},
			func(_, n int) string {
				if n > 1 {
					return ""
				}
				return ready
			},
			3,
			checktest.Pass,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var count atomic.Int32
			target := countingServer(t, &count, tt.answer)
			checktest.LeavesNothing(t, func() {
				c := newHTTP(t, tt.settings)
				defer c.Close()
				for range 3 {
					got := ask(t, c, target.Addr)

					checktest.Expect(t, got, tt.want)
				}
			})
			if count.Load() != tt.conns {
				t.Errorf("%d connections, want %d", count.Load(), tt.conns)
			}
		})
	}
}

// TestReuseAfterTheServerClosed has servers that end an idle connection. The check must connect again, and pass.
func TestReuseAfterTheServerClosed(t *testing.T) {
	for name, end := range map[string]func(*net.TCPConn){
		"by a reset":     checktest.Reset,
		"with an answer": func(c *net.TCPConn) { c.Write([]byte("HTTP/1.1 408 Request Timeout\r\n\r\n")) },
	} {
		t.Run(name, func(t *testing.T) {
			var conns atomic.Int32
			answered := make(chan struct{})
			closed := make(chan struct{})
			addr := checktest.Serve(t, func(c *net.TCPConn) {
				conns.Add(1)
				c.Read(make([]byte, 4096))
				c.Write([]byte(ready))
				<-answered
				end(c)
				c.Close()
				closed <- struct{}{}
			})
			c := newHTTP(t, HTTP{Reuse: true})
			defer c.Close()
			for range 3 {
				got := ask(t, c, addr)

				checktest.Expect(t, got, checktest.Passing("status 200"))
				answered <- struct{}{}
				<-closed
			}
			if conns.Load() != 3 {
				t.Errorf("%d connections, want 3", conns.Load())
			}
		})
	}
}

// TestReuseRepeatsOnce checks that the result of the second connection counts.
func TestReuseRepeatsOnce(t *testing.T) {
	var count atomic.Int32
	target := countingServer(t, &count, func(conn, n int) string {
		if conn == 1 && n == 1 {
			return ready
		}
		return ""
	})
	c := newHTTP(t, HTTP{Reuse: true})
	defer c.Close()

	got := ask(t, c, target.Addr)
	checktest.Expect(t, got, checktest.Pass)

	got = ask(t, c, target.Addr)
	checktest.Expect(t, got, checktest.Fail(check.Protocol, "the server closed without an answer"))

	if count.Load() != 2 {
		t.Errorf("%d connections, want 2", count.Load())
	}
}

// TestReuseStall has a server that does not respond on a reused connection. The check must time out, and not connect
// again.
func TestReuseStall(t *testing.T) {
	stall := make(chan struct{})
	ctx, expire := checktest.Deadline(t)
	var count atomic.Int32
	target := countingServer(t, &count, func(_, n int) string {
		if n > 1 {
			expire()
			<-stall
		}
		return ready
	})
	c := newHTTP(t, HTTP{Reuse: true})
	defer c.Close()
	defer close(stall)

	got := ask(t, c, target.Addr)
	checktest.Expect(t, got, checktest.Pass)

	got = c.Check(ctx, target)
	checktest.Expect(t, got, checktest.Fail(check.Timeout, "no answer in time (connection reused, request sent)"))

	if count.Load() != 1 {
		t.Errorf("%d connections, want 1", count.Load())
	}
}

func TestReuseOverTLSWithNginx(t *testing.T) {
	servertest.Installed(t, "nginx")
	ca := checktest.NewAuthority(t)
	addr := checktest.NginxTLS(t, ca)
	checktest.LeavesNothing(t, func() {
		c := newHTTP(t, HTTP{TLS: true, Reuse: true, TLSSettings: ca.Named("good.example"), Host: "good.example"})
		defer c.Close()
		first := checktest.ExpectBut(t, ask(t, c, addr), checktest.Pass)
		before := slices.Collect(maps.Values(c.idle.conns))

		second := checktest.ExpectBut(t, ask(t, c, addr), checktest.Pass)

		if first.IsZero() || !second.Equal(first) {
			t.Errorf("the certificate expires at %v and then at %v, want the same time twice", first, second)
		}
		after := slices.Collect(maps.Values(c.idle.conns))
		if len(before) != 1 || len(after) != 1 || before[0].connection != after[0].connection {
			t.Errorf("the idle connections are %v and then %v, want the same one", before, after)
		}
	})
}

// TestReuseEndsBeforeTheCertificate checks that a kept connection hides neither the expiry nor the renewal of the
// server's certificate.
func TestReuseEndsBeforeTheCertificate(t *testing.T) {
	const day = 24 * time.Hour
	ca := checktest.NewAuthorityFor(t, 100*day)
	template := checktest.CertificateFor("127.0.0.1", time.Now().Add(-time.Hour), time.Now().Add(90*day))
	path := ca.Issue(t, t.TempDir(), "server", template, false)
	pair, err := tls.LoadX509KeyPair(path+".crt", path+".key")
	if err != nil {
		t.Fatal(err)
	}
	addr := checktest.Echo(t, &tls.Config{Certificates: []tls.Certificate{pair}})
	tests := []struct {
		name     string
		settings tlsclient.TLSSettings
		left     time.Duration // of the certificate that the kept connection has seen
		isReused bool
	}{
		{"valid for long", tlsclient.TLSSettings{WarnBefore: 14 * day}, 15 * day, true},
		{"within warn_before", tlsclient.TLSSettings{WarnBefore: 14 * day}, day, false},
		{"within fail_before", tlsclient.TLSSettings{FailBefore: 2 * day}, day, false},
		{"expired", tlsclient.TLSSettings{}, -day, false},
		{"expired, but not verified", tlsclient.TLSSettings{InsecureSkipVerify: true}, -day, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			tt.settings.RootCAs = ca.Certificate()
			c := newHTTP(t, HTTP{TLS: true, TLSSettings: tt.settings, Reuse: true})
			defer c.Close()
			checktest.ExpectBut(t, ask(t, c, addr), checktest.Pass)
			seen := time.Now().Add(tt.left)
			for _, idle := range c.idle.conns {
				idle.expires = seen
			}

			expires := checktest.ExpectBut(t, ask(t, c, addr), checktest.Pass)

			expect(t, "the result has the earlier certificate", expires.Equal(seen), tt.isReused)
		})
	}
}

// TestReuseIsBounded checks that concurrent runs leave only one idle connection to a server.
func TestReuseIsBounded(t *testing.T) {
	servertest.Installed(t, "nginx")
	addr := checktest.Nginx(t, checktest.NginxSites)
	checktest.LeavesNothing(t, func() {
		settings := site("/healthz", "ready")
		settings.Reuse = true
		c := newHTTP(t, settings)
		results := make(chan check.Result)
		for range 50 {
			go func() { results <- ask(t, c, addr) }()
		}
		for range 50 {
			checktest.Expect(t, <-results, checktest.Pass)
		}
		if n := c.idle.count(); n > 1 {
			t.Errorf("%d connections are kept, want at most one", n)
		}
		c.Close()

		got := ask(t, c, addr)

		checktest.Expect(t, got, checktest.Pass)
		if n := c.idle.count(); n > 0 {
			t.Errorf("%d connections are kept after Close, want none", n)
		}
	})
}

func TestIdleConnectionsEnd(t *testing.T) {
	addr := checktest.Serve(t, checktest.Hold)
	conn, err := net.Dial("tcp", addr.String())
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		pool := idleConns{enabled: true, conns: map[connKey]*idleConn{}}
		c := &connection{tcp: conn.(*net.TCPConn), key: connKey{address: addr}, release: func() bool { return true }}
		expect(t, "the connection is kept", pool.put(c), true)

		time.Sleep(IdleLimit - time.Nanosecond)
		synctest.Wait()
		expect(t, "connections just before the limit", pool.count(), 1)
		expect(t, "open just before the limit", isOpenAndIdle(c.tcp), true)

		time.Sleep(time.Nanosecond)
		synctest.Wait()
		expect(t, "connections at the limit", pool.count(), 0)
		expect(t, "open at the limit", isOpenAndIdle(c.tcp), false)
	})
}

func (pool *idleConns) count() int {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	return len(pool.conns)
}
