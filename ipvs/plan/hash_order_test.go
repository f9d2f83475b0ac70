package plan

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"luavs/ipvs"
)

// A farm is a service in a kernel that remembers the order of insertion. Its servers are named by letters.
type farm struct {
	Kernel
	HashOrder
	service  ipvs.Service
	inserted []ipvs.DestinationEntry
	draining string
	expire   string // expire_nodest_conn; empty if it cannot be read
	errRead  error
	errApply error
}

func nameOf(a netip.AddrPort) string { return string(rune(a.Port())) }

func newFarm(scheduler, servers string) *farm {
	f := &farm{HashOrder: HashOrder{Managed: true}, service: ipvs.Service{Scheduler: scheduler}, expire: "1"}
	for _, name := range servers {
		d := ipvs.Destination{Addr: netip.AddrPortFrom(netip.IPv6Loopback(), uint16(name)), Weight: 1}
		f.inserted = append(f.inserted, ipvs.DestinationEntry{Destination: d})
	}
	return f
}

func (f *farm) InsertionOrder(ipvs.ServiceKey) ([]ipvs.DestinationEntry, error) {
	return slices.Clone(f.inserted), f.errRead
}

func (f *farm) Sysctl(name string) (string, error) {
	if name != "expire_nodest_conn" || f.expire == "" {
		return "", errors.New("no such sysctl")
	}
	return f.expire, nil
}

func (f *farm) Apply(changes []ipvs.Change) []error {
	if f.errApply != nil {
		return []error{nil, f.errApply}
	}
	for _, c := range changes {
		if c.Op == ipvs.AddDestination {
			f.inserted = append(f.inserted, ipvs.DestinationEntry{Destination: c.Destination})
		} else {
			f.inserted = slices.DeleteFunc(f.inserted, func(d ipvs.DestinationEntry) bool { return d.Addr == c.Destination.Addr })
		}
	}
	return nil
}

func (f *farm) names() (all string) {
	for _, d := range f.inserted {
		all += nameOf(d.Addr)
	}
	return all
}

func (f *farm) entry() *ipvs.Entry {
	sorted := slices.SortedFunc(slices.Values(f.inserted), func(a, b ipvs.DestinationEntry) int { return a.Addr.Compare(b.Addr) })
	return &ipvs.Entry{Service: f.service, Destinations: sorted}
}

func (f *farm) isDraining(a netip.AddrPort) bool { return strings.Contains(f.draining, nameOf(a)) }

func (f *farm) sort() (int, error) { return f.Sort(f, f.entry(), f.isDraining) }

// note records a change of the first destination.
func (f *farm) note(op ipvs.Op, weight int) {
	f.inserted[0].Weight = weight
	f.Record([]Step{{Change: ipvs.Change{Op: op, Service: f.service, Destination: f.inserted[0].Destination}}})
}

func TestSort(t *testing.T) {
	const add, set, del = ipvs.AddDestination, ipvs.SetDestination, ipvs.DelDestination
	asIs := func(*farm) {}
	for _, c := range []struct {
		name, scheduler, inserted string
		change                    func(*farm)
		want                      string
		moved                     int
		hint                      string
	}{
		{"in order", "sh", "abc", asIs, "abc", 0, ""},
		{"the last one is first", "sh", "cab", asIs, "abc", 1, ""},
		{"the first one is last", "mh", "bca", asIs, "abc", 2, ""},
		{"dh hashes too", "dh", "acb", asIs, "abc", 1, ""},
		{"wrr does not", "wrr", "cba", asIs, "cba", 0, ""},
		{"a draining server is ignored", "sh", "cba", func(f *farm) { f.draining = "c" }, "cab", 1, ""},

		{"found at the start", "sh", "ba", func(f *farm) { f.Managed = false }, "ba", 0, "at startup"},
		{"a template", "sh", "bca", func(f *farm) { f.inserted[1].Persistent, f.expire = 1, "0" }, "bca", 0, "persistent clients"},
		{"an active connection", "sh", "bca", func(f *farm) { f.inserted[1].Active = 1 }, "bca", 0, "would be cut"},
		{"an inactive connection", "sh", "ba", func(f *farm) { f.inserted[0].Inactive = 1 }, "ba", 0, "would be cut"},
		{"connections survive", "sh", "ba", func(f *farm) { f.inserted[0].Active, f.expire = 1, "0" }, "ab", 1, ""},
		{"connections may not survive", "sh", "ba", func(f *farm) { f.inserted[0].Active, f.expire = 1, "" }, "ba", 0, "would be cut"},
		{"clients of a server that stays", "sh", "ba", func(f *farm) { f.inserted[1].Active, f.inserted[1].Persistent = 1, 1 }, "ab", 1, ""},

		{"mh remembers a weight", "mh", "ab", func(f *farm) { f.note(set, 0) }, "ab", 2, ""},
		{"sh does not", "sh", "ab", func(f *farm) { f.note(set, 0) }, "ab", 0, ""},
		{"added without weight", "mh", "ab", func(f *farm) { f.note(add, 0); f.note(set, 0) }, "ab", 0, ""},
		{"weighted in between", "mh", "ab", func(f *farm) { f.note(add, 0); f.note(set, 1); f.note(set, 0) }, "ab", 2, ""},
		{"added again with weight", "mh", "ab", func(f *farm) { f.note(add, 0); f.note(add, 1); f.note(set, 0) }, "ab", 2, ""},
		{"deleted in between", "mh", "ab", func(f *farm) { f.note(add, 0); f.note(del, 0) }, "ab", 2, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFarm(c.scheduler, c.inserted)
			c.change(f)
			moved, err := f.sort()
			if err != nil || f.names() != c.want || moved != c.moved {
				t.Errorf("got %s after %d moves (%v), want %s after %d", f.names(), moved, err, c.want, c.moved)
			}
			if hint := f.Hint(); !strings.Contains(hint, c.hint) || c.hint == "" && hint != "" {
				t.Errorf("the hint is %q, want %q", hint, c.hint)
			}
			if moved, _ := f.sort(); moved != 0 {
				t.Errorf("a second call moves %d", moved)
			}
		})
	}
}

func TestOnlyAChangeThatMovesClientsAllowsSorting(t *testing.T) {
	for _, c := range []struct {
		op             ipvs.Op
		was, scheduler string
		want           bool
	}{
		{ipvs.AddService, "", "sh", true},
		{ipvs.AddDestination, "", "sh", true},
		{ipvs.DelDestination, "", "mh", true},
		{ipvs.SetDestination, "", "mh", false},
		{ipvs.AddDestination, "", "wrr", false},
		{ipvs.SetService, "sh", "mh", true},
		{ipvs.SetService, "sh", "sh", false},
		{ipvs.SetService, "sh", "wrr", false},
	} {
		var o HashOrder
		step := Step{Change: ipvs.Change{Op: c.op, Service: ipvs.Service{Scheduler: c.scheduler}}}
		step.Was.Service.Scheduler = c.was
		o.Record([]Step{step, {Change: ipvs.Change{Op: ipvs.SetDestination}}})
		if o.Managed != c.want {
			t.Errorf("%+v: got %v", c, o.Managed)
		}
	}
}

func TestAnOrderThatIsFoundSortedIsManaged(t *testing.T) {
	f := newFarm("sh", "ab")
	f.Managed = false
	if _, err := f.sort(); err != nil || !f.Managed {
		t.Errorf("managed: %v, %v", f.Managed, err)
	}
}

func TestDriftIsNotSorted(t *testing.T) {
	reweighted := newFarm("sh", "ab")
	reweighted.inserted[0].Weight = 2
	for _, known := range []*farm{newFarm("sh", "abc"), newFarm("sh", "ac"), newFarm("sh", "a"), reweighted} {
		f := newFarm("sh", "ba")
		if moved, err := f.Sort(f, known.entry(), f.isDraining); moved != 0 || err != nil {
			t.Errorf("%v: moved %d, %v", known.inserted, moved, err)
		}
	}
}

func TestAHintEndsWithItsCause(t *testing.T) {
	refused := errors.New("refused")
	for name, end := range map[string]func(*farm){
		"sorted":            func(f *farm) { f.errRead, f.errApply = nil, nil },
		"another scheduler": func(f *farm) { f.service.Scheduler = "wrr" },
		"one server left":   func(f *farm) { f.errRead, f.draining = nil, "b" },
	} {
		for _, errRead := range []error{refused, nil} {
			f := newFarm("sh", "ba")
			f.errRead, f.errApply = errRead, refused
			if moved, err := f.sort(); moved != 0 || !errors.Is(err, refused) || !strings.Contains(f.Hint(), "refused") {
				t.Errorf("moved %d, %v, hint %q", moved, err, f.Hint())
			}
			end(f)
			if _, err := f.sort(); err != nil || f.Hint() != "" {
				t.Errorf("%s: %v, hint %q", name, err, f.Hint())
			}
		}
	}
}
