package cluster

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model/history"
	"luavs/internal/textfmt"
)

const (
	// gapsKey has the gaps in the saved state.
	gapsKey = "peer_gaps"

	// longestDeployment is the time to deploy to one director after the other. A gap that is older is overdue.
	longestDeployment = 15 * time.Minute

	// reportLag is how long a change of a server's health may take to be reported, and to reach the peer.
	reportLag = 10 * time.Second

	// maxCheckLag keeps a rare check from hiding a gap for hours.
	maxCheckLag = 2 * time.Minute
)

// A gap is a virtual server that only one of two directors would serve.
type gap struct {
	gapKey
	Name  string         `json:"name"`
	Kind  DifferenceKind `json:"kind"`
	Since time.Time      `json:"since"`

	// Obstacle is [Difference.Obstacle].
	Obstacle string `json:"obstacle,omitempty"`

	// Only a comparison that confirms the gap sets these. Time alone proves nothing while a director is away.
	IsShown   bool `json:"shown,omitempty"`
	IsOverdue bool `json:"overdue,omitempty"`
}

type gapKey struct {
	Peer    netip.AddrPort `json:"peer"`
	Service string         `json:"service"`
	IsHere  bool           `json:"here,omitempty"`
}

// A sighting is a gap as one comparison finds it.
type sighting struct {
	service, name string
	isHere        bool
	kind          DifferenceKind
	obstacle      string
	isCertain     bool

	// delay is how long the gap must last before it is shown.
	delay time.Duration
}

// sightings returns the gaps on both sides of a comparison.
func (p *pair) sightings(c comparison) (all []sighting) {
	find := func(owner, other side, isHere bool) {
		for service := range owner.offers {
			kind, isCertain := c.gapIn(service, owner, other)
			if kind == "" {
				continue
			}
			s := sighting{service: service, name: p.nameOf(service), isHere: isHere, kind: kind, isCertain: isCertain}
			if kind == DiffersInAbility {
				s.obstacle = textfmt.OneLine(obstacleOf(service, owner, other))
			}
			if kind == DiffersInAbility && s.obstacle == "" {
				// Directors notice a real outage, and its end, one after the other.
				s.delay = reportLag + min(p.own.Services[service].CheckLag, maxCheckLag)
			}
			all = append(all, s)
		}
	}
	find(c.ours, c.theirs, false)
	find(c.theirs, c.ours, true)
	return all
}

// nameOf returns the name of a virtual server, or its key if only a peer declares it.
func (p *pair) nameOf(service string) string {
	if offered, isDeclared := p.own.Services[service]; isDeclared {
		return offered.Name
	}
	return textfmt.OneLine(service)
}

// A gapList knows how long each gap has lasted. It outlives a restart of either director, which would otherwise resolve
// the warning and start its delay again.
type gapList struct {
	saver       history.Saver
	open, saved map[gapKey]gap
}

func newGapList(saver history.Saver, saved map[string][]byte) gapList {
	// If the record is unreadable, the gaps are merely found anew.
	var recalled []gap
	json.Unmarshal(saved[gapsKey], &recalled)
	open := map[gapKey]gap{}
	for _, g := range recalled {
		open[g.gapKey] = g
	}
	return gapList{saver: saver, open: open, saved: maps.Clone(open)}
}

// update replaces the gaps of a peer with the result of a comparison. An uncertain sighting opens no gap, but keeps one
// that is shown already, so that it does not come and go with an outage or a restart.
func (l *gapList) update(peer netip.AddrPort, sightings []sighting) {
	now := time.Now()
	next := map[gapKey]gap{}
	for _, s := range sightings {
		key := gapKey{Peer: peer, Service: s.service, IsHere: s.isHere}
		g := l.open[key]
		if s.isCertain {
			g.gapKey = key
			next[key] = g.confirmedBy(s, now)
		} else if g.IsShown && g.Kind == s.kind {
			next[key] = g
		}
	}
	maps.DeleteFunc(l.open, func(key gapKey, _ gap) bool { return key.Peer == peer })
	maps.Copy(l.open, next)
}

func (g gap) confirmedBy(s sighting, now time.Time) gap {
	g.Name, g.Kind, g.Obstacle = s.name, s.kind, s.obstacle
	g.Since = cmp.Or(g.Since, now)
	age := now.Sub(g.Since)
	g.IsShown = g.IsShown || age >= s.delay
	isOld := g.IsOverdue || age >= longestDeployment
	g.IsOverdue = isOld && !g.IsHere
	return g
}

// retain keeps only those gaps of a peer that are shown, and that may persist.
func (l *gapList) retain(peer netip.AddrPort, mayPersist func(gap) bool) {
	maps.DeleteFunc(l.open, func(key gapKey, g gap) bool {
		remains := g.IsShown && mayPersist(g)
		return key.Peer == peer && !remains
	})
}

// save forgets the gaps of former peers, and saves the others if they have changed.
func (l *gapList) save(peers []netip.AddrPort) {
	maps.DeleteFunc(l.open, func(key gapKey, _ gap) bool { return !slices.Contains(peers, key.Peer) })
	if !maps.Equal(l.open, l.saved) {
		l.saved = maps.Clone(l.open)
		l.saver.Save(gapsKey, slices.Collect(maps.Values(l.open)))
	}
}

// differences groups the shown gaps of a peer, in a stable order.
func (l *gapList) differences(peer netip.AddrPort) (all []Difference) {
	type group struct {
		kind              DifferenceKind
		obstacle          string
		isHere, isOverdue bool
	}
	names := map[group][]string{}
	for key, g := range l.open {
		if key.Peer == peer && g.IsShown {
			of := group{g.Kind, g.Obstacle, g.IsHere, g.IsOverdue}
			names[of] = append(names[of], g.Name)
		}
	}
	for of, services := range names {
		slices.Sort(services)
		all = append(all, Difference{
			Peer: peer, Kind: of.kind, Obstacle: of.obstacle, IsHere: of.isHere, IsOverdue: of.isOverdue, Services: services,
		})
	}
	slices.SortFunc(all, func(a, b Difference) int {
		return cmp.Or(slices.Compare(a.Services, b.Services), cmp.Compare(a.Kind, b.Kind))
	})
	return all
}
