package datapath

import (
	"fmt"
	"strconv"
	"strings"

	"luavs/ipvs"
)

// A CheckPath sends packets for a virtual server's address to one real server, as the service
// forwards client traffic: it is a private firewall-mark service with that destination alone.
// Checks with [Check.ViaService] use it.
//
// A path is identified by where it leads: services of all policies share it.
type CheckPath struct {
	family ipvs.Family
	Dest   ipvs.Destination // weight 1, no thresholds
}

// PathTo returns the path that a service takes to a destination.
func PathTo(of ipvs.ServiceKey, d ipvs.Destination) CheckPath {
	return CheckPath{family: of.Family, Dest: ipvs.Destination{
		Addr: d.Addr, Forward: d.Forward, Weight: 1, Encapsulation: d.Encapsulation,
	}}
}

// pathScheduler is the scheduler of private services. With one destination, all do the same.
const pathScheduler = "rr"

// entry returns the private service of a path with a mark.
func (p CheckPath) entry(mark uint32) ipvs.Entry {
	return ipvs.Entry{
		Service:      ipvs.Service{ServiceKey: ipvs.MarkKey(mark, p.family), Scheduler: pathScheduler},
		Destinations: []ipvs.DestinationEntry{{Destination: p.Dest}},
	}
}

// isPath reports whether an entry can only be a private service, whatever happened to its
// destination.
func isPath(e ipvs.Entry) bool {
	plain := ipvs.Service{ServiceKey: e.ServiceKey, Scheduler: pathScheduler}
	if e.Service != plain || len(e.Destinations) > 1 {
		return false
	}
	return len(e.Destinations) == 0 || e.Destinations[0].Weight == 1
}

// FWMarkRange is a range of firewall marks, from First up to and including Last.
type FWMarkRange struct{ First, Last uint32 }

// DefaultFWMarks is the default range of marks for check paths. Other programs must not use them.
var DefaultFWMarks = FWMarkRange{First: 0x6c760000, Last: 0x6c76ffff}

func (m FWMarkRange) contains(mark uint32) bool { return m.First <= mark && mark <= m.Last }

// Overlaps reports whether two ranges have a mark in common.
func (m FWMarkRange) Overlaps(o FWMarkRange) bool { return m.First <= o.Last && o.First <= m.Last }

// String returns the range as UnmarshalText reads it: "0x6c760000-0x6c76ffff".
func (m FWMarkRange) String() string { return fmt.Sprintf("%#x-%#x", m.First, m.Last) }

// MarshalText returns what String returns.
func (m FWMarkRange) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// UnmarshalText reads FIRST-LAST, both decimal or with 0x before them, above
// zero and in order.
func (m *FWMarkRange) UnmarshalText(text []byte) error {
	first, last, _ := strings.Cut(string(text), "-")
	low, err := strconv.ParseUint(strings.TrimSpace(first), 0, 32)
	high, err2 := strconv.ParseUint(strings.TrimSpace(last), 0, 32)
	if err != nil || err2 != nil || low == 0 || high < low {
		return fmt.Errorf("%q is not a range of firewall marks such as %v", text, DefaultFWMarks)
	}
	m.First, m.Last = uint32(low), uint32(high)
	return nil
}
