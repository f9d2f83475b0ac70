package observe

import (
	"slices"
	"time"
)

// readEvery is the shortest pause between two readings.
const readEvery = 50 * time.Millisecond

// A budget is a share of one core.
type budget float64

const (
	fullBudget budget = 1.0 / 30 // for all readings together

	// While few services are busy, they and the whole table share it. What is left pays for the wake-ups.
	busyBudget = fullBudget / 2
	idleBudget = fullBudget / 3
)

// A pace spaces out readings of one kind by what they cost.
type pace struct {
	took [8]time.Duration // by the latest readings
	next int              // the index of the oldest
}

func (p *pace) note(took time.Duration) {
	p.took[p.next] = took
	p.next = (p.next + 1) % len(p.took)
}

// pause returns the pause that keeps the readings within a budget. It goes by the fastest one: on a busy machine, the
// others have mostly waited for the CPU, which costs nothing.
func (p *pace) pause(b budget) time.Duration {
	cost := slices.Min(p.took[:])
	return max(readEvery, time.Duration(float64(cost)/float64(b)))
}
