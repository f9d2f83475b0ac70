package cluster

import (
	"time"

	"luavs/engine/ha/etcd"
)

const (
	// budgetRate is in bytes a second.
	budgetRate = 1000

	// budgetBurst is for how long an unused budget accumulates.
	budgetBurst = 30 * time.Second

	// keyOverhead is what etcd adds to each version of a key, in bytes.
	keyOverhead = 100
)

// A budget limits writes that can wait. etcd keeps every version of a key until it is compacted, and weights
// may change all the time.
//
// Records are sent in batches: one that begins while budget is left takes all that wait, and delays the next batch for
// as long as its size demands. Each batch costs every director a pass over the pool, however few records it has.
type budget struct {
	// spentUntil is the time up to which the budget is used.
	spentUntil time.Time
}

func (b *budget) isLeft() bool { return b.spentUntil.Before(time.Now()) }

func (b *budget) spend(w etcd.Write) {
	if oldest := time.Now().Add(-budgetBurst); b.spentUntil.Before(oldest) {
		b.spentUntil = oldest
	}
	size := keyOverhead + len(w.Key) + len(w.Value)
	b.spentUntil = b.spentUntil.Add(time.Duration(size) * time.Second / budgetRate)
}

// limitDelay forgives what was spent beyond the next budgetBurst, so that the next batch waits no longer than that.
func (b *budget) limitDelay() {
	latest := time.Now().Add(budgetBurst)
	if b.spentUntil.After(latest) {
		b.spentUntil = latest
	}
}
