package checks

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/secret"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// echoWith returns a server that sends each datagram back with text before it.
func echoWith(text string) func(*net.UDPConn, netip.AddrPort, []byte) {
	return func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		s.WriteToUDPAddrPort(append([]byte(text), data...), from)
	}
}

func TestUDP(t *testing.T) {
	silent := func(*net.UDPConn, netip.AddrPort, []byte) {}
	elsewhere := func(_ *net.UDPConn, from netip.AddrPort, data []byte) {
		other, err := net.Dial("udp", from.String())
		if err != nil {
			t.Error(err)
			return
		}
		other.Write(data)
		other.Close()
	}
	text := UDP{Send: []byte("ping"), Expect: []byte("ping")}
	tests := []struct {
		name   string
		check  UDP
		server func(*net.UDPConn, netip.AddrPort, []byte)
		want   check.Result
	}{
		{"an answer with the text", text, echoWith("> "), checktest.Passing("answer of 6 bytes")},
		{
			"an answer without it",
			UDP{Expect: []byte("pong")},
			echoWith("ping"),
			checktest.Fail(check.Body, `wrong response "ping": "pong" not found in 4 bytes`),
		},
		{
			"an answer that matches",
			UDP{Send: []byte("7"), ExpectMatch: regexp.MustCompile(`^v\d$`)},
			echoWith("v"),
			checktest.Pass,
		},
		{
			"an answer that does not",
			UDP{ExpectMatch: regexp.MustCompile(`^v\d$`)},
			echoWith("v"),
			checktest.Fail(check.Body, `wrong response "v": no match of "^v\\d$" in 1 bytes`),
		},
		{
			"an answer with the bytes",
			UDP{Send: []byte{0xff}, ExpectHex: parseHex(t, "00f.")},
			echoWith("\x00"),
			checktest.Pass,
		},
		{
			"an answer with others",
			UDP{ExpectHex: parseHex(t, "00f.")},
			echoWith("\x00\x0f"),
			checktest.Fail(check.Body, `wrong response "\x00\x0f": bytes 00f. not found in 2 bytes`),
		},
		{"any answer, to an empty datagram", UDP{Reply: true}, echoWith("x"), checktest.Passing("answer of 1 bytes")},
		{"an empty answer", UDP{Reply: true}, echoWith(""), checktest.Passing("answer of 0 bytes")},
		{
			"an answer that is too short",
			UDP{MinLength: 5},
			echoWith("four"),
			checktest.Fail(check.Body, "answer: 4 bytes, want 5 or more"),
		},
		{
			"an answer that is too long",
			UDP{MaxLength: 3},
			echoWith("four"),
			checktest.Fail(check.Body, "answer: 4 bytes, want at most 3"),
		},
		{
			"an answer of another length",
			UDP{MinLength: 1, MaxLength: 3},
			echoWith("four"),
			checktest.Fail(check.Body, "answer: 4 bytes, want 1 to 3"),
		},
		{
			"the largest response",
			UDP{Reply: true, MaxLength: maxDatagram},
			echoWith(strings.Repeat("x", maxDatagram)),
			checktest.Passing("answer of 65507 bytes"),
		},
		{"no answer", text, silent, checktest.Fail(check.Timeout, "no answer within 400ms (4 bytes sent)")},
		{
			"no response, and none is needed",
			UDP{},
			silent,
			check.Result{Outcome: check.Pass, NoReply: true, Reason: "not rejected"},
		},
		{"a response, although none is needed", UDP{}, echoWith("x"), checktest.Passing("answer of 1 bytes")},
		{
			"an answer from another address",
			text,
			elsewhere,
			checktest.Fail(check.Timeout, "no answer within 400ms (4 bytes sent)"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := servertest.UDP(t, tt.server)

			got := askWithoutLeaks(t, tt.check, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

// soaQuery is a query with ID 1234 for the SOA record of example (RFC 1035, 4.1).
const soaQuery = "04d2 0000 0001 0000 0000 0000 07 6578616d706c65 00 0006 0001"

func TestUDPWithNSD(t *testing.T) {
	servertest.Installed(t, "nsd")
	query, _ := parseHex(t, soaQuery).Bytes()
	c := UDP{Send: query, ExpectHex: parseHex(t, "04d2 8.0."), MinLength: 12}
	addr := nsd(t)

	got := ask(t, c, addr)
	checktest.Expect(t, got, checktest.Passing("answer of 101 bytes"))

	c.ExpectHex = parseHex(t, "04d3")
	got = ask(t, c, addr)
	expect(t, "cause", got.Cause, check.Body)
	expectMatch(t, "reason", got.Reason, `^wrong response "\\x04.*: bytes 04d3 not found in 101 bytes$`)
	timeout := checktest.Fail(check.Timeout, "no answer within 400ms (8 bytes sent)")

	got = checktest.AskFor(t, UDP{Send: []byte("no query"), Reply: true}, addr, timeout)
	checktest.Expect(t, got, timeout)
}

func TestUDPToAClosedPort(t *testing.T) {
	for _, c := range []UDP{{}, {Reply: true}, {Send: []byte("x"), Expect: []byte("y")}} {
		got := ask(t, c, servertest.Port(t))
		if got.Outcome != check.Fail || got.Cause != check.Refused {
			t.Errorf("%v: got %+v, want refused", c, got)
		}
	}
	ipv6Port := netip.AddrPortFrom(netip.IPv6Loopback(), servertest.Port(t).Port())

	got := ask(t, UDP{}, ipv6Port)
	checktest.Expect(t, got, checktest.Fail(check.Refused, "connection refused (0 bytes sent)"))
}

func TestUDPThatCannotBeSent(t *testing.T) {
	for _, tt := range []struct {
		addr string
		want check.Result
	}{
		{"127.255.255.255:9", checktest.Unknown("permission denied")}, // a broadcast
		{"[fe80::1%nosuch]:9", checktest.Unknown("interface nosuch: no such interface")},
	} {
		got := ask(t, UDP{}, netip.MustParseAddrPort(tt.addr))

		checktest.Expect(t, got, tt.want)
	}
}

// TestUDPCanceled checks that a canceled run is no pass, although no response was needed.
func TestUDPCanceled(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	addr := servertest.UDP(t, func(*net.UDPConn, netip.AddrPort, []byte) {
		cancel(errors.New("the policy is reloaded"))
	})
	checktest.LeavesNothing(t, func() {
		got := UDP{}.Check(ctx, check.Target{Addr: addr})

		checktest.Expect(t, got, checktest.Unknown("canceled: the policy is reloaded"))
	})
}

func TestUDPMistakes(t *testing.T) {
	for want, c := range map[string]UDP{
		"send: 65508 bytes":      {Send: make([]byte, maxDatagram+1)},
		"min_length -1: ":        {MinLength: -1},
		"max_length 65508: ":     {MaxLength: maxDatagram + 1},
		"max_length 3: is below": {MinLength: 4, MaxLength: 3},
		"interface ":             {Route: connect.Route{Interface: strings.Repeat("x", 16)}},
	} {
		expectOneMistake(t, c.Mistakes(), want)
	}
}

func TestUDPAcceptsSettingsAtTheirLimits(t *testing.T) {
	c := UDP{Send: make([]byte, maxDatagram), MinLength: maxDatagram, MaxLength: maxDatagram}

	expect(t, "error", c.Mistakes(), nil)
}

func TestUDPIdentity(t *testing.T) {
	for want, c := range map[string]UDP{
		"udp": {},
		"udp port=53 send=a reply expect=b expect_match=c expect_hex=00.. min_length=1 max_length=9": {
			Route:       connect.Route{Port: 53},
			Send:        []byte("a"),
			Reply:       true,
			Expect:      []byte("b"),
			ExpectMatch: regexp.MustCompile("c"),
			ExpectHex:   parseHex(t, "00.."), MinLength: 1, MaxLength: 9},
	} {
		expect(t, "identity", c.String(), secret.Identity(want))
	}
}
