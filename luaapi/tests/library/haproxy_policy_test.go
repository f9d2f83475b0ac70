package library_test

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// In these tests, CanaryWeb returns a policy with the servers a (192.168.0.1:80) and b (192.168.0.2:80). They have the
// mock check named asked, which passes unless FailChecks says otherwise; see WithActivePolicy.
// The expected members of the IPVS table have their weights after an asterisk.

// withSlowCheckOfB replaces the mock check in a policy from CanaryWeb with a check that passes immediately for server
// a, and after three seconds for server b.
func withSlowCheckOfB(policy string) string {
	const slowCheck = `check.lua { every = "5s", timeout = "4s", function(rs)
  sleep(rs.name == "b" and 3 or 0)
  return true
end }`
	return strings.Replace(policy, "asked", slowCheck, 1)
}

func TestHAProxyPolicySticksAcrossAReboot(t *testing.T) {
	policy := policytest.CanaryWeb(`policy.haproxy { stick = true, shutdown_sessions = true }`)
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectMembers("at first", "192.168.0.1:80*1 192.168.0.2:80*0")

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.ExpectMembers("while a is down", "192.168.0.2:80*1")

		// An empty policy clears the IPVS table as a reboot does, while the saved state remains.
		l.Load("")
		l.Advance(time.Second)
		l.ExpectMembers("after the reboot", "")

		l.Load(withSlowCheckOfB(policy))
		l.Advance(2 * time.Second)
		l.ExpectMembers("while only a has responded", "")

		l.Advance(10 * time.Second)
		l.ExpectMembers("once both are up", "192.168.0.1:80*0 192.168.0.2:80*1")
	})
}

// A monitor checks servers that get no traffic. Here b gets all traffic while both servers of the monitor are up.
func TestHAProxyPolicyUsesTheServerThatAMonitorConfirms(t *testing.T) {
	const monitor = `
local votes = monitor "votes" { check = asked, real_server "192.168.1.1:80", real_server "192.168.1.2:80" }
`
	const useServer = `policy.haproxy { use_server = { { "192.168.0.2:80", monitor = votes, at_least = 2 } } }`
	policy := monitor + policytest.CanaryWeb(useServer)
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectMembers("with two votes", "192.168.0.1:80*0 192.168.0.2:80*1")

		l.FailChecks("192.168.1.1:80")
		l.Advance(3 * time.Second)
		l.ExpectMembers("with one vote", "192.168.0.1:80*1 192.168.0.2:80*1")

		l.PassChecks("192.168.1.1:80")
		l.Advance(3 * time.Second)
		l.ExpectMembers("with two votes again", "192.168.0.1:80*0 192.168.0.2:80*1")

		l.FailChecks("192.168.0.2:80")
		l.Advance(3 * time.Second)
		l.ExpectMembers("while b is down", "192.168.0.1:80*1 192.168.0.2:80*0")
	})
}

func TestHAProxyPolicyWithOnlyOneServesOnlyWhileExactlyOneServerIsUp(t *testing.T) {
	policytest.WithActivePolicy(t, policytest.CanaryWeb(`policy.haproxy { only_one = true }`), func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.ExpectMembers("while both are up", "192.168.0.1:80*0 192.168.0.2:80*0")

		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.ExpectMembers("while only b is up", "192.168.0.1:80*0 192.168.0.2:80*1")
	})
}
