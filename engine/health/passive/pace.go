package passive

import (
	"slices"
	"time"
)

// minReadInterval is the shortest delay between two readings of the connection counts.
const minReadInterval = 50 * time.Millisecond

// minDormantInterval is that delay while the sampler is dormant; see [sampler.isDormant].
const minDormantInterval = time.Second

// A cpuShare is a fraction of one core.
type cpuShare float64

const (
	// totalBudget is what all readings together may use.
	totalBudget cpuShare = 1.0 / 30

	// While only a few services have traffic, the readings of those services may use busyBudget, and the readings of
	// the whole table idleBudget. The rest of totalBudget pays for waking up more often.
	busyBudget = totalBudget / 2
	idleBudget = totalBudget / 3

	// dormantBudget is for the readings that only look for the first traffic; see [sampler.isDormant].
	dormantBudget cpuShare = 1.0 / 1000
)

// A pacer spaces out readings of one kind according to what they cost.
type pacer struct {
	// durations is a ring buffer with the durations of the latest readings, and oldest is the next slot to overwrite.
	durations [8]time.Duration
	oldest    int
}

func (p *pacer) record(took time.Duration) {
	p.durations[p.oldest] = took
	p.oldest = (p.oldest + 1) % len(p.durations)
}

// interval returns the delay that keeps the readings within a budget. It takes the fastest recent reading as their
// cost, because on a busy machine the slower ones have mostly waited for the CPU, and waiting costs nothing.
func (p *pacer) interval(budget cpuShare) time.Duration {
	cost := slices.Min(p.durations[:])
	return max(minReadInterval, time.Duration(float64(cost)/float64(budget)))
}
