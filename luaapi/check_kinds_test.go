package luaapi

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine"
	"luavs/luaapi/scripttest"
)

// resultFrom returns the result of a check, such as `check.redis { role = "master" }`, against a server.
func resultFrom(t *testing.T, addr, check string) checks.Result {
	t.Helper()
	return runCheck(t, loadCheck(t, addr, check), addr)
}

// loadCheck returns a check of a server, as a policy declares it.
func loadCheck(t *testing.T, addr, check string) engine.Check {
	t.Helper()
	src := fmt.Sprintf("virtual_server %q { check = %s, real_server %q }", "10.0.0.1:80", check, addr)
	return load(t, "policy.lua", src, Options{}).Config().Services[0].Servers[0].Checks[0]
}

// runCheck runs a check as the engine does. Timeouts of a second or more become a minute, because a
// busy machine makes servers slow. Tests that expect a timeout use shorter ones.
func runCheck(t *testing.T, c engine.Check, addr string) checks.Result {
	t.Helper()
	if c.Timeout >= time.Second {
		return runCheckWithin(t, c, addr, time.Minute)
	}
	return runCheckWithin(t, c, addr, c.Timeout)
}

func runCheckWithin(t *testing.T, c engine.Check, addr string, timeout time.Duration) checks.Result {
	ctx, cancel := context.WithTimeoutCause(t.Context(), timeout, fmt.Errorf("no answer within %v", timeout))
	defer cancel()
	return c.Probe.Check(ctx, checks.Target{Addr: netip.MustParseAddrPort(addr), Service: "tcp 10.0.0.1:80"})
}

// describeResult returns a result as "pass", or "fail CAUSE: REASON".
func describeResult(r checks.Result) string {
	if r.Outcome == checks.Pass {
		return "pass"
	}
	return fmt.Sprintf("%v %s: %s", r.Outcome, r.Cause, r.Reason)
}

// expectResult runs a check and compares the beginning of its result.
func expectResult(t *testing.T, addr, check, want string) {
	t.Helper()
	if got := describeResult(resultFrom(t, addr, check)); !strings.HasPrefix(got, want) {
		t.Errorf("%s: %s\nwant %s", check, got, want)
	}
}

// The checks of the library, with a place for the timeout.
var tcpChecks = []string{
	`check.amqp { %s }`, `check.ftp { user = "u", %s }`, `check.imap { user = "u", %s }`, `check.ldap { %s }`,
	`check.memcached { %s }`, `check.mysql { %s }`, `check.nntp { group = "g", %s }`, `check.pop3 { user = "u", %s }`,
	`check.postgresql { %s }`, `check.redis { role = "master", %s }`, `check.sip { transport = "tcp", %s }`, `check.smtp { %s }`,
}

var udpChecks = []string{`check.ntp { %s }`, `check.radius { secret = "s", user = "u", %s }`, `check.radius { secret = "s", %s }`, `check.sip { %s }`}

func TestEachLibraryCheckIsTested(t *testing.T) {
	tested := strings.Join(append(tcpChecks, udpChecks...), " ")
	for _, kind := range libraryNames("check.") {
		if !strings.Contains(tested, "check."+kind+" ") {
			t.Errorf("check.%s is not tested", kind)
		}
	}
}

func TestLibraryChecksAreShort(t *testing.T) {
	for _, kind := range libraryNames("check.") {
		text, err := LibraryText("check." + kind)
		if err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(string(text), "\n"); n >= 60 {
			t.Errorf("check.%s has %d lines, want fewer than 60", kind, n)
		}
		if !strings.HasPrefix(string(text), "-- check."+kind+": ") {
			t.Errorf("check.%s does not begin with a comment that describes it", kind)
		}
	}
}

// brokenServers returns servers that no check accepts, and the possible causes of its failure.
func brokenServers(t *testing.T) map[string]struct{ addr, causes string } {
	forever := func(text string) func(net.Conn) {
		return func(c net.Conn) {
			data := []byte(strings.Repeat(text, 1+4096/len(text)))
			for {
				if _, err := c.Write(data); err != nil {
					return
				}
			}
		}
	}
	then := func(text string) func(net.Conn) {
		return func(c net.Conn) {
			io.WriteString(c, text)
			io.Copy(io.Discard, c)
		}
	}
	return map[string]struct{ addr, causes string }{
		"a closed port":             {"127.0.0.1:1", "refused"},
		"silence":                   {scripttest.Listener(t, then("")), "timeout"},
		"a server that closes":      {scripttest.Listener(t, func(net.Conn) {}), "protocol refused"},
		"SSH":                       {scripttest.Listener(t, then("SSH-2.0-OpenSSH_9.2p1 Debian-2+deb12u3\r\n")), "protocol timeout"},
		"HTTP":                      {scripttest.Listener(t, then("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n")), "protocol timeout"},
		"zeros":                     {scripttest.Listener(t, then(strings.Repeat("\x00", 1000))), "protocol timeout"},
		"high bytes":                {scripttest.Listener(t, then(strings.Repeat("\xff", 1000))), "protocol timeout status"},
		"bytes without end":         {scripttest.Listener(t, forever("x")), "protocol timeout"},
		"lines without end":         {scripttest.Listener(t, forever("x\r\n")), "protocol timeout"},
		"a greeting without end":    {scripttest.Listener(t, forever("220-x\r\n")), "protocol timeout status"},
		"an untagged flood":         {scripttest.Listener(t, forever("* OK x\r\n")), "protocol timeout status"},
		"the same answer each time": {scripttest.Listener(t, forever("+OK x\r\n")), "protocol timeout status"},
	}
}

// timeoutOf returns a short timeout if the run is expected to reach it, and otherwise one that
// is long enough for a busy machine.
func timeoutOf(causes string) string {
	if strings.Contains(causes, "timeout") {
		return `timeout = "300ms"`
	}
	return `timeout = "20s"`
}

// Against any broken server, a check fails in time with a fitting cause. It never passes, and
// never raises an error.
func TestProbesOfBrokenServers(t *testing.T) {
	for name, server := range brokenServers(t) {
		for _, check := range tcpChecks {
			t.Run(name+"/"+check, func(t *testing.T) {
				t.Parallel()
				// A POP3 server that answers +OK to everything passes.
				if name == "the same answer each time" && strings.Contains(check, "pop3") {
					return
				}
				r := resultFrom(t, server.addr, fmt.Sprintf(check, timeoutOf(server.causes)))
				if r.Outcome != checks.Fail || !strings.Contains(server.causes, string(r.Cause)) {
					t.Errorf("%v %s %q, want it to fail with %s", r.Outcome, r.Cause, r.Reason, server.causes)
				}
			})
		}
	}
}

func TestProbesOfBrokenDatagrams(t *testing.T) {
	for name, server := range map[string]struct{ addr, cause string }{
		"a closed port": {"127.0.0.1:1", "refused"},
		"silence":       {scripttest.DatagramServer(t, func([]byte) []byte { return nil }), "timeout"},
		"an echo":       {scripttest.DatagramServer(t, func(b []byte) []byte { return b }), "protocol"},
		"nothing":       {scripttest.DatagramServer(t, func([]byte) []byte { return []byte{} }), "protocol"},
		"garbage":       {scripttest.DatagramServer(t, func([]byte) []byte { return []byte(strings.Repeat("garbage ", 50)) }), "protocol"},
		"too much":      {scripttest.DatagramServer(t, func([]byte) []byte { return make([]byte, 60000) }), "protocol"},
	} {
		for _, check := range udpChecks {
			t.Run(name+"/"+check, func(t *testing.T) {
				t.Parallel()
				r := resultFrom(t, server.addr, fmt.Sprintf(check, timeoutOf(server.cause)))
				if r.Outcome != checks.Fail || string(r.Cause) != server.cause {
					t.Errorf("%v %s %q, want it to fail with %s", r.Outcome, r.Cause, r.Reason, server.cause)
				}
			})
		}
	}
}
