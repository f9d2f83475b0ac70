package checks

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/secret"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

var ping = TCP{Send: []byte("PING\r\n"), Expect: []byte("+PONG\r\n")}

func TestTCP(t *testing.T) {
	banner := TCP{ExpectMatch: regexp.MustCompile(`^220 .*ESMTP`)}
	both := TCP{Expect: []byte("ok"), ExpectMatch: regexp.MustCompile(`v\d`)}
	tests := []struct {
		name   string
		check  TCP
		server func(*net.TCPConn)
		want   check.Result
	}{
		{"a connection", TCP{}, checktest.Hold, checktest.Passing("connected")},
		{"a connection that the server closes", TCP{}, checktest.Closes, checktest.Pass},
		{
			"the expected response",
			ping,
			checktest.Answers("+PONG\r\n", checktest.Hold),
			checktest.Passing("answer as expected"),
		},
		{
			"the expected response among other text",
			ping,
			checktest.Answers("hello +PONG\r\nbye", checktest.Hold),
			checktest.Pass,
		},
		{"a banner matches", banner, checktest.Greets("220 mail ESMTP\r\n", checktest.Hold), checktest.Pass},
		{
			"a banner does not match",
			banner,
			checktest.Greets("554 go away\r\n", checktest.Closes),
			checktest.Fail(check.Body,
				`wrong response "554 go away\r\n": no match of "^220 .*ESMTP" in 13 bytes, then the server closed`),
		},
		{"text and pattern match", both, checktest.Greets("ok v1\n", checktest.Hold), checktest.Pass},
		{
			"the text matches and the pattern does not",
			both,
			checktest.Greets("ok v\n", checktest.Closes),
			checktest.Fail(check.Body,
				`wrong response "ok v\n": no match of "v\\d" in 5 bytes, then the server closed`),
		},
		{
			"the pattern matches and the text does not",
			both,
			checktest.Greets("v1\n", checktest.Closes),
			checktest.Fail(check.Body, `wrong response "v1\n": "ok" not found in 3 bytes, then the server closed`),
		},
		{
			"a wrong response, and the connection stays open",
			ping,
			checktest.Answers("-ERR\r\n", checktest.Hold),
			checktest.Fail(check.Timeout,
				`wrong response "-ERR\r\n": "+PONG\r\n" not found in 6 bytes before the timeout`),
		},
		{
			"no response",
			ping,
			checktest.Hold,
			checktest.Fail(check.Timeout,
				"no answer within 400ms (connected, 6 bytes sent, 0 bytes received, not what is expected)"),
		},
		{
			"a close without a response",
			ping,
			checktest.Answers("", checktest.Closes),
			checktest.Fail(check.Body, `answer: "+PONG\r\n" not found in 0 bytes, then the server closed`),
		},
		{
			"a reset",
			ping,
			checktest.Answers("", checktest.Reset),
			checktest.Fail(check.Refused,
				"connection reset by peer (connected, 6 bytes sent, 0 bytes received, not what is expected)"),
		},
		{
			"an endless response",
			ping,
			checktest.Endless("x"),
			checktest.Fail(check.Body,
				`wrong response "`+strings.Repeat("x", 57)+`...": "+PONG\r\n" not found in the first 65536 bytes`),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, tt.server)

			got := askWithoutLeaks(t, tt.check, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

func TestTCPResponseInPieces(t *testing.T) {
	answer := iotest.OneByteReader(strings.NewReader("hello\r\n+PONG\r\n"))

	got := checktest.Judge(t, ping, answer)

	checktest.Expect(t, got, checktest.Passing("answer as expected"))
}

func TestTCPToAnotherAddress(t *testing.T) {
	open := checktest.Serve(t, checktest.Hold)
	closed := servertest.Port(t)
	unreachable := netip.AddrPortFrom(netip.MustParseAddr("127.255.255.255"), open.Port())
	for _, tt := range []struct {
		name   string
		route  connect.Route
		server netip.AddrPort
		want   check.Result
	}{
		{"an open port", connect.Route{Port: open.Port()}, closed, checktest.Pass},
		{
			"a closed port",
			connect.Route{Port: closed.Port()},
			open,
			checktest.Fail(check.Refused, "connection refused"),
		},
		{"another host", connect.Route{Addr: open.Addr()}, unreachable, checktest.Pass},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := ask(t, TCP{Route: tt.route}, tt.server)

			checktest.Expect(t, got, tt.want)
		})
	}
}

func TestTCPNotConnected(t *testing.T) {
	tests := []struct {
		name string
		addr netip.AddrPort
		want check.Result
	}{
		{"a closed port", servertest.Port(t), checktest.Fail(check.Refused, "connection refused")},
		{"a full backlog", checktest.Full(t), checktest.Fail(check.Timeout, "no answer within 400ms (not connected)")},
		{
			"a broadcast address",
			netip.MustParseAddrPort("127.255.255.255:80"),
			checktest.Fail(check.Unreachable, "network is unreachable"),
		},
		{
			"an unknown interface",
			netip.MustParseAddrPort("[fe80::1%nosuch]:80"),
			checktest.Unknown("interface nosuch: no such interface"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got := askWithoutLeaks(t, TCP{}, tt.addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

func TestTCPWithoutFreeDescriptors(t *testing.T) {
	addr := checktest.Serve(t, checktest.Hold)
	// The first run opens the descriptors of the runtime's poller.
	got := ask(t, TCP{}, addr)
	checktest.Expect(t, got, checktest.Pass)

	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &before); err != nil {
		t.Fatal(err)
	}
	limit := before
	limit.Cur = 3
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	got = ask(t, TCP{}, addr)
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &before); err != nil {
		t.Fatal(err)
	}
	checktest.Expect(t, got,
		checktest.Unknown("too many open files: raise the limit of open files (LimitNOFILE in systemd, ulimit -n)"))
}

func TestTCPCanceled(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		c.Read(make([]byte, 16))
		cancel(errors.New("the policy is reloaded"))
		checktest.Hold(c)
	})
	checktest.LeavesNothing(t, func() {
		got := ping.Check(ctx, check.Target{Addr: addr})
		checktest.Expect(t, got, checktest.Unknown("canceled: the policy is reloaded"))
	})

	got := ping.Check(ctx, check.Target{Addr: addr})
	checktest.Expect(t, got, checktest.Unknown("canceled: the policy is reloaded"))
}

func TestTCPTimeoutWithoutACause(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), checktest.Short)
	defer cancel()

	got := TCP{}.Check(ctx, check.Target{Addr: checktest.Full(t)})

	checktest.Expect(t, got, checktest.Fail(check.Timeout, "no answer in time (not connected)"))
}

// TestTCPClosesWithoutReset has a server that sends more than the check reads. It must see the end of the stream: if
// unread data was left at the close, the kernel would send a reset.
func TestTCPClosesWithoutReset(t *testing.T) {
	ended := make(chan error, 1)
	addr := checktest.Serve(t, func(c *net.TCPConn) {
		io.WriteString(c, "ready\n"+strings.Repeat("more\n", 1000))
		_, err := io.Copy(io.Discard, c)
		ended <- err
	})

	got := ask(t, TCP{Expect: []byte("ready")}, addr)

	checktest.Expect(t, got, checktest.Pass)
	if err := <-ended; err != nil {
		t.Errorf("the server saw %v, want a plain end", err)
	}
}

func TestTCPIdentity(t *testing.T) {
	tests := map[string]TCP{
		`tcp`:                                      {},
		`tcp port=6379`:                            {Route: connect.Route{Port: 6379}},
		`tcp addr=::1 port=1`:                      {Route: connect.Route{Addr: netip.MustParseAddr("::1"), Port: 1}},
		`tcp send="PING\r\n" expect=+PONG`:         {Send: []byte("PING\r\n"), Expect: []byte("+PONG")},
		`tcp expect_match="^220 "`:                 {ExpectMatch: regexp.MustCompile(`^220 `)},
		`tcp send=sha256:9537c5fdf120482f7d58d25e`: {Send: []byte(strings.Repeat("x", 65))},
	}
	for want, c := range tests {
		expect(t, "identity", c.String(), secret.Identity(want))
	}
}

// FuzzTCPResponse checks that a response passes if and only if its first [check.DefaultLimit] bytes contain the text.
func FuzzTCPResponse(f *testing.F) {
	f.Add([]byte("+PONG\r\n"), []byte("PONG"))
	f.Add([]byte(""), []byte(""))
	f.Add(bytes.Repeat([]byte("x"), check.DefaultLimit+1), []byte("y"))
	f.Fuzz(func(t *testing.T, data, text []byte) {
		got := checktest.Judge(t, TCP{Send: []byte("x"), Expect: text}, iotest.HalfReader(bytes.NewReader(data)))
		containsText := bytes.Contains(data[:min(len(data), check.DefaultLimit)], text)
		expect(t, "the check passes", got.Outcome == check.Pass, containsText)
	})
}
