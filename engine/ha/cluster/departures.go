package cluster

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"luavs/engine/ha/etcd"
)

// A director writes a key below running/ when it joins, and deletes it when it stops cleanly. The key has no lease, so
// one without its director shows a crash or a lost connection, even to a director that joins later. A clean stop
// leaves a key below stopped/ instead, until the director returns.

// A runList is the copy of those keys. Its maps are nil after this director has left.
type runList struct {
	running map[string]bool
	stopped map[string]time.Time

	// forgotten has the directors whose keys an operator wants deleted.
	forgotten map[string]bool
}

func runningPath(name string) string { return "running/" + name }
func stoppedPath(name string) string { return "stopped/" + name }

// noteRunning records whether a key exists. Writes call it too, so that they are not repeated before the watch
// reports them.
func (r runList) noteRunning(name string, exists bool) {
	delete(r.forgotten, name)
	delete(r.running, name)
	hasLeft := r.running == nil
	if exists && !hasLeft && isValidName(name) {
		r.running[name] = true
	}
}

// noteStopped is like noteRunning, for a key below stopped/. A deleted key has no value.
func (r runList) noteStopped(name string, value []byte) {
	delete(r.stopped, name)
	var at time.Time
	err := json.Unmarshal(value, &at)
	hasLeft := r.stopped == nil
	if err == nil && !hasLeft && isValidName(name) {
		r.stopped[name] = at
	}
}

// writeRunning records that this director runs, and deletes the keys of those that an operator has forgotten.
func (g *Group) writeRunning(b *batch) {
	if !g.running[g.Name] {
		w := etcd.Write{Key: runningPath(g.Name), Value: encode(true)}
		b.add(w, func(bool, int64) { g.noteRunning(g.Name, true) })
	}
	for name := range g.stopped {
		if name == g.Name || g.forgotten[name] {
			b.add(etcd.Write{Key: stoppedPath(name)}, func(bool, int64) { g.noteStopped(name, nil) })
		}
	}
	for name := range g.forgotten {
		b.add(etcd.Write{Key: runningPath(name)}, func(bool, int64) { g.noteRunning(name, false) })
	}
}

// markStopped tells the others that this director has stopped cleanly. If that fails, they report it as gone. Another
// director with the same name writes the key again.
func (g *Group) markStopped(ctx context.Context, store keys) {
	store.Write(ctx, []etcd.Write{{Key: runningPath(g.Name)}, {Key: stoppedPath(g.Name), Value: encode(time.Now())}})
}

// missing returns the names of the directors that have left without stopping cleanly.
func (g *Group) missing() []string {
	if !g.isMember() {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(g.running)), g.isPresent)
}

// expectedBack returns the directors that have stopped cleanly and were not retired, with the time of each stop.
func (g *Group) expectedBack() map[string]time.Time {
	if !g.isMember() {
		return nil
	}
	stopped := maps.Clone(g.stopped)
	// An earlier version that returns leaves its key in place.
	maps.DeleteFunc(stopped, func(name string, _ time.Time) bool {
		isBackOrRetired := g.knownDirectors[name].leftAt.IsZero()
		return isBackOrRetired || g.running[name]
	})
	return stopped
}

// ForgetDirector makes all directors stop waiting for one in [Status.Missing] or [Status.Stopped]. It reports
// whether the name is among those.
func (g *Group) ForgetDirector(name string) (wasMissing bool) {
	g.change(func() {
		_, hasStopped := g.expectedBack()[name]
		wasMissing = hasStopped || slices.Contains(g.missing(), name)
		if wasMissing {
			g.forgotten[name] = true
		}
	})
	return wasMissing
}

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
