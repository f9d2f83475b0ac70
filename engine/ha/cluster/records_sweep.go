package cluster

import "time"

const (
	// sweepInterval is the least time between two passes over all records for the same purpose.
	sweepInterval = time.Second

	// deletionMemory is how long a deleted record stays known.
	deletionMemory = time.Hour
)

// IsSettled reports whether a record with a TTL has been in etcd for so long that every running director has
// had the time to replace it, even after an outage. [Records.OnChange] reports when that begins.
func (r *Records) IsSettled(k Key) bool {
	r.g.mu.Lock()
	defer r.g.mu.Unlock()
	s := r.find(k)
	return s != nil && s.isSettled && !r.g.isAlone()
}

// settle finds and reports the records that have settled. The lock must not be held.
func (r *Records) settle() {
	r.g.locked(r.markSettled)
	r.deliver()
}

func (r *Records) markSettled() {
	now := time.Now()
	if r.g.isAlone() || now.Sub(r.settledAt) < sweepInterval {
		return
	}
	r.settledAt = now
	cutoff := now.Add(-r.g.spec.Lease - takeBackPause)
	if r.g.listedAt.After(cutoff) {
		return
	}
	for k, s := range r.all() {
		if !s.isSettled && s.isExpiring() && s.changedAt.Before(cutoff) {
			s.isSettled = true
			r.changed = append(r.changed, k)
		}
	}
}

// tidy deletes expired records, also for directors that have learned of them late.
func (r *Records) tidy() {
	now := time.Now()
	if now.Sub(r.tidiedAt) < sweepInterval {
		return
	}
	r.tidiedAt = now
	for k, s := range r.all() {
		if s.isExpiring() && now.After(s.Stored.Expires()) {
			r.set(k, nil, 0, offered)
		}
	}
	r.forgetDeleted(deletionMemory)
}

// forgetDeleted drops the slots of the records that have been deleted for at least some time.
func (r *Records) forgetDeleted(after time.Duration) {
	for k, s := range r.all() {
		isDeleted := s.Unsent == nil && s.Revision == 0
		if !isDeleted || time.Since(s.changedAt) < after {
			continue
		}
		delete(r.topics[k.Topic], k.Name)
		if len(r.topics[k.Topic]) == 0 {
			delete(r.topics, k.Topic)
		}
		r.g.Saver.Save(r.path(k), nil)
	}
}
