package library_test

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// In these tests, CanaryWeb returns a policy with the servers a (192.168.0.1:80) and b (192.168.0.2:80). They have the
// mock check of WithActivePolicy, which passes again for both after each load.

// primaryVariants has both modes of policy.primary. By default, a passing check means that a server claims the
// primary role, so two passing servers are a split brain. With roles = false, a passing check only means health.
var primaryVariants = []struct {
	policy           string
	reportsTwoClaims bool
}{
	{policy: `policy.primary {}`, reportsTwoClaims: true},
	{policy: `policy.primary { roles = false }`, reportsTwoClaims: false},
}

func TestPrimaryKeepsItsChoiceAcrossAReloadAndAReboot(t *testing.T) {
	for _, tt := range primaryVariants {
		t.Run(tt.policy, func(t *testing.T) {
			policy := policytest.CanaryWeb(tt.policy)
			policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
				l.Advance(3 * time.Second)
				l.ExpectMembers("at first", "192.168.0.1:80*1")

				l.FailChecks("192.168.0.1:80")
				l.Advance(3 * time.Second)
				l.Load(policy)
				l.Advance(3 * time.Second)
				l.ExpectMembers("when both are up after a failover and a reload", "192.168.0.2:80*1")

				problem := l.Lua(`return web.problem`)
				isReported := strings.Contains(problem, "a and b claim the primary role")
				if isReported != tt.reportsTwoClaims {
					l.Errorf("got the problem %q, want a report of two primaries: %v", problem, tt.reportsTwoClaims)
				}

				// An empty policy clears the IPVS table as a reboot does, while the saved state remains.
				l.Load("")
				l.Advance(time.Second)
				l.ExpectMembers("after the reboot", "")

				l.Load(withSlowCheckOfB(policy))
				l.Advance(2 * time.Second)
				l.ExpectMembers("while only a has responded", "")

				l.Advance(10 * time.Second)
				l.ExpectMembers("once b has responded", "192.168.0.2:80*1")
			})
		})
	}
}

func TestPrimaryKeepsItsChoiceIfItsVirtualServerReturnsWithoutItsStore(t *testing.T) {
	policy := policytest.CanaryWeb(`policy.primary {}`)
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.FailChecks("192.168.0.1:80")
		l.Advance(3 * time.Second)
		l.Load(``)
		l.RunLua(`for _, key in ipairs(store.keys("policy.primary ")) do store.delete(key) end`)
		l.Advance(9 * time.Minute)

		l.Load(policy)
		l.Advance(3 * time.Second)

		l.ExpectMembers("when both are up", "192.168.0.2:80*1")
	})
}
