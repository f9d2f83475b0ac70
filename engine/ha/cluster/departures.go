package cluster

import (
	"time"

	"luavs/engine/ha/etcd"
)

// departureDoubt is how long a director that has left is assumed to forward. Its IPVS table outlives both its
// lease and its daemon.
const departureDoubt = 10 * time.Minute

// A knownDirector is a director that is or was registered in etcd.
type knownDirector struct {
	// leftAt is when it was found missing. It is zero while the director is present.
	leftAt time.Time

	// sentinelRevision is the revision of its restore sentinel, which it writes whenever it joins.
	sentinelRevision int64
}

func (s knownDirector) hasLeftRecently() bool {
	return !s.leftAt.IsZero() && time.Since(s.leftAt) < departureDoubt
}

// readSentinel learns of directors that have left while this one was away, because a sentinel has no lease.
// Deleting the sentinel declares that a director is gone for good.
func (g *Group) readSentinel(name string, e etcd.Entry) {
	if !isValidName(name) || e.Revision == g.knownDirectors[name].sentinelRevision {
		return
	}
	switch {
	case g.isPresent(name):
		g.knownDirectors[name] = knownDirector{sentinelRevision: e.Revision}
	case isDeletion(e):
		delete(g.knownDirectors, name)
	default:
		g.knownDirectors[name] = knownDirector{leftAt: time.Now(), sentinelRevision: e.Revision}
	}
}

// updateKnownDirectors records which directors have left or returned.
func (g *Group) updateKnownDirectors() {
	for name, s := range g.knownDirectors {
		if !g.isPresent(name) && s.leftAt.IsZero() {
			g.knownDirectors[name] = knownDirector{leftAt: time.Now(), sentinelRevision: s.sentinelRevision}
		}
	}
	for name := range g.directors {
		g.knownDirectors[name] = knownDirector{sentinelRevision: g.knownDirectors[name].sentinelRevision}
	}
}
