package model

import (
	"context"
	"hash/maphash"
	"sync"

	"luavs/ipvs"
)

// A Digest of a service changes whenever a policy function that has read that service must run again.
type Digest uint64

var digestSeed = maphash.MakeSeed()

// Digest covers the states of the servers, the rotation, the quorum and the closure. It leaves out counters and
// weights, which change all the time.
func (v *ServiceView) Digest() Digest {
	var h maphash.Hash
	h.SetSeed(digestSeed)
	maphash.WriteComparable(&h, v.Settled)
	maphash.WriteComparable(&h, v.Quorum)
	maphash.WriteComparable(&h, v.Closure != nil)
	for _, member := range v.Serving() {
		maphash.WriteComparable(&h, member.Addr)
		maphash.WriteComparable(&h, member.Weight > 0)
	}
	for _, srv := range v.Servers {
		maphash.WriteComparable(&h, srv.Destination.Addr)
		maphash.WriteComparable(&h, srv.State)
		maphash.WriteComparable(&h, srv.WhyDown)
	}
	return Digest(h.Sum64())
}

// ServiceReads records which other services a policy function reads for one decision. Any goroutine may use it.
type ServiceReads struct {
	own ipvs.ServiceKey

	mu   sync.Mutex
	seen map[ipvs.ServiceKey]Digest
}

type serviceReadsKey struct{}

// RecordServiceReads returns the context for a decision of a service.
func RecordServiceReads(ctx context.Context, own ipvs.ServiceKey) (context.Context, *ServiceReads) {
	r := &ServiceReads{own: own}
	return context.WithValue(ctx, serviceReadsKey{}, r), r
}

// NoteServiceRead records the first read of each other service. It does nothing outside a decision.
func NoteServiceRead(ctx context.Context, v *ServiceView) {
	r, isDecision := ctx.Value(serviceReadsKey{}).(*ServiceReads)
	key := v.Spec.ServiceKey
	if !isDecision || key == r.own {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen == nil {
		r.seen = map[ipvs.ServiceKey]Digest{}
	}
	if _, isRepeat := r.seen[key]; !isRepeat {
		r.seen[key] = v.Digest()
	}
}

// Take returns the services as the function has found them, and forgets them.
func (r *ServiceReads) Take() map[ipvs.ServiceKey]Digest {
	r.mu.Lock()
	defer r.mu.Unlock()
	seen := r.seen
	r.seen = nil
	return seen
}
