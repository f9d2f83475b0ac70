package checks_test

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// earlyDeadline announces a deadline before the one at which it ends. Package net then gives up first, as it does if its
// timer wins the race with that of the check.
type earlyDeadline struct {
	context.Context
	announce func() time.Time
}

func (e earlyDeadline) Deadline() (time.Time, bool) { return e.announce(), true }

func TestACallThatHangsUntilTheTimeoutOfItsCheckFailsTheCheck(t *testing.T) {
	const timeout = time.Second
	silent := servertest.UDP(t, func(*net.UDPConn, netip.AddrPort, []byte) {})
	tests := map[string]struct {
		check       string
		isPostponed bool
	}{
		"assert":               {check: `check.lua { function(rs) assert(tcp.connect(rs.addr)) return true end }`},
		"an ignored error":     {check: `check.lua { function(rs) tcp.connect(rs.addr) return true end }`},
		"TLS":                  {check: `check.lua { function(rs) tls.connect(rs.addr) return true end }`},
		"DNS":                  {check: `check.lua { function() dns.lookup("a.example.", { server = "` + silent.String() + `" }) return true end }`},
		"a built-in check":     {check: `check.redis {}`},
		"a postponed deadline": {check: `check.lua { function(rs) tcp.connect(rs.addr) return true end }`, isPostponed: true},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			addr := checktest.Full(t)
			declared := policytest.LoadCheck(t, addr.String(), test.check)
			ctx, cancel := context.WithTimeoutCause(t.Context(), timeout, errors.New("no answer within 1s"))
			defer cancel()
			end, _ := ctx.Deadline()
			early := end.Add(-timeout / 2)
			announce := func() time.Time {
				if test.isPostponed && time.Now().After(early) {
					return end
				}
				return early
			}

			result := declared.Probe.Check(earlyDeadline{ctx, announce}, check.Target{Addr: addr})

			got := describeResult(result)
			if !strings.HasPrefix(got, "fail timeout: no answer within 1s") {
				t.Errorf("got %q, want a failure that names the timeout of the check", got)
			}
		})
	}
}
