//go:build kernel && soak

package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// The test in this file is a measurement, which `make bench-weights` runs.

var weightsProgram = flag.String("weights.program", "", "the absolute path of another luavs binary to measure")

// TestKernelWeightDeviations prints a row for each story, with the server that is furthest off its share.
func TestKernelWeightDeviations(t *testing.T) {
	stories := []weightStory{
		{name: "fixed"},
		agentStory,
		canaryAgentStory,
		{name: "canary50-agent", canary: 50, report: between(80, 90), reportEvery: 5 * time.Second},
		unevenStory,
		{name: "agent-wide", report: between(30, 100), reportEvery: 5 * time.Second},
		slowStartStory,
		{name: "flap", report: firstFlaps, reportEvery: 2 * time.Second},
		{name: "coprime", weights: []int{10007, 5003, 7507, 9001, 6007}},
	}
	for _, story := range stories {
		t.Run(story.name, func(t *testing.T) {
			var sites []*weightSite
			for _, rate := range []int{20, 2} {
				for _, servers := range []int{3, 8, 20} {
					sites = append(sites, newWeightSite(story, rate, servers))
				}
			}

			countShares(t, *weightsProgram, sites...)

			cells := []any{story.name}
			for _, site := range sites {
				worst := site.worst()
				cells = append(cells, fmt.Sprintf("%d/s, %d servers: %.0f%% (%v)", site.rate, len(site.servers), worst.deviation(), worst))
			}
			printRow(cells...)
		})
	}
}

// firstFlaps takes the first server down or up every four seconds.
func firstFlaps(server int, elapsed time.Duration, _ *rand.Rand) int {
	const phase = 4 * time.Second
	if server == 0 && elapsed > 0 && elapsed/phase%2 == 1 {
		return reportsDown
	}
	return 100
}
