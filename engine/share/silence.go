package share

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/journal"
)

// Reach says whether this director gets replies from a target that is up.
type Reach uint8

// The kinds of reach.
const (
	Untested Reach = iota // the target is not up
	Resting               // other directors check it
	Replies
	Silent
	Lost // silent until its check went down, while the others say up
)

const (
	silentHosts = 3           // fewer are a coincidence
	calmAfter   = time.Minute // then it votes on the targets that are still silent
)

// silence tells whether the director should doubt its own network.
type silence struct {
	counts   [Lost + 1]int
	hosts    map[netip.Addr]int // targets that are silent or lost
	doubts   bool               // most of its share is silent, which may be one server: so it checks all
	abstains bool
	doubted  time.Time // when most were last silent
}

func (s *silence) move(host netip.Addr, from, to Reach) {
	s.counts[from]--
	s.counts[to]++
	switch {
	case from < Silent && to >= Silent:
		if s.hosts == nil {
			s.hosts = map[netip.Addr]int{}
		}
		s.hosts[host]++
	case from >= Silent && to < Silent:
		s.hosts[host]--
		if s.hosts[host] == 0 {
			delete(s.hosts, host)
		}
	}
}

// isCutOff reports whether the others reach most of the targets, and this director does not.
func (s *silence) isCutOff() bool {
	return s.counts[Lost] > s.counts[Resting]+s.counts[Replies]+s.counts[Silent]
}

// IsCutOff reports whether this director has lost most servers that the others reach. A nil Group has not.
func (g *Group) IsCutOff() (cut bool) {
	if g != nil {
		g.locked(func() { cut = g.isCutOff() })
	}
	return cut
}

// judgeSilence begins or ends the abstention. If the servers are really gone, all directors abstain, and
// each takes them out by its own checks. They are then no longer up, which ends it.
func (g *Group) judgeSilence() {
	silent, was, doubted := g.counts[Silent]+g.counts[Lost], g.abstains, g.doubts
	if silent > g.counts[Replies] {
		g.doubts, g.abstains, g.doubted = true, was || len(g.hosts) >= silentHosts, time.Now()
	} else if silent == 0 || time.Since(g.doubted) > calmAfter {
		g.doubts, g.abstains = false, false
	}
	if g.doubts != doubted {
		g.recountAll()
	}
	switch {
	case g.abstains && !was:
		g.Log.Warn("most servers do not respond; this director abstains from voting", "silent", silent)
		g.note(g.Name, journal.Abstains, fmt.Sprintf("%d of %d checks get no reply", silent, silent+g.counts[Replies]))
	case was && !g.abstains:
		g.Log.Info("this director votes again")
		g.note(g.Name, journal.Votes, "")
	}
}
