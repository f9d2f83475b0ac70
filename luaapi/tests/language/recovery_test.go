package language_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// With slow_start, the weight of a recovered server rises gradually. With hold_down, a server that fails repeatedly
// (flaps) is held out of rotation for a while after its check passes again.
func TestAServerObjectShowsSlowStartAndHoldDown(t *testing.T) {
	// The check named asked is the mock check of WithActivePolicy. The time that a server is still held depends on
	// when that check runs, so describe rounds it up to ten seconds.
	const policy = `
web = virtual_server "10.0.0.1:80" {
  check = asked, slow_start = "100s", hold_down = "10s",
  real_server "192.168.0.1:80" { weight = 100 },
  real_server "192.168.0.2:80",
}
function describe(rs)
  local held = math.ceil(rs.held / 10) * 10
  return ("%s, flaps %d, held %ds, weight %d of %d"):format(rs.state, rs.flaps, held, rs.effective_weight, rs.weight)
end`
	const describeFirst = `return describe(web.servers[1])`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		failAndRecover := func() {
			l.FailChecks("192.168.0.1:80")
			l.Advance(2 * time.Second)
			l.PassChecks("192.168.0.1:80")
			l.Advance(1500 * time.Millisecond)
		}

		l.Advance(2 * time.Second)
		l.ExpectLua("at first", describeFirst, "up, flaps 0, held 0s, weight 100 of 100")

		failAndRecover()
		l.ExpectLua("after the first recovery", describeFirst, "up, flaps 1, held 0s, weight 1 of 100")

		l.Advance(50 * time.Second)
		l.ExpectMembers("halfway through the slow start", "192.168.0.1:80*51 192.168.0.2:80*1")

		failAndRecover()
		l.ExpectLua("after the second recovery", describeFirst, "down, flaps 2, held 10s, weight 100 of 100")
		l.ExpectMembers("during the hold-down", "192.168.0.2:80*1")

		l.Advance(10 * time.Second)
		l.ExpectLua("after the hold-down", `return web.servers[1].state, web.servers[1].held`, "up 0")
	})
}
