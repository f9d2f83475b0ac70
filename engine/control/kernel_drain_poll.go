package control

import (
	"time"

	"luavs/internal/clock/schedule"
)

const (
	// drainPollInterval is how often the connections of draining destinations are read.
	drainPollInterval = time.Second

	// After reading the draining services, the loop waits at least drainReadRestFactor times as long as the reading
	// took. That bounds the share of the loop's time that these readings take, in case there are thousands of services.
	drainReadRestFactor = 20
)

// A drainPoll says when to read the connection counts of draining destinations. One serves all services of a loop.
type drainPoll struct {
	queue *schedule.Queue
	timer schedule.Func
	// isDue makes the next cycle read the services with draining destinations.
	isDue bool
}

// start begins to poll, unless that has begun. The [kernelReader] stops it when no drain is left.
func (p *drainPoll) start(now time.Time) {
	isScheduled := p.timer.Index().Taken()
	if isScheduled {
		return
	}
	p.timer.Run = func(now time.Time) {
		p.isDue = true
		p.queue.Schedule(&p.timer, now.Add(drainPollInterval))
	}
	p.queue.Schedule(&p.timer, now.Add(drainPollInterval))
}

// rest schedules the next poll after a reading that has just ended.
func (p *drainPoll) rest(readingStarted time.Time) {
	now := time.Now()
	interval := max(drainPollInterval, drainReadRestFactor*now.Sub(readingStarted))
	p.queue.Schedule(&p.timer, now.Add(interval))
}

func (p *drainPoll) stop() { p.queue.Remove(&p.timer) }
