package stdlib

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-resty/resty/v2"

	"luavs/checks/check"
	"luavs/checks/tlsclient"
	"luavs/luaapi/bind/host"
)

func TestHTTPTransportsAreBounded(t *testing.T) {
	clients := newHTTPClients(nil)
	for i := range 3 * maxTransports {
		clients.client(transport{tls: tlsclient.TLSSettings{ServerName: fmt.Sprint(i)}}, &tlsclient.Cache{})
		if n := len(clients.all); n > maxTransports {
			t.Fatalf("%d transports, want at most %d", n, maxTransports)
		}
	}
}

func TestHTTPTakesNoProxyFromTheEnvironment(t *testing.T) {
	t.Setenv("http_proxy", "http://127.0.0.1:1")
	t.Setenv("HTTP_PROXY", "http://127.0.0.1:1")
	client := newHTTPClient(transport{}, &tls.Config{})
	if client.GetClient().Transport.(spaceEscaper).next.(*http.Transport).Proxy != nil {
		t.Error("the transport asks the environment for a proxy")
	}
}

func TestCausesOfFailedRequests(t *testing.T) {
	for want, err := range map[check.Cause]error{
		check.Unreachable: &net.OpError{Op: "dial", Err: &net.DNSError{Err: "no such host", Name: "x"}},
		check.Refused:     &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED},
		check.TLS:         &net.OpError{Op: "remote error", Err: errors.New("tls: bad certificate")},
		check.Local:       &net.OpError{Op: "dial", Err: syscall.EMFILE},
		check.Protocol:    io.ErrUnexpectedEOF,
	} {
		if got := httpCause(err); got != want {
			t.Errorf("%v: %s, want %s", err, got, want)
		}
	}
}

// servePipe responds to each request on conn with the number of the connection and the size of the request's body.
func servePipe(conn net.Conn, number int) {
	defer conn.Close()
	for reader := bufio.NewReader(conn); ; {
		request, err := http.ReadRequest(reader)
		if err != nil {
			return
		}
		size, _ := io.Copy(io.Discard, request.Body)
		body := fmt.Sprint(number, size)
		fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
	}
}

// A pipeFrom is a connection that claims an address for its peer.
type pipeFrom struct {
	net.Conn
	peer netip.AddrPort
}

func (p pipeFrom) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(p.peer) }

// No name here needs a name server.
func TestAJobReplacesAConnectionOnceItsNameHasMoved(t *testing.T) {
	for name, tt := range map[string]struct {
		host, peer string
		want       []int // the connection of each request, of which there is one every five seconds
	}{
		"the name has moved": {"localhost", "127.0.0.2:80", []int{1, 1, 2, 2, 3}},
		"it has the address": {"localhost", "127.0.0.1:80", []int{1, 1, 1, 1, 1}},
		"the lookup fails":   {"no..name", "127.0.0.2:80", []int{1, 1, 1, 1, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			// The resolver makes channels at its first use, which must not belong to the virtual time.
			net.DefaultResolver.LookupHost(t.Context(), "localhost")
			synctest.Test(t, func(t *testing.T) {
				opened := 0
				wire := tlsclient.NewHTTPTransport(func(context.Context, string, string) (net.Conn, error) {
					near, far := net.Pipe()
					opened++
					go servePipe(far, opened)
					return pipeFrom{near, netip.MustParseAddrPort(tt.peer)}, nil
				}, nil)
				defer wire.CloseIdleConnections()
				client := resty.NewWithClient(&http.Client{Transport: wire})

				for i, number := range tt.want {
					r := &httpRequest{method: "POST", url: "http://" + tt.host, body: make([]byte, 1<<16), client: client}
					r.timeout, r.maxBody = time.Minute, defaultMaxBody
					response, err := r.do(t.Context())
					if want := fmt.Sprint(number, len(r.body)); string(response.body) != want {
						t.Fatalf("request %d: got %q and %v, want %q", i, response.body, err, want)
					}
					time.Sleep(5 * time.Second)
				}
			})
		})
	}
}

func TestOnlyACheckReplacesAConnectionAfterThirtySeconds(t *testing.T) {
	asJob := func(ctx context.Context) context.Context { return ctx }
	tests := []struct {
		name     string
		enter    func(context.Context) context.Context
		bodySize int
		want     []int // the connection of each request, of which there is one every ten seconds
	}{
		{"a check", host.WithScriptDeadline, 0, []int{1, 1, 1, 2, 2, 2, 3}},
		{"a check with a small body", host.WithScriptDeadline, 10, []int{1, 1, 1, 2}},
		{"a check with a large body", host.WithCheckDeadline, 1 << 16, []int{1, 1, 1, 2}},
		{"a job", asJob, 0, []int{1, 1, 1, 1, 1}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				opened := 0
				wire := tlsclient.NewHTTPTransport(func(context.Context, string, string) (net.Conn, error) {
					near, far := net.Pipe()
					opened++
					go servePipe(far, opened)
					return near, nil
				}, nil)
				defer wire.CloseIdleConnections()
				client := resty.NewWithClient(&http.Client{Transport: wire})

				for i, number := range tt.want {
					r := &httpRequest{method: "POST", url: "http://127.0.0.1", body: make([]byte, tt.bodySize), client: client}
					r.timeout, r.maxBody = time.Minute, defaultMaxBody
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					response, err := r.do(tt.enter(ctx))
					cancel()
					if want := fmt.Sprint(number, tt.bodySize); string(response.body) != want {
						t.Fatalf("request %d: got %q and %v, want %q", i, response.body, err, want)
					}
					time.Sleep(10 * time.Second)
				}
			})
		})
	}
}
