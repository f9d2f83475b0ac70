package cluster

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/model/history"
)

// Reach says whether this director gets replies from a target that is up.
type Reach uint8

// The kinds of reach.
const (
	Untested Reach = iota // The target is not up.
	Resting               // Other directors check it.
	Replies               // The last check got a reply.
	Silent                // The last check got none.
	Lost                  // It was silent until its check went down, while the others say up.
)

func (r Reach) isSilent() bool { return r == Silent || r == Lost }

const (
	// minSilentHosts is how many hosts must be silent before the director abstains. Fewer may be a coincidence.
	minSilentHosts = 3

	// calmAfter is how long most targets must reply before the director votes on those that are still silent.
	calmAfter = time.Minute
)

// silence tells whether the director should doubt its own network.
type silence struct {
	// counts has the number of targets with each reach. The count of Untested means nothing.
	counts [Lost + 1]int

	// silentHosts has the number of silent or lost targets at each host that has any.
	silentHosts map[netip.Addr]int

	// doubts is true if most targets that the director checks are silent. They may all be on one server, so it then
	// checks all targets to find out. doubtedAt is when most were last silent.
	doubts    bool
	doubtedAt time.Time

	// abstains is true if the silence covers so many hosts that the director does not vote.
	abstains bool
}

// move records a change in the reach of a target at a host.
func (s *silence) move(host netip.Addr, from, to Reach) {
	s.counts[from]--
	s.counts[to]++
	switch {
	case !from.isSilent() && to.isSilent():
		if s.silentHosts == nil {
			s.silentHosts = map[netip.Addr]int{}
		}
		s.silentHosts[host]++
	case from.isSilent() && !to.isSilent():
		s.silentHosts[host]--
		if s.silentHosts[host] == 0 {
			delete(s.silentHosts, host)
		}
	}
}

func (s *silence) silentTargets() int { return s.counts[Silent] + s.counts[Lost] }

// evaluate begins or ends the doubt and the abstention. If the servers are really gone, all directors abstain, and
// each takes them out by its own checks. They are then no longer up, which ends the abstention.
func (s *silence) evaluate(now time.Time) {
	if s.silentTargets() > s.counts[Replies] {
		s.doubts = true
		s.doubtedAt = now
		s.abstains = s.abstains || len(s.silentHosts) >= minSilentHosts
		return
	}
	if s.silentTargets() == 0 || now.Sub(s.doubtedAt) > calmAfter {
		s.doubts = false
		s.abstains = false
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

// updateAbstention evaluates the silence, and acts on what has changed.
func (g *Group) updateAbstention() {
	before := g.silence
	g.silence.evaluate(time.Now())
	if g.doubts != before.doubts {
		g.recountAll()
	}
	if g.abstains == before.abstains {
		return
	}
	if g.abstains {
		silent := g.silentTargets()
		g.Log.Warn("most servers do not respond; this director abstains from voting", "silent", silent,
			"fix", "check the network of this director, unless all directors log this")
		g.note(g.Name, history.Abstains, fmt.Sprintf("%d of %d checks get no reply", silent, silent+g.counts[Replies]))
	} else {
		g.Log.Info("this director votes again")
		g.note(g.Name, history.Votes, "")
	}
}
