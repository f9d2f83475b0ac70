package cluster

import "luavs/engine/ha/etcd"

// restart prepares the records for reading a list of all keys. Whatever etcd has lost is written again, and
// the older version that it may have instead never takes effect.
func (r *Records) restart(l listing) {
	if l.history == restored {
		r.addForgotten(l)
	}
	for k, s := range r.all() {
		s.seen = 0
		s.isSettled = false
		s.isForced = s.isForced && r.g.isConnected() && !r.isTakingBack(s)
		r.reconcile(k, s, l)
	}
}

// reconcile handles those differences between a slot and a listing that reading the listed keys would get wrong.
func (r *Records) reconcile(k Key, s *slot, l listing) {
	e, isListed := l.entries[r.path(k)]
	hasLostData := l.history != intact
	switch {
	case isListed && s.isNewerThan(e, l.history):
		s.keepOver(parseRecord(e), e.Revision)
		r.save(k, s)
	case isListed && hasLostData:
		// The same revision may now stand for another record.
		s.Revision = 0
		s.Deleted = 0
		r.save(k, s)
	case hasLostData:
		s.keepOver(Record{}, 0)
		r.save(k, s)
	case !isListed && s.Revision != 0:
		// The key was deleted while this director was away.
		r.read(etcd.Entry{Key: r.path(k), Revision: l.revision})
	}
}

// addForgotten adds the records of a snapshot that this director has known, and whose deletion it has since
// seen and forgotten.
func (r *Records) addForgotten(l listing) {
	for path, e := range l.entries {
		k, ok := r.parse(path)
		if ok && e.Revision < l.sentinelRevision && r.find(k) == nil {
			s := r.slot(k)
			s.Stored.Stamp = parseRecord(e).Stamp + 1
			s.Deleted = l.sentinelRevision
		}
	}
}

// isNewerThan reports whether this director has seen a later version of a key than the listed one.
func (s *slot) isNewerThan(e etcd.Entry, h continuity) bool {
	stamp := parseRecord(e).Stamp
	if stamp == noStamp {
		return h == restored && e.Revision < s.lastRevision()
	}
	wasCreatedSince := h == intact && s.Revision == 0
	return !wasCreatedSince && stamp < s.Stored.Stamp
}

// keepOver has the known record written over an older one, or over none if the revision is 0.
func (s *slot) keepOver(older Record, revision int64) {
	isAbsentInBoth := s.Stored.Value == nil && revision == 0
	if s.Unsent == nil && !isAbsentInBoth {
		s.Unsent = new(s.Stored)
		s.Origin = rewritten
		s.isForced = false
	}
	s.Base = max(s.Base, s.Stored.Stamp)
	s.setStored(older, revision)
}
