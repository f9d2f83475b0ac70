package vrrp

import (
	"net/netip"
	"slices"
	"testing"
	"time"
)

func TestWhenAMasterTellsItsNeighbours(t *testing.T) {
	const ms, s = time.Millisecond, time.Second
	for _, tt := range []struct {
		name string
		garp GARP
		want []time.Duration // in the minute after the takeover
	}{
		{"by default", GARP{}, []time.Duration{200 * ms, s, 5 * s}},
		{"with a delay", GARP{Delay: 10500 * ms}, []time.Duration{200 * ms, s, 5 * s, 10500 * ms}},
		{"with a refresh", GARP{Refresh: 20 * s}, []time.Duration{200 * ms, s, 5 * s, 25 * s, 45 * s}},
		{"with a refresh before the delay", GARP{Delay: 30 * s, Refresh: 20 * s}, []time.Duration{200 * ms, s, 5 * s, 25 * s, 30 * s, 50 * s}},
	} {
		x := newBackup(t, 100)
		spec := testSpec(3)
		spec.GARP = tt.garp
		x.rules = spec.rules(host(5))
		x.becomeMaster()
		if got := x.announcementsWithin(time.Minute); !slices.Equal(got, tt.want) {
			t.Errorf("%s: at %v, want %v", tt.name, got, tt.want)
		}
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

// An audience is a network that counts announcements.
type audience struct {
	simulated
	heard int
}

func (a *audience) announce(link, netip.Addr) error {
	a.heard++
	return nil
}

func TestEachAnnouncementHasItsCountOfPackets(t *testing.T) {
	for count, want := range map[int]int{0: 1, 1: 1, 5: 5} {
		net := &audience{}
		all, err := net.read()
		if err != nil {
			t.Fatal(err)
		}
		spec := Spec{Addresses: []Address{{Prefix: netip.MustParsePrefix("10.0.0.1/32"), Interface: "eth0"}}, GARP: GARP{Count: count}}
		(&holder{net: net}).announce(wish{spec: spec, links: all})
		if net.heard != want {
			t.Errorf("count %d: %d packets, want %d", count, net.heard, want)
		}
	}
}
