package vrrp

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestWhenAMasterTellsItsNeighbours(t *testing.T) {
	const s = time.Second
	usual := []time.Duration{s / 5, s, 5 * s}
	for garp, additional := range map[GARP][]time.Duration{
		{}:                               nil,
		{Delay: 10*s + s/2}:              {10*s + s/2},
		{Refresh: 20 * s}:                {25 * s, 45 * s},
		{Delay: 30 * s, Refresh: 20 * s}: {25 * s, 30 * s, 50 * s},
	} {
		spec := testSpec(3)
		spec.GARP = garp
		x := newBackup(t, usualPriority)
		x.rules = spec.rules(host(5))
		x.becomeMaster()

		got := x.announcementsWithin(time.Minute)

		expect(t, fmt.Sprintf("announcements with %+v", garp), got, slices.Concat(usual, additional))
	}
}

// announcementsWithin lets the machine run alone, and returns how long after now it told the neighbours.
func (x *trial) announcementsWithin(limit time.Duration) (all []time.Duration) {
	start := x.now
	for x.now.Sub(start) < limit {
		x.now = x.next(x.now)
		x.tick(x.now)
		if x.out.announce {
			all = append(all, x.now.Sub(start))
		}
		x.out = actions{}
	}
	return all
}

func TestAFormerMasterRefreshesNothing(t *testing.T) {
	x := newBackup(t, 100)
	x.garp.Refresh = time.Second
	x.becomeMaster()
	x.hear(higherHost, 200, slow)
	x.tick(x.now.Add(2 * time.Second))
	x.expectAnnouncement(false)
}
