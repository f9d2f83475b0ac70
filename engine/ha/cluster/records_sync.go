package cluster

import (
	"bytes"
	"encoding/json"
	"time"

	"luavs/engine/ha/etcd"
	"luavs/engine/ha/gossip"
	"luavs/internal/textfmt"
)

// Records are read from etcd and written to it here. What etcd has lost is written again.

// A storedRecord is a record in etcd. It has its age at the time of writing instead of a time, because clocks may
// differ.
type storedRecord struct {
	Value json.RawMessage `json:"value"`
	By    string          `json:"by"`
	TTL   time.Duration   `json:"ttl,omitempty"`
	Age   time.Duration   `json:"age,omitempty"`
	Stamp int64           `json:"stamp,omitempty"`
}

// noStamp is the stamp of a deletion, and of a record that 0.2.0 has written.
const noStamp = 0

// age returns how long ago the record was made.
func (r Record) age() time.Duration { return max(0, time.Since(r.At)) }

// text returns the value of the record's key in etcd, which is nil for a deletion.
func (r Record) text() []byte {
	if r.Value == nil {
		return nil
	}
	return encode(storedRecord{Value: r.Value, By: r.By, TTL: r.TTL, Age: r.age(), Stamp: r.Stamp})
}

// record converts what another director has written.
func (s storedRecord) record() Record {
	return Record{Value: s.Value, By: textfmt.OneLine(s.By), TTL: s.TTL, At: time.Now().Add(-s.Age), Stamp: s.Stamp}
}

// parseRecord returns the record in an entry. One that is invalid has no value.
func parseRecord(e etcd.Entry) Record {
	var stored storedRecord
	if err := json.Unmarshal(e.Value, &stored); err != nil {
		return Record{At: time.Now()}
	}
	return stored.record()
}

// read takes in a key or its deletion, unless that is known already.
func (r *Records) read(e etcd.Entry) {
	k, ok := r.parse(e.Key)
	if !ok {
		return
	}
	s := r.slot(k)
	exists := !isDeletion(e)
	isStored := exists && e.Revision == s.Revision
	if isStored || e.Revision <= s.seen {
		return
	}

	known := s.record()
	next := parseRecord(e)
	switch next.Stamp {
	case noStamp:
		next.Stamp = max(s.Stored.Stamp+1, s.Base+1, e.Revision)
	case known.Stamp:
		// A TTL does not start again when its record is rewritten.
		next.At = known.At
	}
	s.InUse = s.InUse && next.Stamp == known.Stamp
	keepsUnsent := !exists && r.replacesExpiredValue(s)
	r.store(s, next, e.Revision, exists)
	if s.Unsent != nil && !keepsUnsent && r.yields(s) {
		r.dropUnsent(k, s)
	}
	r.save(k, s)
	r.changed = append(r.changed, k)
}

// store records that a key was written or deleted in etcd at a revision.
func (r *Records) store(s *slot, next Record, revision int64, exists bool) {
	existed := s.Revision != 0
	r.g.restoreSentinel.noteChange(exists != existed)
	s.setStored(next, revision)
	s.Version = gossip.Version{}
	if !exists {
		s.Stored.By = ""
		s.Revision = 0
		s.Deleted = revision
	}
}

// replacesExpiredValue reports whether a new value waits to replace one that has expired. Any director deletes the
// expired one, and that is no change to which the new value has to yield.
func (r *Records) replacesExpiredValue(s *slot) bool {
	hasNewValue := !r.areOverrides() && s.Unsent != nil && s.Unsent.Value != nil
	hasExpired := s.Stored.TTL != 0 && !time.Now().Before(s.Stored.Expires())
	return hasNewValue && hasExpired
}

// yields reports whether an unsent record gives way to the one that was just stored.
func (r *Records) yields(s *slot) bool {
	if s.Origin == rewritten || s.Origin == putSoon {
		return s.Stored.Stamp >= s.Unsent.Stamp
	}
	isConcurrent := s.Stored.By != r.g.Name && s.Stored.Stamp > s.Base
	if s.isForced || !isConcurrent {
		return false
	}
	isTakenBack := s.Stored.TTL != 0 || s.Stored.Value == nil
	prevails := r.isGivingOverride(s) && isTakenBack
	return !prevails
}

// isGivingOverride reports whether the unsent change is an override that somebody has given.
func (r *Records) isGivingOverride(s *slot) bool { return r.hasPutOverride(s) && s.Unsent.TTL == 0 }

// isTakingBack reports whether the unsent change is an override with which somebody takes another back.
func (r *Records) isTakingBack(s *slot) bool { return r.hasPutOverride(s) && s.Unsent.TTL != 0 }

func (r *Records) hasPutOverride(s *slot) bool {
	return r.areOverrides() && s.Unsent != nil && s.Origin == put
}

// dropUnsent drops a change that has lost against that of another director. It warns if that undoes an override.
func (r *Records) dropUnsent(k Key, s *slot) {
	wasOfferedAlone := s.Origin == offered && !r.g.isConnected()
	wasMeantToHold := s.Origin == put || wasOfferedAlone
	if r.areOverrides() && wasMeantToHold && !bytes.Equal(s.Unsent.Value, s.Stored.Value) {
		r.g.Log.Warn("order given without etcd is dropped; another director has changed the same",
			"service", k.Topic, "order", k.Name, "fix", "repeat the command if you still need it")
	}
	s.Unsent = nil
}

// takeBackPause is how long after an outage an override waits that takes another back. By then the other
// directors have written theirs, so that a server in maintenance does not return even for a moment.
const takeBackPause = lastRetry + time.Second

// mustWait reports whether an unsent record is left for a later batch. Each renewal of the lease starts one.
// hasBudget says whether budget was left when the present batch began.
func (r *Records) mustWait(s *slot, hasBudget bool) bool {
	if s.Origin == putSoon {
		return !hasBudget
	}
	return r.isTakingBack(s) && !s.isForced && time.Since(r.g.listedAt) < takeBackPause
}

// write adds the unsent records that are due to a batch.
func (r *Records) write(b *batch) {
	r.tidy()
	hasBudget := r.budget.isLeft()
	for k, s := range r.unsent {
		if b.isFull() {
			return
		}
		if !r.mustWait(s, hasBudget) {
			r.writeSlot(b, k, s)
		}
	}
}

func (r *Records) writeSlot(b *batch, k Key, s *slot) {
	unsent := s.Unsent
	sent := *unsent
	sent.Stamp = max(sent.Stamp, s.Stored.Stamp+1)
	w := etcd.Write{Key: r.path(k), Value: sent.text()}
	if !s.isForced {
		w.If = new(s.Revision)
	}
	if s.Origin == putSoon {
		r.budget.spend(w)
	}

	b.add(w, func(isDone bool, revision int64) {
		if !isDone {
			// The record stays unsent until the watch brings the one that got there first.
			return
		}
		if revision > s.seen {
			r.store(s, sent, revision, sent.Value != nil)
		}
		wasChangedAgain := s.Unsent != unsent
		if !wasChangedAgain {
			s.Unsent = nil
		}
		r.save(k, s)
		// The unsent record may have hidden a later one of another director.
		r.changed = append(r.changed, k)
	})
}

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
