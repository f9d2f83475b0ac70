package plan_test

import (
	"net/netip"
	"slices"
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// entryOf parses one service in the notation of package tabletest. It returns nil for an empty string.
func entryOf(text string) *ipvs.Entry {
	table := ipvstest.Table(text)
	if len(table) == 0 {
		return nil
	}
	return &table[0]
}

func TestANewEntryKeepsTheCountersOfKnownDestinations(t *testing.T) {
	actual := entryOf("1 wrr: 1=1 2=1 4=1")
	actual.Destinations[0].Active = 10
	actual.Destinations[1].Active = 20
	actual.Destinations[2].Active = 40
	const members = "2=7 3=7 4=7 5=7"

	entry := plan.NewEntry(actual.Service, ipvstest.Members(members), actual)

	if got := ipvstest.MembersText(plan.Destinations(entry)); got != members {
		t.Errorf("got the destinations %q, want %q", got, members)
	}
	var active []uint32
	for _, d := range entry.Destinations {
		active = append(active, d.Active)
	}
	if want := []uint32{20, 0, 40, 0}; !slices.Equal(active, want) {
		t.Errorf("got the active connections %v, want %v", active, want)
	}
}

func TestOnlyADestinationWithAPositiveWeightIsInRotation(t *testing.T) {
	for text, want := range map[string]bool{
		"1 wrr: 1=0 2=1": true,
		"1 wrr: 1=1 2=0": false,
		"1 wrr: 1=1 3=1": false,
		"":               false,
	} {
		if got := plan.HasWeight(entryOf(text), ipvstest.RIP(2)); got != want {
			t.Errorf("server 2 in %q: got %v, want %v", text, got, want)
		}
	}
}

func TestEntriesAreComparedWithoutTheirCounters(t *testing.T) {
	idle := entryOf("1 wrr: 1=1")
	busy := entryOf("1 wrr: 1=1")
	busy.Destinations[0].Active = 10

	for _, tt := range []struct {
		name string
		a, b *ipvs.Entry
		want bool
	}{
		{"the same entry", idle, idle, true},
		{"other counters", idle, busy, true},
		{"another weight", idle, entryOf("1 wrr: 1=2"), false},
		{"another destination", idle, entryOf("1 wrr: 1=1 2=1"), false},
		{"another scheduler", idle, entryOf("1 rr: 1=1"), false},
		{"the first is missing", nil, idle, false},
		{"the second is missing", idle, nil, false},
		{"both are missing", nil, nil, true},
	} {
		if got := plan.SameSettings(tt.a, tt.b); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestAUnionIsSortedAndPrefersTheFirstList(t *testing.T) {
	union := plan.Union(ipvstest.Members("2=1 4=1"), ipvstest.Members("1=5 2=5 3=5"))

	if got, want := ipvstest.MembersText(union), "1=5 2=1 3=5 4=1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestExcludeDoesNotModifyItsArgument(t *testing.T) {
	members := ipvstest.Members("1=1 2=1")

	rest := plan.Exclude(members, isAmong("1"))

	if got, want := ipvstest.MembersText(rest), "2=1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := ipvstest.MembersText(members), "1=1 2=1"; got != want {
		t.Errorf("the argument has become %q, want %q", got, want)
	}
}

// isAmong returns a function that reports whether an address is that of one of some servers, such as "1 3".
func isAmong(servers string) func(netip.AddrPort) bool {
	return func(addr netip.AddrPort) bool { return plan.HasAddr(ipvstest.Addrs(servers), addr) }
}
