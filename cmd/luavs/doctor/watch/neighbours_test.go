package watch

import (
	"slices"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// withSilencedNeighbours returns a NAT farm whose operator knows that clients in the subnet of the servers fail.
func withSilencedNeighbours(t *testing.T, others ...crowd) *farm {
	neighbours := crowd{addresses: 15, every: 1, course: ignored, isNew: true, isLocal: true}
	f := newFarm(newDirector(t, ipvs.NAT), 2, append(others, neighbours)...)
	f.silence = problem.Silence{problem.Name(doctor.ClientInServerSubnet)}
	return f
}

func TestRepliesToOthersDoNotChangeWhyNeighboursFail(t *testing.T) {
	// On average, the packets of this response are as large as an ICMP error.
	servedBriefly := course{0: {"TIME_WAIT", []uint64{60, 52, 70, 52, 52, 52}, []uint64{60, 52, 188, 52}}}
	for _, c := range []struct {
		name, conntrack string
		others          []crowd
	}{
		{"short responses", "0", []crowd{few(7, servedBriefly)}},
		{"rare ones, with tracking", "1", []crowd{strays(17, servedBriefly)}},
		{"a banned client", "0", []crowd{strays(7, served), few(1, rejected)}},
		{"stray SYNs", "0", []crowd{strays(3, served), strays(3, forged)}},

		// The counters include the neighbours' SYNs. If their group were left out, those would count against the strays.
		{"stray SYNs on a quiet site", "0", []crowd{strays(17, served), strays(13, forged)}},
		{"the same with tracking", "1", []crowd{strays(17, served), strays(13, forged)}},
		{"stray SYNs and a banned client", "0", []crowd{strays(7, served), strays(13, forged), strangers(1, rejected)}},
	} {
		f := withSilencedNeighbours(t, c.others...)
		f.conntrack = c.conntrack
		f.alarms(time.Minute, false)

		got := f.alarms(5*time.Minute, true)

		if slices.Max(got) != quiet {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}
