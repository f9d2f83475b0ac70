package proxy

import (
	"net/netip"
	"slices"
	"testing"

	"luavs/ipvs"
)

// The kernel's wrr finishes its round after a change, so no destination is more than one round ahead.
func TestNewWeightsCauseNoBurst(t *testing.T) {
	tests := []struct{ before, after []int }{
		{[]int{100, 100, 100}, []int{1, 1, 1}},
		{[]int{1000, 1, 500}, []int{1, 2, 1}},
		{[]int{1, 1, 1000}, []int{1, 1}},
		{[]int{1, 1, 1}, []int{30, 20, 10}},
	}
	for _, tt := range tests {
		for earlier := range 600 {
			all := []*destination{{}, {}, {}}
			takeTurns(all, tt.before, earlier)
			const rounds = 10
			total := 0
			for _, weight := range tt.after {
				total += weight
			}

			got := takeTurns(all, tt.after, rounds*total)

			for i, weight := range tt.after {
				if surplus := got[i] - rounds*weight; surplus < -1 || surplus > 1 {
					t.Fatalf("weights %v after %d connections at %v: got %v", tt.after, earlier, tt.before, got)
				}
			}
		}
	}
}

// takeTurns gives the first destinations weights, and counts how many of some connections each gets.
func takeTurns(all []*destination, weights []int, connections int) []int {
	counts := make([]int, len(weights))
	weightOf := func(d *destination) int { return weights[slices.Index(all, d)] }
	for range connections {
		counts[slices.Index(all, inTurn(all[:len(weights)], weightOf))]++
	}
	return counts
}

func loadedDestination(weight int, active uint32) *destination {
	return &destination{Destination: ipvs.Destination{Weight: weight}, active: active}
}

func TestEachSchedulerWeighsTheLoadInItsOwnWay(t *testing.T) {
	tests := []struct {
		spec        ipvs.Service
		other, want *destination
	}{
		{ipvs.Service{Scheduler: "fo"}, loadedDestination(1, 0), loadedDestination(5, 9)},
		{ipvs.Service{Scheduler: "lc"}, loadedDestination(5, 2), loadedDestination(1, 1)},
		{ipvs.Service{Scheduler: "wlc"}, loadedDestination(1, 1), loadedDestination(5, 2)},
		{ipvs.Service{Scheduler: "sed"}, loadedDestination(1, 0), loadedDestination(5, 1)},
		{ipvs.Service{Scheduler: "nq"}, loadedDestination(5, 1), loadedDestination(1, 0)},
		{ipvs.Service{Scheduler: "ovf"}, loadedDestination(1, 0), loadedDestination(5, 4)},
		{ipvs.Service{Scheduler: "ovf"}, loadedDestination(5, 5), loadedDestination(1, 0)},
	}
	for _, tt := range tests {
		s := service{spec: tt.spec}
		if got := s.schedule([]*destination{tt.other, tt.want}, netip.AddrPort{}); got != tt.want {
			t.Errorf("%s selects the weight %d, want %d", tt.spec.Scheduler, got.Weight, tt.want.Weight)
		}
	}
}

func TestAHashIncludesThePortOfAClientOnlyWithTheFlag(t *testing.T) {
	usable := []*destination{loadedDestination(1, 0), loadedDestination(1, 0)}
	usable[0].Addr = netip.MustParseAddrPort("192.168.0.1:80")
	usable[1].Addr = netip.MustParseAddrPort("192.168.0.2:80")
	client := netip.MustParseAddr("192.0.2.1")
	for want, spec := range map[int]ipvs.Service{
		1: {Scheduler: "sh"},
		2: {Scheduler: "sh", SchedFlags: ipvs.SchedFlag2},
	} {
		s := service{spec: spec}
		reached := map[*destination]bool{}

		for port := range uint16(50) {
			reached[s.schedule(usable, netip.AddrPortFrom(client, port))] = true
		}

		if len(reached) != want {
			t.Errorf("flags %v: one client reaches %d servers, want %d", spec.SchedFlags, len(reached), want)
		}
	}
}
