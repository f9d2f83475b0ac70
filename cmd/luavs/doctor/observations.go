package doctor

import (
	"maps"
	"net/netip"
	"slices"
	"time"
)

// A presence says whether a route, a VIP or the rule for a firewall mark was found.
type presence int

const (
	undetermined presence = iota
	present
	missing
)

// An Observation is what one examination shows of a VIP, the route to a server, or the rule for a firewall mark.
type Observation struct {
	need         need
	presence     presence
	vips         []netip.Addr // that the rules for a mark name
	arrivedAfter time.Time    // a client has arrived since then; zero if none is known
}

// observations examines each virtual server's VIPs, the rule for its firewall mark, and the routes to its servers.
func (f *Facts) observations(site Site) (all []Observation) {
	for _, s := range site.Services {
		all = append(all, f.observeEntrances(site, s)...)
		for _, d := range s.Servers {
			route := Observation{need: needOfRoute(d.Addr.Addr())}
			if f.routeTo(d.Addr.Addr()).kind == unicast {
				route.presence = present
			}
			all = append(all, route)
		}
	}
	return all
}

// observeEntrances examines the VIPs of a virtual server, and the rule for its mark.
func (f *Facts) observeEntrances(site Site, s Service) (all []Observation) {
	var arrivedAfter time.Time
	if f.clientsArrive(s) {
		arrivedAfter = s.Load.arrivedAfter
	}
	vips := site.vipsOf(s)
	if s.FWMark != 0 {
		marked := f.markedVIPs(site, s)
		vips = slices.Concat(vips, marked) // a new one may be lost before the next examination
		all = append(all, Observation{need: needOfMark(s.ServiceKey), presence: f.presenceOfRule(s), vips: marked, arrivedAfter: arrivedAfter})
	}
	if !f.lacksAllVIPs(site, s) { // the clients may be those of another VIP
		arrivedAfter = time.Time{}
	}
	for _, vip := range vips {
		all = append(all, Observation{need: needOfVIP(vip), presence: f.presenceOfVIP(site, s, vip), arrivedAfter: arrivedAfter})
	}
	return all
}

// markedVIPs returns the addresses that the rules for a mark name, sorted. Of a network, these are the addresses that
// this host has or has had.
func (f *Facts) markedVIPs(site Site, s Service) []netip.Addr {
	all := f.namedVIPs(s)
	for _, d := range f.marked[s.ServiceKey] {
		if !d.Network.IsSingleIP() {
			own := slices.AppendSeq(slices.Clone(site.vipsOf(s)), maps.Keys(f.addresses))
			all = append(all, slices.DeleteFunc(own, func(a netip.Addr) bool { return !d.Network.Contains(a) })...)
		}
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return slices.Compact(all)
}

// lacksAllVIPs reports whether no host is known to have any VIP of a virtual server.
func (f *Facts) lacksAllVIPs(site Site, s Service) bool {
	return !slices.ContainsFunc(site.vipsOf(s), func(vip netip.Addr) bool { return f.presenceOfVIP(site, s, vip) != missing })
}

func (f *Facts) presenceOfRule(s Service) presence {
	_, isMarked := f.marked[s.ServiceKey]
	switch {
	case isMarked:
		return present
	case f.unmarked[s.ServiceKey]:
		return missing
	}
	return undetermined
}

func (f *Facts) presenceOfVIP(site Site, s Service, vip netip.Addr) presence {
	owners, _ := f.ownersOfVIP(vip)
	_, floating := site.Floating[vip]
	switch {
	case f.delivers(s, vip) || len(owners) > 0:
		return present
	case floating || f.routeTo(vip).kind == "":
		return undetermined
	}
	return missing
}
