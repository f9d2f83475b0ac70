package share

import (
	"time"

	"luavs/engine/share/etcd"
)

const (
	budgetRate  = 1000             // bytes a second
	budgetBurst = 30 * time.Second // how much of an unused budget is saved
	keyOverhead = 100              // bytes that etcd adds to each version of a key
)

// A budget limits writes that can wait. etcd keeps every version of a key until it is compacted, and weights
// may change all the time.
//
// Records are sent in batches: one that begins while budget is left takes all that wait, and delays the next batch for
// as long as its size demands. Each batch costs every director a pass over the pool, however few records it has.
type budget struct {
	spent time.Time // the budget up to this time is used
}

func (b *budget) isLeft() bool { return b.spent.Before(time.Now()) }

func (b *budget) spend(w etcd.Write) {
	if oldest := time.Now().Add(-budgetBurst); b.spent.Before(oldest) {
		b.spent = oldest
	}
	size := keyOverhead + len(w.Key) + len(w.Value)
	b.spent = b.spent.Add(time.Duration(size) * time.Second / budgetRate)
}

// limitDelay forgives what was spent beyond the next budgetBurst, so that the next batch waits no longer than that.
func (b *budget) limitDelay() {
	latest := time.Now().Add(budgetBurst)
	if b.spent.After(latest) {
		b.spent = latest
	}
}
