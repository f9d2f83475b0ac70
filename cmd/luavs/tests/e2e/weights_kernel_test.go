//go:build kernel

package e2e

import "testing"

// The right weights in the IPVS table do not prove that clients follow them, so this test counts connections.
func TestKernelServersGetTheSharesOfTheirWeights(t *testing.T) {
	const maxDeviation = 25 // percent
	steady := []*weightSite{
		newWeightSite(agentStory, 20, 20),
		newWeightSite(canaryAgentStory, 20, 8),
		newWeightSite(unevenStory, 10, 3),
	}
	returning := newWeightSite(slowStartStory, 4, 12)

	countShares(t, "", append(steady, returning)...)

	for _, site := range steady {
		if site.worst().deviation() > maxDeviation {
			t.Errorf("%s: a server is over %d%% off its share; got/promised: %v", site.story.name, maxDeviation, site.counts())
		}
	}
	counts := returning.counts()
	cold := counts[0]
	for _, warm := range counts[1:] {
		if cold.got > warm.got {
			t.Fatalf("the server in slow start got more clients than another; got/promised: %v", counts)
		}
	}
}
