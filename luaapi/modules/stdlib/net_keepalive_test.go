package stdlib

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-resty/resty/v2"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/tlsclient"
	"luavs/luaapi/bind/host"
)

// silenceLimit returns after how long the kernel gives up an idle connection to a silent server, or 0 for never.
func silenceLimit(t *testing.T, conn net.Conn) time.Duration {
	t.Helper()
	raw, err := conn.(*net.TCPConn).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	option := func(level, name int) (value int) {
		closed := raw.Control(func(fd uintptr) { value, err = syscall.GetsockoptInt(int(fd), level, name) })
		if closed != nil || err != nil {
			t.Fatal(closed, err)
		}
		return value
	}
	if option(syscall.SOL_SOCKET, syscall.SO_KEEPALIVE) == 0 {
		return 0
	}
	idle := option(syscall.SOL_TCP, syscall.TCP_KEEPIDLE)
	probing := option(syscall.SOL_TCP, syscall.TCP_KEEPCNT) * option(syscall.SOL_TCP, syscall.TCP_KEEPINTVL)
	return time.Duration(idle+probing) * time.Second
}

// expectKeepAliveOutsideChecks uses a connection in a check, and then outside one.
func expectKeepAliveOutsideChecks(t *testing.T, use func(context.Context) (net.Conn, error)) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	for _, tt := range []struct {
		name string
		ctx  context.Context
		want time.Duration
	}{
		{"a check", host.WithScriptDeadline(ctx), 0},
		{"a job", ctx, 150 * time.Second},
	} {
		conn, err := use(tt.ctx)
		if err != nil {
			t.Fatal(err)
		}
		got := silenceLimit(t, conn)
		if got != tt.want {
			t.Errorf("the keepalive of %s gives up after %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestKeepAliveOfTCP(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	dialer := &socketDialer{Slots: &host.Slots{Most: 2}}

	expectKeepAliveOutsideChecks(t, func(ctx context.Context) (net.Conn, error) {
		s, err := dialer.dialStream(ctx, dialOptions{addr: server.Listener.Addr().String(), timeout: time.Hour})
		if err != nil {
			return nil, err
		}
		return s.raw, nil
	})
}

func TestKeepAliveOfAnHTTPConnectionThatACheckHasOpened(t *testing.T) {
	servers := map[string]func(http.Handler) *httptest.Server{"http": httptest.NewServer, "https": httptest.NewTLSServer}
	for name, start := range servers {
		t.Run(name, func(t *testing.T) {
			server := start(http.NotFoundHandler())
			defer server.Close()
			conn, err := connect.Route{}.Dialer().Dial("tcp", server.Listener.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			request := requestOver(conn, server.URL)

			expectKeepAliveOutsideChecks(t, func(ctx context.Context) (net.Conn, error) {
				_, err := request.do(ctx)
				return conn, err
			})
		})
	}
}

func requestOver(conn net.Conn, url string) *httpRequest {
	wire := tlsclient.NewHTTPTransport(func(context.Context, string, string) (net.Conn, error) { return conn, nil }, nil)
	wire.TLSClientConfig = &tls.Config{InsecureSkipVerify: true}
	client := resty.NewWithClient(&http.Client{Transport: wire})
	return &httpRequest{method: "GET", url: url, client: client, timeout: time.Hour, maxBody: defaultMaxBody}
}

// A lostConn is a connection whose keepalives have got no response.
type lostConn struct{ net.Conn }

func (lostConn) Read([]byte) (int, error) { return 0, &net.OpError{Op: "read", Err: syscall.ETIMEDOUT} }

func (lostConn) Write([]byte) (int, error) {
	return 0, &net.OpError{Op: "write", Err: syscall.ETIMEDOUT}
}

func TestFailedKeepAliveIsNotTheTimeoutOfTheCall(t *testing.T) {
	ctx := t.Context()
	pipe, _ := net.Pipe()
	conn := lostConn{pipe}
	s := &stream{socket: newSocket(ctx, "server", conn, &host.Slots{}), conn: conn}
	expectLost := func(call string, err error, want check.Cause) {
		failure, ok := errors.AsType[*host.Failure](err)
		if !ok || failure.Cause != want || strings.Contains(failure.Reason, "within") {
			t.Errorf("%s: got %#v, want the cause %s and a reason without the timeout", call, err, want)
		}
	}

	_, err := s.take(ctx, FindLine, MaxReceived, time.Hour)
	expectLost("receive", err, check.Unreachable)
	err = s.send(ctx, []byte("PING"), time.Hour)
	expectLost("send", err, check.Unreachable)
	_, err = requestOver(conn, "http://server").do(ctx)
	expectLost("http", err, check.Timeout)
}
