package plan

import (
	"net/netip"
	"slices"

	"luavs/ipvs"
)

// Plan returns the steps from the actual to the desired table: additions first, then changes, higher
// weights before lower ones, then removals. So a service that has servers in rotation before and
// afterwards always has some. Services that are not desired are deleted: pass only those that you own.
// Within each group, steps are sorted by service and address.
func Plan(actual, desired ipvs.Table) []Step {
	p := planner{add: slices.Grow([]Step(nil), max(0, size(desired)-size(actual)))}
	present := ByKey(actual)
	isDesired := make(map[ipvs.ServiceKey]bool, len(desired))
	for i := range desired {
		isDesired[desired[i].ServiceKey] = true
		p.service(present[desired[i].ServiceKey], &desired[i])
	}
	for i := range actual {
		if !isDesired[actual[i].ServiceKey] {
			p.del = append(p.del, Step{Change: ipvs.Change{Op: ipvs.DelService, Service: actual[i].Service}})
		}
	}
	return p.steps()
}

// size returns the number of services and destinations.
func size(t ipvs.Table) (n int) {
	for i := range t {
		n += 1 + len(t[i].Destinations)
	}
	return n
}

// ByKey returns the entries of a table by key.
func ByKey(t ipvs.Table) map[ipvs.ServiceKey]*ipvs.Entry {
	found := make(map[ipvs.ServiceKey]*ipvs.Entry, len(t))
	for i := range t {
		found[t[i].ServiceKey] = &t[i]
	}
	return found
}

// planner collects steps in groups, which are applied in this order.
type planner struct{ add, set, raise, lower, del []Step }

func (p *planner) steps() []Step {
	for _, group := range [][]Step{p.add, p.set, p.raise, p.lower, p.del} {
		slices.SortFunc(group, compareSteps)
	}
	return append(p.add, slices.Concat(p.set, p.raise, p.lower, p.del)...)
}

// service plans one service; actual is nil if the kernel does not have it.
func (p *planner) service(actual, desired *ipvs.Entry) {
	var present []ipvs.DestinationEntry
	switch {
	case actual == nil:
		p.add = append(p.add, Step{Change: ipvs.Change{Op: ipvs.AddService, Service: desired.Service}})
	case actual.Service != desired.Service:
		p.set = append(p.set, Step{
			Change: ipvs.Change{Op: ipvs.SetService, Service: desired.Service},
			Was:    ipvs.Change{Service: actual.Service},
		})
	}
	if actual != nil {
		present = actual.Destinations
	}
	p.destinations(desired.Service, present, desired.Destinations)
}

func (p *planner) destinations(s ipvs.Service, actual, desired []ipvs.DestinationEntry) {
	present := make(map[netip.AddrPort]ipvs.Destination, len(actual))
	for _, d := range actual {
		present[d.Addr] = d.Destination
	}
	for _, d := range desired {
		was, ok := present[d.Addr]
		delete(present, d.Addr)
		switch {
		case !ok:
			p.add = append(p.add, Step{Change: ipvs.Change{Op: ipvs.AddDestination, Service: s, Destination: d.Destination}})
		case was != d.Destination:
			p.change(s, was, d.Destination)
		}
	}
	for _, d := range present {
		p.del = append(p.del, Step{Change: ipvs.Change{Op: ipvs.DelDestination, Service: s, Destination: d}})
	}
}

func (p *planner) change(s ipvs.Service, was, is ipvs.Destination) {
	step := Step{
		Change: ipvs.Change{Op: ipvs.SetDestination, Service: s, Destination: is},
		Was:    ipvs.Change{Service: s, Destination: was},
	}
	if step.RemovesCapacity() {
		p.lower = append(p.lower, step)
	} else {
		p.raise = append(p.raise, step)
	}
}

// compareSteps sorts by service, and puts its own step before those of its destinations.
func compareSteps(a, b Step) int {
	if c := a.Service.ServiceKey.Compare(b.Service.ServiceKey); c != 0 {
		return c
	}
	// The step of the service itself has the zero address, which sorts first.
	return a.Destination.Addr.Compare(b.Destination.Addr)
}
