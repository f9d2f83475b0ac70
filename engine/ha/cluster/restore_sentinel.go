package cluster

import (
	"encoding/json"
	"time"

	"luavs/engine/ha/etcd"
)

const (
	// The saved state has the sentinel's revision and its director's name under these keys, which must not change.
	sentinelKey     = "witness"
	sentinelNameKey = "witness_name"

	// sentinelPause is the least time between two writes of the sentinel that are not urgent.
	sentinelPause = 3 * time.Second
)

// A restoreSentinel is a key that a director rewrites after records have changed. No other director writes it, so an
// older version of it proves that etcd was restored, even if the revision of etcd has caught up since.
type restoreSentinel struct {
	// revision and writtenAt are those of its last version.
	revision  int64
	writtenAt time.Time

	// isBehind is true if a record has changed since. isUrgent is true if one was created or deleted, which the
	// records themselves would not show after a restore.
	isBehind bool
	isUrgent bool
}

// recallSentinel returns the saved sentinel, unless the director had another name then. It would miss that sentinel under
// its new name, and so write records again that others have deleted. Releases up to 0.10.0 save no name.
func recallSentinel(saved map[string][]byte, name string) (s restoreSentinel) {
	savedName := name
	json.Unmarshal(saved[sentinelNameKey], &savedName)
	if savedName == name {
		json.Unmarshal(saved[sentinelKey], &s.revision)
	}
	return s
}

func (g *Group) sentinelPath() string { return "witnesses/" + g.Name }

func (s *restoreSentinel) noteChange(isUrgent bool) {
	s.isBehind = true
	s.isUrgent = s.isUrgent || isUrgent
}

func (s *restoreSentinel) isDue() bool {
	canWait := !s.isUrgent && time.Since(s.writtenAt) < sentinelPause
	return s.isBehind && !canWait
}

func (g *Group) setSentinel(revision int64) {
	g.restoreSentinel.revision = revision
	g.Saver.Save(sentinelKey, revision)
	g.Saver.Save(sentinelNameKey, g.Name)
}

// writeSentinel counts the sentinel as written from now on, because [Group.restart] follows a write that fails.
func (g *Group) writeSentinel(b *batch) {
	if b.isFull() || !g.restoreSentinel.isDue() {
		return
	}
	g.restoreSentinel = restoreSentinel{revision: g.restoreSentinel.revision, writtenAt: time.Now()}
	w := etcd.Write{Key: g.sentinelPath(), Value: encode(true)}
	b.add(w, func(_ bool, revision int64) { g.setSentinel(revision) })
}

// A continuity says how the data in etcd relates to what this director has seen before.
type continuity uint8

const (
	intact   continuity = iota // etcd has lost nothing.
	restored                   // etcd was restored from an older snapshot.
	replaced                   // etcd is new, or was emptied.
)

// A listing is all keys of etcd at one revision.
type listing struct {
	entries  map[string]etcd.Entry
	revision int64
	history  continuity

	// sentinelRevision is that of this director's restore sentinel. The director has seen all changes before it.
	sentinelRevision int64
}

func (g *Group) newListing(all []etcd.Entry, revision int64) listing {
	l := listing{entries: map[string]etcd.Entry{}, revision: revision}
	for _, e := range all {
		l.entries[e.Key] = e
	}
	l.sentinelRevision = l.entries[g.sentinelPath()].Revision
	// A missing sentinel proves nothing, because an operator deletes that of a stopped director to retire it.
	hasOlderSentinel := l.sentinelRevision != 0 && l.sentinelRevision < g.restoreSentinel.revision
	id, hasID := l.entries[idKey]
	switch {
	case !hasID || string(id.Value) != g.id:
		l.history = replaced
	case hasOlderSentinel, l.isBehind(g.Overrides), l.isBehind(g.Values):
		l.history = restored
	}
	return l
}

// isBehind reports whether a record is known at a later revision than etcd has.
func (l listing) isBehind(r *Records) bool {
	for k, s := range r.all() {
		e, isListed := l.entries[r.path(k)]
		hasOlderVersion := isListed && e.Revision < s.lastRevision()
		if hasOlderVersion || l.revision < s.lastRevision() {
			return true
		}
	}
	return false
}
