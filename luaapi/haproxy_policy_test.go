package luaapi

import (
	"strings"
	"testing"
	"time"
)

// In these tests, pair returns a policy with the servers a (192.168.0.1:80) and b (192.168.0.2:80). They have the
// mock check named asked, which passes unless failChecks says otherwise; see withActivePolicy.
// The expected members of the IPVS table have their weights after an asterisk.

// withSlowCheckOfB replaces the mock check in a policy from pair with a check that passes immediately for server a,
// and after three seconds for server b.
func withSlowCheckOfB(policy string) string {
	const slowCheck = `check.lua { every = "5s", timeout = "4s", function(rs)
  sleep(rs.name == "b" and 3 or 0)
  return true
end }`
	return strings.Replace(policy, "asked", slowCheck, 1)
}

func TestHAProxyPolicySticksAcrossAReboot(t *testing.T) {
	policy := pair(`policy.haproxy { stick = true, shutdown_sessions = true }`)
	withActivePolicy(t, policy, func(l *live) {
		l.advance(3 * time.Second)
		l.expectMembers("at first", "192.168.0.1:80*1 192.168.0.2:80*0")

		l.failChecks("192.168.0.1:80")
		l.advance(3 * time.Second)
		l.expectMembers("while a is down", "192.168.0.2:80*1")

		// An empty policy clears the IPVS table as a reboot does, while the saved state remains.
		l.load("")
		l.advance(time.Second)
		l.expectMembers("after the reboot", "")

		l.load(withSlowCheckOfB(policy))
		l.advance(2 * time.Second)
		l.expectMembers("while only a has responded", "")

		l.advance(10 * time.Second)
		l.expectMembers("once both are up", "192.168.0.1:80*0 192.168.0.2:80*1")
	})
}

// A monitor checks servers that get no traffic. Here b gets all traffic while both servers of the monitor are up.
func TestHAProxyPolicyUsesTheServerThatAMonitorConfirms(t *testing.T) {
	const monitor = `
local votes = monitor "votes" { check = asked, real_server "192.168.1.1:80", real_server "192.168.1.2:80" }
`
	policy := monitor + pair(`policy.haproxy { use_server = { { "192.168.0.2:80", monitor = votes, at_least = 2 } } }`)
	withActivePolicy(t, policy, func(l *live) {
		l.advance(3 * time.Second)
		l.expectMembers("with two votes", "192.168.0.1:80*0 192.168.0.2:80*1")

		l.failChecks("192.168.1.1:80")
		l.advance(3 * time.Second)
		l.expectMembers("with one vote", "192.168.0.1:80*1 192.168.0.2:80*1")

		l.passChecks("192.168.1.1:80")
		l.advance(3 * time.Second)
		l.expectMembers("with two votes again", "192.168.0.1:80*0 192.168.0.2:80*1")

		l.failChecks("192.168.0.2:80")
		l.advance(3 * time.Second)
		l.expectMembers("while b is down", "192.168.0.1:80*1 192.168.0.2:80*0")
	})
}

func TestHAProxyPolicyWithOnlyOneServesOnlyWhileExactlyOneServerIsUp(t *testing.T) {
	withActivePolicy(t, pair(`policy.haproxy { only_one = true }`), func(l *live) {
		l.advance(3 * time.Second)
		l.expectMembers("while both are up", "192.168.0.1:80*0 192.168.0.2:80*0")

		l.failChecks("192.168.0.1:80")
		l.advance(3 * time.Second)
		l.expectMembers("while only b is up", "192.168.0.1:80*0 192.168.0.2:80*1")
	})
}
