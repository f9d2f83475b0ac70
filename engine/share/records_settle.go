package share

import "time"

// IsSettled reports whether a record with a TTL has been in etcd for so long that every running director has
// had the time to replace it, even after an outage. [Records.OnChange] reports when that begins.
func (r *Records) IsSettled(k Key) (settled bool) {
	r.g.locked(func() {
		s := r.topics[k.Topic][k.Name]
		settled = s != nil && s.settled && !r.g.isAlone()
	})
	return settled
}

// settle finds and reports the records that have settled. It looks at most once a second.
func (r *Records) settle() {
	r.g.locked(func() {
		if r.g.isAlone() || time.Since(r.swept) < time.Second {
			return
		}
		r.swept = time.Now()
		cutoff := r.swept.Add(-r.g.spec.Lease - takeBackPause)
		if r.g.listed.After(cutoff) {
			return
		}
		for k, s := range r.all() {
			if !s.settled && s.Unsent == nil && s.Stored.TTL != 0 && s.since.Before(cutoff) {
				s.settled = true
				r.changed = append(r.changed, k)
			}
		}
	})
	r.deliver()
}
