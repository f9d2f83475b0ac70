package checks_test

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/poller"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/modules/checklib"
	"luavs/luaapi/policy"
)

// The other tests of protocol checks run on both of their hosts. These tests cover the choice of the host, and what is
// peculiar to the poller.

func TestOnlyPlainProtocolChecksRunOnThePoller(t *testing.T) {
	passwordFile := filepath.Join(t.TempDir(), "password")
	checktest.Write(t, passwordFile, []byte("s3cret"))
	wantsPoller := map[string]bool{
		`check.redis { password = "s3cret", role = "master" }`:          true,
		`check.redis { tls = "implicit" }`:                              false,
		`check.smtp { tls = "starttls" }`:                               false,
		`check.smtp { proxy_protocol = "v1" }`:                          false,
		`check.sip { transport = "tcp" }`:                               false,
		`check.lua { function() return true end }`:                      false,
		fmt.Sprintf(`check.redis { password_file = %q }`, passwordFile): false,
		`tcp.connect and check.redis {}`:                                true,
	}
	for _, kind := range checklib.PolledKinds {
		wantsPoller["check."+kind+" {}"] = true
	}

	for check, want := range wantsPoller {
		if got := policytest.IsPolled(policytest.DeclaredCheck(t, check)); got != want {
			t.Errorf("%s: runs on the poller: %v, want %v", check, got, want)
		}
	}
}

func TestAPolicyThatWrapsConnectKeepsItsEffect(t *testing.T) {
	const wrapper = `function() return nil, "wrapped", "refused" end`
	for name, tt := range map[string]struct{ atLoad, inCheck string }{
		"directly":               {atLoad: `tcp.connect = ` + wrapper},
		"by require":             {atLoad: `require("tcp").connect = ` + wrapper},
		"later":                  {inCheck: `tcp.connect = ` + wrapper},
		"later, by another name": {atLoad: `local module = tcp`, inCheck: `module.connect = ` + wrapper},
		"later, by the table _G": {inCheck: `_G["tcp"].connect = ` + wrapper},
	} {
		t.Run(name, func(t *testing.T) {
			src := tt.atLoad + `
				local first = check.lua { function() ` + tt.inCheck + ` return true end }
				virtual_server "10.0.0.1:80" { check = { first, check.redis {} }, real_server "127.0.0.1:1" }`
			declared := policytest.Load(t, "policy.lua", src, policy.Options{}).Config().Services[0].Servers[0].Checks
			runCheck(t, declared[0], closedPort)

			result := runCheck(t, declared[1], closedPort)

			policytest.ExpectPrefix(t, "the result", describeResult(result), "fail refused: wrapped")
		})
	}
}

// The file of a built-in kind calls check.define at its first use, so a policy can put its own function around the probe.
func TestAPolicyThatWrapsAProbeKeepsItsEffect(t *testing.T) {
	const src = `
		local define = check.define
		function check.define(name, defaults, probe)
			define(name, defaults, function(rs, o) return not pcall(probe, rs, o) end)
		end
		virtual_server "10.0.0.1:80" { check = check.redis {}, real_server "127.0.0.1:1" }`
	declared := policytest.Load(t, "policy.lua", src, policy.Options{}).Config().Services[0].Servers[0].Checks[0]

	result := checktest.Ask(t, declared.Probe, netip.MustParseAddrPort(closedPort), checktest.Long)

	policytest.ExpectPrefix(t, "the result", describeResult(result), "pass")
}

// A scriptedSession is the session of a probe, as the poller sees it.
type scriptedSession interface {
	Result(err error, timeout time.Duration, isConnected bool) check.Result
}

func TestAFailedSendCountsOnlyIfTheProbeTestsIt(t *testing.T) {
	cause, reason := check.Blame(syscall.EPIPE)
	broken := fmt.Sprintf("fail %s: %s", cause, reason)

	// A bar in the responses stands for a request that is sent. The request after the last response fails.
	for _, tt := range []struct{ name, check, responses, want string }{
		{"ignored", `check.ftp {}`, "220 Ready\r\n", "pass"},
		{"returned", `check.smtp {}`, "220 Ready\r\n|250 OK\r\n", broken},
		{"passed to try", `check.ftp { user = "u" }`, "220 Ready\r\n230 Early\r\n", broken},
		{"answered early", `check.pop3 { user = "u" }`, "+OK\r\n|+OK\r\n|+OK\r\n-ERR gone\r\n", "fail status: mailbox"},
	} {
		session := policytest.DeclaredCheck(t, tt.check).Probe.(poller.Pollable).NewSession()
		session.AppendOutput(nil, netip.MustParseAddrPort(closedPort))
		for response := range strings.SplitSeq(tt.responses, "|") {
			session.Sent()
			session.Receive([]byte(response))
		}

		result := session.(scriptedSession).Result(syscall.EPIPE, 0, true)

		policytest.ExpectPrefix(t, tt.name, describeResult(result), tt.want)
	}
}

func TestAnEndlessGreetingOfLongLinesFails(t *testing.T) {
	t.Parallel()
	addr := serveEndlessly(t, "220-"+strings.Repeat("x", 30_000)+"\r\n")

	expectResults(t, addr, []checkCase{
		{`check.ftp {}`, "fail protocol: greeting: the answer is incomplete"},
		{`check.smtp {}`, "fail protocol: greeting: the answer is incomplete"},
	})
}

// Each run begins in one version of a policy, and ends after that is closed. Meanwhile others load, and run their probes.
func TestAPolledRunOutlastsItsPolicy(t *testing.T) {
	t.Parallel()
	const (
		policies = 4
		reloads  = 5
		src      = `virtual_server "10.0.0.1:80" { check = check.redis { password = "p" }, real_server "127.0.0.1:1" }`
	)
	var all sync.WaitGroup
	for range policies {
		hasAsked, mayRespond := make(chan struct{}), make(chan struct{})
		addr := netip.MustParseAddrPort(luatest.Listener(t, func(conn net.Conn) {
			hasAsked <- struct{}{}
			<-mayRespond
			io.WriteString(conn, "+OK\r\n+PONG\r\n")
			io.Copy(io.Discard, conn)
		}))
		all.Go(func() {
			for range reloads {
				policy := policytest.Load(t, "policy.lua", src, policy.Options{})
				probe := policy.Config().Services[0].Servers[0].Checks[0].Probe
				go func() {
					<-hasAsked
					policy.Close(t.Context())
					mayRespond <- struct{}{}
				}()

				result := checktest.Ask(t, probe, addr, checktest.Long)

				policytest.ExpectPrefix(t, "the result", describeResult(result), "pass")
			}
		})
	}
	all.Wait()
}
