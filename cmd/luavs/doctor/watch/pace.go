package watch

import (
	"time"

	"golang.org/x/sys/unix"
)

const (
	// restFactor limits a step to a third of a percent of one core.
	restFactor = 300
	maxRest    = 40 * time.Second

	// calmRest is the least time between two samples while no clients seem to fail.
	calmRest = 10 * time.Second
)

// A pace spaces out a step whose cost grows with the site. The zero pace is due.
type pace struct {
	notBefore time.Time
}

// run runs the step if it is due. It measures CPU time, so that a busy machine delays no finding.
func (p *pace) run(now time.Time, step func()) {
	if now.Before(p.notBefore) {
		return
	}
	before := cpuTime()
	step()
	used := cpuTime() - before
	p.notBefore = now.Add(min(restFactor*used, maxRest))
}

// cpuTime returns that of the whole process. Locking a step to a thread would make its system calls slower.
func cpuTime() time.Duration {
	var t unix.Timespec
	unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t) // it fails only for an unknown clock
	return time.Duration(t.Nano())
}

// A samplePace spaces out the samples of the connection table by the cost of the last one. The zero samplePace is due.
type samplePace struct {
	readAt time.Time
	cost   time.Duration
}

// isDue keeps to restFactor however large the table is, unless clients seem to fail. Samples are then twice as
// frequent, and at most maxRest apart, because a finding expires unless they renew it.
func (p samplePace) isDue(now time.Time, clientsFail bool) bool {
	rest := restFactor * p.cost
	if clientsFail {
		rest = min(rest/2, maxRest)
	} else {
		rest = max(rest, calmRest)
	}
	return now.Sub(p.readAt) >= rest
}
