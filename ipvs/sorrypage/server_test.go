package sorrypage

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var sorry = &Page{Text: []byte("back soon\n"), Type: "text/html; charset=utf-8"}

// run starts a server, and ends it with the test.
func run(t *testing.T, listen func(netip.AddrPort) (net.Listener, error)) *Server {
	s := NewServer(slog.New(slog.NewTextHandler(t.Output(), nil)))
	if listen != nil {
		s.Listen = listen
	}
	ctx, end := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() { s.Run(ctx); close(ended) }()
	t.Cleanup(func() { end(); <-ended })
	return s
}

// freeAddr returns an address of this machine at which nothing listens.
func freeAddr(t *testing.T) netip.AddrPort {
	l, err := net.Listen("tcp", "127.0.0.80:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).AddrPort()
}

// exchange sends a request as it is, and returns all of the response.
func exchange(t *testing.T, addr netip.AddrPort, request string) string {
	t.Helper()
	c, err := net.Dial("tcp", addr.String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(time.Minute))
	go io.WriteString(c, request) // the server need not read all of it
	response, err := io.ReadAll(c)
	if err != nil {
		t.Errorf("%.40q: %v", request, err)
	}
	return string(response)
}

func TestEveryRequestGetsThePage(t *testing.T) {
	s, addr := run(t, nil), freeAddr(t)
	s.Declare("web", map[netip.AddrPort]*Page{addr: sorry})
	cookie := strings.Repeat("x", 30<<10)
	for request, body := range map[string]string{
		"GET / HTTP/1.1\r\nHost: a\r\n\r\n":                                                    "back soon\n",
		"GET /a/b?c=d HTTP/1.0\r\n\r\n":                                                        "back soon\n",
		"HEAD / HTTP/1.1\r\nHost: a\r\n\r\n":                                                   "",
		"OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n":                                                "back soon\n",
		"BREW /pot HTTP/1.1\r\nHost: a\r\n\r\n":                                                "back soon\n",
		"GET / HTTP/1.1\r\nHost: a\r\nCookie: " + cookie + "\r\n\r\n":                          "back soon\n",
		"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello":                         "back soon\n",
		"PUT / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1000000\r\n\r\n": "back soon\n",
	} {
		response := exchange(t, addr, request)
		res, err := http.ReadResponse(bufio.NewReader(strings.NewReader(response)), nil)
		if err != nil {
			t.Errorf("%.40q: %v: %q", request, err, response)
			continue
		}
		if res.StatusCode != 503 || res.Header.Get("Retry-After") != "30" || res.Header.Get("Cache-Control") != "no-store" ||
			res.Header.Get("Content-Type") != sorry.Type || res.ContentLength != int64(len(sorry.Text)) || !strings.HasSuffix(response, "\r\n\r\n"+body) {
			t.Errorf("%.40q: got %q", request, response)
		}
	}
}

func TestALargeUploadGetsThePageWithoutAReset(t *testing.T) {
	s, addr := run(t, nil), freeAddr(t)
	s.Declare("web", map[netip.AddrPort]*Page{addr: sorry})
	response := exchange(t, addr, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 600000\r\n\r\n"+strings.Repeat("x", 600000))
	if !strings.HasSuffix(response, "back soon\n") {
		t.Errorf("got %q", response)
	}
}

func TestRedirect(t *testing.T) {
	s, addr := run(t, nil), freeAddr(t)
	s.Declare("web", map[netip.AddrPort]*Page{addr: {Redirect: "https://status.example.org/"}})
	response := exchange(t, addr, "GET /cart HTTP/1.1\r\nHost: a\r\n\r\n")
	for _, want := range []string{"HTTP/1.1 302 Found\r\n", "\r\nLocation: https://status.example.org/\r\n", "\r\nCache-Control: no-store\r\n", "\r\nContent-Length: 0\r\n"} {
		if !strings.Contains(response, want) {
			t.Errorf("no %q in %q", want, response)
		}
	}
}

// A page that is declared again changes while its port stays open, also when another policy takes it
// over. Its port closes when no policy declares it any more.
func TestPagesChangeWithoutAGap(t *testing.T) {
	opened := 0
	s := run(t, func(addr netip.AddrPort) (net.Listener, error) { opened++; return listen(addr) })
	addr := freeAddr(t)
	get := func() string { return exchange(t, addr, "GET / HTTP/1.0\r\n\r\n") }
	page := func(text string) map[netip.AddrPort]*Page {
		return map[netip.AddrPort]*Page{addr: {Text: []byte(text)}}
	}
	s.Declare("web", page("one"))()
	s.Declare("web", page("two"))()
	if got := get(); !strings.HasSuffix(got, "two") {
		t.Errorf("got %q, want the second page", got)
	}
	forgetWeb, forgetShop := s.Declare("web", nil), s.Declare("shop", page("three"))
	forgetWeb()
	forgetShop()
	if got := get(); !strings.HasSuffix(got, "three") || opened != 1 {
		t.Errorf("got %q, want the page of the other policy; its port was opened %d times", got, opened)
	}
	forget := s.Declare("shop", nil)
	if got := get(); !strings.HasSuffix(got, "three") {
		t.Errorf("got %q before it is forgotten", got)
	}
	forget()
	if c, err := net.Dial("tcp", addr.String()); err == nil {
		c.Close()
		t.Error("the port is open")
	}
}

func TestAPortThatIsTakenIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var free atomic.Bool
		l := newFakeListener()
		s := run(t, func(netip.AddrPort) (net.Listener, error) {
			if !free.Load() {
				return nil, errors.New("address already in use")
			}
			return l, nil
		})
		s.Declare("web", map[netip.AddrPort]*Page{l.addr: sorry})
		if got := s.Problem(l.addr); got != "sorry page: address already in use" {
			t.Errorf("problem: %q", got)
		}
		synctest.Wait()
		free.Store(true)
		time.Sleep(retryEvery)
		synctest.Wait()
		if got := s.Problem(l.addr); got != "" {
			t.Errorf("problem: %q", got)
		}
		c := l.dial()
		go io.WriteString(c, "GET / HTTP/1.0\r\n\r\n")
		if got, _ := io.ReadAll(c); !bytes.HasSuffix(got, sorry.Text) {
			t.Errorf("got %q", got)
		}
	})
}

// Slow clients are cut off, and while there are too many, others wait for their turn.
func TestSlowClientsAreCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newFakeListener()
		s := run(t, func(netip.AddrPort) (net.Listener, error) { return l, nil })
		s.Declare("web", map[netip.AddrPort]*Page{l.addr: sorry})
		began := time.Now()
		for i := range maxConns {
			go fmt.Fprintf(l.dial(), "GET /%d HTTP/1.1\r\n", i) // and never the rest
		}
		synctest.Wait()
		c := l.dial()
		go io.WriteString(c, "GET / HTTP/1.0\r\n\r\n")
		got, _ := io.ReadAll(c)
		if took := time.Since(began); !bytes.HasSuffix(got, sorry.Text) || took < headerTimeout || took > 2*headerTimeout {
			t.Errorf("got %q after %v", got, took)
		}

		c = l.dial()
		began = time.Now()
		go io.WriteString(c, "GET / HTTP/1.0\r\n\r\n") // and never reads
		time.Sleep(responseTimeout + time.Second)
		if got, err := io.ReadAll(c); err != nil || bytes.HasSuffix(got, sorry.Text) {
			t.Errorf("a client that does not read: got %q, %v after %v", got, err, time.Since(began))
		}
	})
}

// fakeListener accepts connections in memory, whose deadlines follow virtual time.
type fakeListener struct {
	addr  netip.AddrPort
	conns chan net.Conn
	done  context.Context
	close context.CancelFunc
}

func newFakeListener() *fakeListener {
	done, end := context.WithCancel(context.Background())
	return &fakeListener{addr: netip.MustParseAddrPort("10.0.0.1:20080"), conns: make(chan net.Conn), done: done, close: end}
}

func (l *fakeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return fakeConn{c, l}, nil
	case <-l.done.Done():
		return nil, net.ErrClosed
	}
}

func (l *fakeListener) Close() error   { l.close(); return nil }
func (l *fakeListener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.addr) }

// dial returns the client's end of a new connection.
func (l *fakeListener) dial() net.Conn {
	client, server := net.Pipe()
	go func() { l.conns <- server }()
	return client
}

type fakeConn struct {
	net.Conn
	l *fakeListener
}

func (c fakeConn) LocalAddr() net.Addr { return c.l.Addr() }
