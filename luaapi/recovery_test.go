package luaapi

import (
	"testing"
	"time"
)

// With slow_start, the weight of a recovered server rises gradually. With hold_down, a server that fails repeatedly
// (flaps) is held out of rotation for a while after its check passes again.
func TestAServerObjectShowsSlowStartAndHoldDown(t *testing.T) {
	// The check named asked is the mock check of withActivePolicy. The time that a server is still held depends on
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
	withActivePolicy(t, policy, func(l *live) {
		failAndRecover := func() {
			l.failChecks("192.168.0.1:80")
			l.advance(2 * time.Second)
			l.passChecks("192.168.0.1:80")
			l.advance(1500 * time.Millisecond)
		}

		l.advance(2 * time.Second)
		l.expectLua("at first", describeFirst, "up, flaps 0, held 0s, weight 100 of 100")

		failAndRecover()
		l.expectLua("after the first recovery", describeFirst, "up, flaps 1, held 0s, weight 1 of 100")

		l.advance(50 * time.Second)
		l.expectMembers("halfway through the slow start", "192.168.0.1:80*51 192.168.0.2:80*1")

		failAndRecover()
		l.expectLua("after the second recovery", describeFirst, "down, flaps 2, held 10s, weight 100 of 100")
		l.expectMembers("during the hold-down", "192.168.0.2:80*1")

		l.advance(10 * time.Second)
		l.expectLua("after the hold-down", `return web.servers[1].state, web.servers[1].held`, "up 0")
	})
}
