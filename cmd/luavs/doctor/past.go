package doctor

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/status"
	"luavs/ipvs"
)

// A VIP, a route or the rule for a mark may be absent on purpose. So the daemon remembers those that it has seen work, whose
// loss is a fault.

// A need is a VIP, the route to a server, or the rule for a firewall mark. The finding that reports its absence names it.
type need struct {
	finding Name
	subject string
}

func needOfVIP(vip netip.Addr) need       { return need{VIPMissing, vip.String()} }
func needOfMark(key ipvs.ServiceKey) need { return need{MarkNotSet, key.String()} }
func needOfRoute(server netip.Addr) need  { return need{NoRouteToServer, server.String()} }

// A Past is what a daemon has seen work.
type Past map[need]status.Precedent

// PastOf is the inverse of [Past.Precedents].
func PastOf(precedents []status.Precedent) Past {
	past := make(Past, len(precedents))
	for _, p := range precedents {
		past[need{p.Finding, p.Subject}] = p
	}
	return past
}

// Precedents returns a sorted copy.
func (past Past) Precedents() []status.Precedent {
	return slices.SortedFunc(maps.Values(past), func(a, b status.Precedent) int {
		return cmp.Or(cmp.Compare(a.Finding, b.Finding), cmp.Compare(a.Subject, b.Subject))
	})
}

// confidenceOf returns what the past says about a VIP, route or rule that is missing now.
func (past Past) confidenceOf(n need) Confidence {
	p, isKnown := past[n]
	return confidenceIf(isKnown && !p.Needless, Lost)
}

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

// forgetAfter is how long a running daemon remembers what no virtual server needs. It outlasts a slow start.
const forgetAfter = 10 * time.Minute

// A Memory turns observations into a [Past].
type Memory struct {
	past         Past
	neededAt     map[need]time.Time // zero for what was saved, until the first observations
	missingSince map[need]time.Time
}

// NewMemory continues with the precedents of an earlier process.
func NewMemory(saved []status.Precedent) *Memory {
	m := &Memory{past: PastOf(saved), neededAt: map[need]time.Time{}, missingSince: map[need]time.Time{}}
	for n := range m.past {
		m.neededAt[n] = time.Time{}
	}
	return m
}

// Past returns what has worked. [Memory.Learn] changes the result.
func (m *Memory) Past() Past { return m.past }

// Learn takes in the observations of one examination, and reports whether they have changed the past.
func (m *Memory) Learn(observations []Observation, now time.Time) (changed bool) {
	if len(observations) == 0 {
		return false
	}
	missingSince := map[need]time.Time{}
	for _, s := range observations {
		m.neededAt[s.need] = now
		since := cmp.Or(m.missingSince[s.need], now)
		if s.presence == missing {
			missingSince[s.need] = since
		}
		// Counters lag, so only a client that surely came after the loss shows that nothing was lost.
		isNeedless := s.presence == missing && s.arrivedAfter.After(since)
		if s.presence == present || isNeedless {
			isNew := m.remember(s, isNeedless)
			changed = changed || isNew
		}
	}
	m.missingSince = missingSince
	forgot := m.forget(now)
	return changed || forgot
}

func (m *Memory) remember(s Observation, isNeedless bool) (isNew bool) {
	old, isKnown := m.past[s.need]
	m.past[s.need] = status.Precedent{Finding: s.need.finding, Subject: s.need.subject, Needless: isNeedless, VIPs: s.vips}
	return !isKnown || old.Needless != isNeedless || !slices.Equal(old.VIPs, s.vips)
}

func (m *Memory) forget(now time.Time) (forgot bool) {
	before := len(m.past)
	for n, at := range m.neededAt {
		switch {
		case at.IsZero():
			m.neededAt[n] = now
		case now.Sub(at) > forgetAfter:
			delete(m.neededAt, n)
			delete(m.past, n)
		}
	}
	return len(m.past) < before
}
