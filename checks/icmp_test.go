package checks

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/checksum"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestICMP(t *testing.T) {
	servertest.AsRoot(t)
	for _, tt := range []struct {
		name  string
		check ICMP
		want  string // the beginning of the reason
		trips int
	}{
		{"one request", ICMP{}, "answered in ", 1},
		{"the first reply is enough", ICMP{Count: 3}, "answered in ", 1},
		{"five replies", ICMP{Count: 5, Replies: 5}, "5 of 5 answered, in ", 5},
		{"the smallest size", ICMP{Size: MinPingSize}, "answered in ", 1},
		{"the largest size", ICMP{Size: MaxPingSize}, "answered in ", 1},
		{"one hop", ICMP{TTL: 1}, "answered in ", 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if err := tt.check.Mistakes(); err != nil {
				t.Fatal(err)
			}
			for _, host := range []string{"127.0.0.1", "::1"} {
				checktest.LeavesNothing(t, func() {
					ctx, cancel := context.WithTimeout(t.Context(), checktest.Long)
					defer cancel()
					target := check.Target{Addr: netip.AddrPortFrom(netip.MustParseAddr(host), 80)}

					pong, got := tt.check.Ping(ctx, target)

					checktest.ExpectBut(t, got, checktest.Passing(tt.want))
					expect(t, "requests to "+host, pong.Sent, tt.trips)
					expect(t, "replies from "+host, len(pong.Trips), tt.trips)
					if trip := pong.Trips[0]; trip <= 0 || trip > checktest.Long {
						t.Errorf("%s: the round trip took %v, want a time within the timeout", host, trip)
					}
				})
			}
		})
	}
}

// TestConcurrentPings checks that runs do not count the replies of others.
func TestConcurrentPings(t *testing.T) {
	servertest.AsRoot(t)
	results := make(chan check.Result)
	c := check.Within(checktest.Long, ICMP{Count: 20, Replies: 20})
	for range 20 {
		go func() {
			results <- c.Check(t.Context(), check.Target{Addr: netip.MustParseAddrPort("127.0.0.1:0")})
		}()
	}
	for range 20 {
		checktest.ExpectBut(t, <-results, checktest.Passing("20 of 20 answered"))
	}
}

func TestICMPThatCannotBeSent(t *testing.T) {
	servertest.AsRoot(t)

	got := ask(t, ICMP{}, netip.MustParseAddrPort("[fe80::1%nosuch]:0"))
	checktest.Expect(t, got, checktest.Unknown("interface nosuch: no such interface"))

	c := ICMP{Route: connect.Route{Interface: "nosuch"}}

	got = ask(t, c, netip.MustParseAddrPort("192.0.2.1:80"))
	checktest.Expect(t, got, checktest.Unknown("interface nosuch: no such device"))
}

func TestICMPCanceled(t *testing.T) {
	servertest.AsRoot(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("the policy is reloaded"))

	got := ICMP{}.Check(ctx, check.Target{Addr: netip.MustParseAddrPort("127.0.0.1:0")})

	checktest.Expect(t, got, checktest.Unknown("canceled: the policy is reloaded"))
}

var pingData = []byte("sixteen bytes ok")

// waitingPinger returns a pinger that has sent two requests.
func waitingPinger(isRaw, isIPv6 bool) *pinger {
	return &pinger{isRaw: isRaw, isIPv6: isIPv6, id: 7, data: pingData, sentAt: []time.Time{time.Now(), time.Now()}}
}

// replyTo turns a request into its reply.
func replyTo(isIPv6 bool, request []byte) []byte {
	request[0] = reply4
	if isIPv6 {
		request[0] = reply6
	}
	return request
}

// validReply returns an IPv4 reply with the ID and the data of a [waitingPinger].
func validReply(sequence uint16) []byte {
	return replyTo(false, echoRequest(false, 7, sequence, pingData))
}

// withIPv4Header puts a header of 24 bytes, which includes an option, before a message.
func withIPv4Header(message []byte) []byte {
	return slices.Concat([]byte{0x46}, make([]byte, 23), message)
}

func TestMatchingReplies(t *testing.T) {
	for _, tt := range []struct {
		name   string
		p      *pinger
		packet []byte
		want   bool
	}{
		{"the reply", waitingPinger(false, false), validReply(1), true},
		{"the reply after its IP header", waitingPinger(true, false), withIPv4Header(validReply(0)), true},
		{"the reply of ICMPv6", waitingPinger(true, true), replyTo(true, echoRequest(true, 7, 0, pingData)), true},
		{"an ICMP reply for ICMPv6", waitingPinger(true, true), validReply(0), false},
		{"a request", waitingPinger(true, false), withIPv4Header(echoRequest(false, 7, 0, pingData)), false},
		{"a sequence number that was not sent", waitingPinger(false, false), validReply(2), false},
		{
			"another ID",
			waitingPinger(true, false),
			withIPv4Header(replyTo(false, echoRequest(false, 8, 0, pingData))),
			false,
		},
		{
			"an ID that the kernel chose",
			waitingPinger(false, false),
			replyTo(false, echoRequest(false, 8, 0, pingData)),
			true,
		},
		{
			"other data",
			waitingPinger(false, false),
			replyTo(false, echoRequest(false, 7, 0, []byte("sixteen bytes no"))),
			false,
		},
		{"data cut short", waitingPinger(false, false), validReply(0)[:20], false},
		{"a header cut short", waitingPinger(false, false), validReply(0)[:7], false},
		{"an IP header cut short", waitingPinger(true, false), withIPv4Header(nil)[:22], false},
		{"an empty packet", waitingPinger(true, false), nil, false},
	} {
		expect(t, tt.name, tt.p.accept(tt.packet), tt.want)
	}
}

func TestADuplicateReplyDoesNotCount(t *testing.T) {
	p := waitingPinger(false, false)

	expect(t, "the first reply is accepted", p.accept(validReply(1)), true)
	expect(t, "its duplicate is accepted", p.accept(validReply(1)), false)
	expect(t, "the other reply is accepted", p.accept(validReply(0)), true)
	expect(t, "round trips", len(p.Trips), 2)
}

func TestAnEchoRequestHasTheRightChecksum(t *testing.T) {
	for _, data := range []string{"", "x", "xyz", strings.Repeat("\xff", 65000)} {
		b := echoRequest(false, 0xffff, 0xffff, []byte(data))
		if len(b)%2 == 1 {
			b = append(b, 0)
		}
		if got := checksum.Of(b); got != 0 {
			t.Errorf("%d bytes: the checksum with its own is %#x, want 0", len(data), got)
		}
	}
}

func TestICMPMistakes(t *testing.T) {
	for want, c := range map[string]ICMP{
		"port 80: ICMP has no ports":               {Route: connect.Route{Port: 80}},
		"interface ":                               {Route: connect.Route{Interface: strings.Repeat("x", 16)}},
		"count 101: want 1 to 100":                 {Count: 101},
		"count -1: ":                               {Count: -1, Replies: -1},
		"replies 3: want 1 to count, which is 2":   {Count: 2, Replies: 3},
		"interval -1s: ":                           {Interval: -time.Second},
		"size 15: want 16 to 65000 bytes":          {Size: 15},
		"ttl 256: want 1 to 255":                   {TTL: 256},
		"count 1000: want 1 to 100\nsize 70000: w": {Count: 1000, Size: 70000},
	} {
		if err := c.Mistakes(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestICMPAcceptsSettingsAtTheirLimits(t *testing.T) {
	for _, c := range []ICMP{{Size: MinPingSize}, {Count: MaxPings, Replies: MaxPings, Size: MaxPingSize, TTL: 255}} {
		expect(t, c.String(), c.Mistakes(), nil)
	}
}

func TestTheReasonOfAPingHasTheMeanRoundTrip(t *testing.T) {
	for want, pong := range map[string]Pong{
		"answered in 1s":                    {Sent: 1, Trips: []time.Duration{time.Second}},
		"2 of 3 answered, in 2s on average": {Sent: 3, Trips: []time.Duration{time.Second, 3 * time.Second}},
	} {
		expect(t, "reason", pong.summary(), want)
	}
}

func TestOnlyAForbiddenPingSocketLeadsToARawOne(t *testing.T) {
	for err, want := range map[error]bool{
		os.NewSyscallError("socket", unix.EACCES):          true,
		os.NewSyscallError("socket", unix.EPROTONOSUPPORT): true,
		os.NewSyscallError("socket", unix.EMFILE):          false,
		unix.EACCES: false,
	} {
		expect(t, err.Error(), needsRawSocket(err), want)
	}
}

// The messages travel over UDP here, which needs no privileges.
func TestALostPingIsRepeatedAfterTheInterval(t *testing.T) {
	addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, request []byte) {
		isFirst := binary.BigEndian.Uint16(request[echoSequenceOffset:]) == 0
		if !isFirst {
			s.WriteToUDPAddrPort(replyTo(false, request), from)
		}
	})
	ctx, _ := checktest.Deadline(t)
	r := check.Start(ctx)
	socket, err := openDatagrams(r, connect.Route{}, addr, unix.SOCK_DGRAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.close()
	p := pinger{ICMP: ICMP{Count: 2, Interval: time.Millisecond}, socket: socket, buf: make([]byte, echoHeaderSize)}

	expect(t, "error after the lost request", p.exchange(r), nil)
	expect(t, "error after the second request", p.exchange(r), nil)

	expect(t, "requests", p.Sent, 2)
	expect(t, "replies", len(p.Trips), 1)
}

func TestICMPIdentity(t *testing.T) {
	for want, c := range map[string]ICMP{
		"icmp": {},
		"icmp source=127.0.0.2 count=3 replies=2 interval=50ms size=64 ttl=9": {
			Route: connect.Route{
				Source: netip.MustParseAddr("127.0.0.2"),
			}, Count: 3, Replies: 2, Interval: 50 * time.Millisecond, Size: 64, TTL: 9},
	} {
		expect(t, "identity", c.String(), want)
	}
}

// TestReplyFilter checks that the filter in the kernel accepts the replies that we accept.
func TestReplyFilter(t *testing.T) {
	for _, isIPv6 := range []bool{false, true} {
		vm, err := bpf.NewVM(replyFilter(isIPv6, 7))
		if err != nil {
			t.Fatal(err)
		}
		for name, tt := range map[string]struct {
			message []byte
			want    bool
		}{
			"a reply":            {replyTo(isIPv6, echoRequest(isIPv6, 7, 0, nil)), true},
			"a reply to another": {replyTo(isIPv6, echoRequest(isIPv6, 8, 0, nil)), false},
			"a request":          {echoRequest(isIPv6, 7, 0, nil), false},
			"a short message":    {[]byte{reply4, 0, 0}, false},
		} {
			packet := tt.message
			if !isIPv6 {
				packet = withIPv4Header(packet)
			}
			if n, err := vm.Run(packet); err != nil || (n > 0) != tt.want {
				t.Errorf("%s, ICMPv6 %v: %d bytes are taken, %v; want %v", name, isIPv6, n, err, tt.want)
			}
		}
	}
}

// FuzzEchoReply checks that only replies with our data are accepted.
func FuzzEchoReply(f *testing.F) {
	f.Add([]byte{}, false, false)
	f.Add(replyTo(true, echoRequest(true, 7, 1, pingData)), true, true)
	f.Add(slices.Concat([]byte{0x45}, make([]byte, minIPv4Header-1), validReply(1)), true, false)
	f.Fuzz(func(t *testing.T, packet []byte, isRaw, isIPv6 bool) {
		p := waitingPinger(isRaw, isIPv6)
		isAccepted := p.accept(packet)
		if isAccepted && !bytes.HasSuffix(packet, pingData) {
			t.Errorf("%x is accepted, want only replies with our data", packet)
		}
		if rest := skipIPv4Header(packet); len(rest) > 0 {
			expect(t, "IP version", packet[0]>>4, 4)
			expect(t, "skipped bytes", len(packet)-len(rest), int(packet[0]&15)*4)
		}
		if reply, ok := readEchoReply(isIPv6, packet); ok {
			expect(t, "ID", reply.id, binary.BigEndian.Uint16(packet[4:]))
			expect(t, "data", reply.data, packet[8:])
		}
	})
}
