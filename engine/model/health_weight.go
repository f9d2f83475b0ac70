package model

import (
	"math"
	"time"

	"luavs/checks/check"
)

// The effective weight of a server is its configured one, changed by the advice of its checks and by its slow start.

// WeightSum computes the effective weight of a server. The advice of its checks counts in this
// order, whatever the order of the checks: the least weight that one of them sets, or the
// configured one; the sum of what they add (keepalived's misc_dynamic); the product of their
// factors.
type WeightSum struct {
	configured int
	set        int // -1: none
	added      int
	Scale      float64 // the product of all factors
}

// NewWeightSum returns the sum of a server with a configured weight, without advice.
func NewWeightSum(configured int) WeightSum {
	return WeightSum{configured: configured, set: -1, Scale: 1}
}

// Add adds the advice of one check.
func (w *WeightSum) Add(a check.Advice) {
	switch a.Kind {
	case check.SetWeight:
		if w.set < 0 || a.Value < w.set {
			w.set = a.Value
		}
	case check.AddWeight:
		w.added += a.Value
	case check.ScaleWeight:
		w.Scale *= float64(a.Value) / 100
	}
}

// Weight returns the effective weight, from 0 to the kernel's maximum (an int in struct
// ip_vs_dest_user). A positive weight becomes 0 only if its factor is 0 %.
func (w WeightSum) Weight() int {
	base := w.configured
	if w.set >= 0 {
		base = w.set
	}
	base += w.added
	if base <= 0 || w.Scale <= 0 {
		return 0
	}
	return int(min(max(1, math.Round(float64(base)*w.Scale)), math.MaxInt32))
}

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
