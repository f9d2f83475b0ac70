package checks_test

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/lib"
	"luavs/luaapi/policy"
)

// These tests apply to every check of the library, which consists of the Lua files in lib/check.

// tcpChecks and udpChecks have at least one example of each check. A test replaces %s with further fields.
var (
	tcpChecks = []string{
		`check.amqp { %s }`,
		`check.ftp { user = "u", %s }`,
		`check.imap { user = "u", %s }`,
		`check.ldap { %s }`,
		`check.memcached { %s }`,
		`check.mysql { %s }`,
		`check.nntp { group = "g", %s }`,
		`check.patroni { %s }`,
		pop3Check,
		`check.postgresql { %s }`,
		`check.redis { role = "master", %s }`,
		`check.sip { transport = "tcp", %s }`,
		`check.smtp { %s }`,
	}
	udpChecks = []string{
		`check.ntp { %s }`,
		`check.radius { secret = "s", user = "u", %s }`,
		`check.radius { secret = "s", %s }`,
		`check.sip { %s }`,
	}
)

const pop3Check = `check.pop3 { user = "u", %s }`

// libraryChecks returns the names of the checks in the library, such as "check.redis".
func libraryChecks() []string {
	return slices.DeleteFunc(lib.Names(), func(name string) bool { return !strings.HasPrefix(name, "check.") })
}

func TestEachLibraryCheckIsTested(t *testing.T) {
	examples := strings.Join(slices.Concat(tcpChecks, udpChecks), " ")
	for _, name := range libraryChecks() {
		if !strings.Contains(examples, name+" ") {
			t.Errorf("%s has no example, want one in tcpChecks or udpChecks", name)
		}
	}
}

// Users print these files with "luavs lib" and take them as models for their own checks.
func TestLibraryChecksAreDescribed(t *testing.T) {
	for _, name := range libraryChecks() {
		text, err := policy.LibraryText(name)
		if err != nil {
			t.Fatal(err)
		}

		firstLine, _, _ := strings.Cut(string(text), "\n")
		policytest.ExpectPrefix(t, "the first line of "+name, firstLine, "-- "+name+": ")
	}
}

// A brokenServer is a server that every check must reject, for one of the listed causes.
type brokenServer struct {
	name, addr string
	wantCauses []check.Cause

	// validFor is a check whose protocol the server happens to follow, and which is therefore not run.
	validFor string
}

// expectAllToFail runs checks against the server. They run concurrently, because many of them wait for their timeout.
func (s brokenServer) expectAllToFail(t *testing.T, checkFormats []string) {
	// A short timeout could expire on a busy machine, so it is used only where a timeout is an acceptable result.
	timeout := `timeout = "20s"`
	if slices.Contains(s.wantCauses, check.Timeout) {
		timeout = `timeout = "300ms"`
	}

	fields := fmt.Sprintf("%s, port = %d", timeout, netip.MustParseAddrPort(s.addr).Port())

	var runs sync.WaitGroup
	defer runs.Wait()
	for _, format := range checkFormats {
		if format == s.validFor {
			continue
		}
		src := fmt.Sprintf(format, fields)
		decl := policytest.LoadCheck(t, s.addr, src)

		runs.Go(func() {
			result := runCheck(t, decl, s.addr)

			failedAsExpected := result.Outcome == check.Fail && slices.Contains(s.wantCauses, result.Cause)
			if !failedAsExpected {
				t.Errorf("%s: got %q, want a failure with a cause in %q", src, describeResult(result), s.wantCauses)
			}
		})
	}
}

// serveEndlessly starts a TCP server that repeats text until the client disconnects, and returns its address.
func serveEndlessly(t *testing.T, text string) string {
	const chunkSize = 4096
	chunk := []byte(strings.Repeat(text, 1+chunkSize/len(text)))
	return luatest.Listener(t, func(conn net.Conn) {
		for {
			if _, err := conn.Write(chunk); err != nil {
				return
			}
		}
	})
}

// Whatever a server sends, a check fails in time and blames the server. It never passes, and never raises a Lua error.
func TestLibraryChecksFailOnBrokenTCPServers(t *testing.T) {
	t.Parallel()
	const (
		sshGreeting  = "SSH-2.0-OpenSSH_9.2p1 Debian-2+deb12u3\r\n"
		httpResponse = "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"
	)
	// A check may recognise wrong data, or may still be waiting for the end of a message when its time is up. Some of
	// the data also reads as an error status in one of the protocols.
	invalid := []check.Cause{check.Protocol, check.Timeout}
	invalidOrStatus := []check.Cause{check.Protocol, check.Timeout, check.Status}

	servers := []brokenServer{
		{name: "a closed port", addr: closedPort, wantCauses: []check.Cause{check.Refused}},
		{name: "silence", addr: serveCannedResponse(t, ""), wantCauses: []check.Cause{check.Timeout}},
		{
			name:       "an immediate disconnect",
			addr:       luatest.Listener(t, func(net.Conn) {}),
			wantCauses: []check.Cause{check.Protocol, check.Refused},
		},
		{name: "SSH", addr: serveCannedResponse(t, sshGreeting), wantCauses: invalid},
		{name: "HTTP", addr: serveCannedResponse(t, httpResponse), wantCauses: invalid},
		{name: "zeros", addr: serveCannedResponse(t, strings.Repeat("\x00", 1000)), wantCauses: invalid},
		{name: "high bytes", addr: serveCannedResponse(t, strings.Repeat("\xff", 1000)), wantCauses: invalidOrStatus},
		{name: "endless bytes", addr: serveEndlessly(t, "x"), wantCauses: invalid},
		{name: "endless lines", addr: serveEndlessly(t, "x\r\n"), wantCauses: invalid},
		{name: "an endless greeting", addr: serveEndlessly(t, "220-x\r\n"), wantCauses: invalidOrStatus},
		{name: "endless untagged IMAP lines", addr: serveEndlessly(t, "* OK x\r\n"), wantCauses: invalidOrStatus},
		{name: "endless +OK", addr: serveEndlessly(t, "+OK x\r\n"), wantCauses: invalidOrStatus, validFor: pop3Check},
	}
	for _, server := range servers {
		t.Run(server.name, func(t *testing.T) { server.expectAllToFail(t, tcpChecks) })
	}
}

func TestLibraryChecksFailOnBrokenUDPServers(t *testing.T) {
	t.Parallel()
	// The server does not reply at all if the reply is nil.
	replyingWith := func(reply []byte) string {
		return luatest.DatagramServer(t, func([]byte) []byte { return reply })
	}
	echo := luatest.DatagramServer(t, func(request []byte) []byte { return request })
	invalid := []check.Cause{check.Protocol}

	servers := []brokenServer{
		{name: "a closed port", addr: closedPort, wantCauses: []check.Cause{check.Refused}},
		{name: "silence", addr: replyingWith(nil), wantCauses: []check.Cause{check.Timeout}},
		{name: "an echo", addr: echo, wantCauses: invalid},
		{name: "an empty datagram", addr: replyingWith([]byte{}), wantCauses: invalid},
		{name: "garbage", addr: replyingWith([]byte(strings.Repeat("garbage ", 50))), wantCauses: invalid},
		{name: "a huge datagram", addr: replyingWith(make([]byte, 60000)), wantCauses: invalid},
	}
	for _, server := range servers {
		t.Run(server.name, func(t *testing.T) { server.expectAllToFail(t, udpChecks) })
	}
}
