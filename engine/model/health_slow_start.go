package model

import "time"

// slowStartSteps is the number of steps in which a recovered server gains its weight, from 1 % to all
// of it, as with HAProxy's slowstart.
const slowStartSteps = 20

// SlowStartStep returns the time between two steps of a slow start, 100 ms or more.
func SlowStartStep(slow time.Duration) time.Duration {
	return max(slow/slowStartSteps, 100*time.Millisecond)
}

// SlowStart returns the part of its weight that a server has when it has been up for some time:
// from 0.01 to 1.
func SlowStart(slow, up time.Duration) float64 {
	if up >= slow {
		return 1
	}
	return 0.01 + 0.99*float64(max(up, 0))/float64(slow)
}
