package model

import (
	"maps"
	"time"

	"luavs/checks/check"
	"luavs/internal/feed"
)

// A verdict changes only after enough results in a row contradict it, and a server that flaps is held down for longer.

// HealthLimits say how many results in a row change a verdict.
type HealthLimits struct {
	Rise int // passes that bring a server up; 1 or more
	Fall int // fails that take it down; 1 or more

	// Causes sets other numbers of failures for some causes. 0 means that such a failure says
	// nothing about the server, like an unknown result.
	Causes map[check.Cause]int
}

// supports returns the verdict that a result supports, and how many of its kind change a verdict;
// StateUnknown if it supports none.
func (l HealthLimits) supports(o check.Outcome, c check.Cause) (State, int) {
	switch o {
	case check.Pass, check.Degraded:
		return StateUp, l.Rise
	case check.Fail:
		need, named := l.Causes[c]
		if !named {
			need = l.Fall
		}
		if need > 0 {
			return StateDown, need
		}
	}
	return StateUnknown, 0
}

// Initial is the health of a server before its first result: the init-state of HAProxy.
type Initial uint8

// The initial verdicts. The zero value is InitialUnknown.
const (
	InitialUnknown   Initial = iota // the first result decides alone
	InitialUp                       // up; one fail takes it down
	InitialDown                     // down; one pass brings it up
	InitialFullyUp                  // up, as after many passes
	InitialFullyDown                // down, as after many fails
)

// FullProgress is how far results must get to change a verdict. A result of which n are needed
// gets one nth of it, rounded up: exact for n up to 32768.
const FullProgress = 1 << 30

// Health is the verdict of one check on one server, with the results that contradict it. The zero
// Health is that before the first result.
type Health struct {
	State    State
	Streak   int32 // results in a row that contradict State
	Progress int32 // how far they are towards another verdict, see FullProgress
}

// StartHealth returns the health before the first result.
func StartHealth(i Initial) Health {
	switch i {
	case InitialUp:
		return Health{State: StateUp, Progress: FullProgress - 1}
	case InitialDown:
		return Health{State: StateDown, Progress: FullProgress - 1}
	case InitialFullyUp:
		return Health{State: StateUp}
	case InitialFullyDown:
		return Health{State: StateDown}
	}
	return Health{}
}

// Observe returns h after one more result. If nothing is known, it decides alone. Otherwise
// rise passes or fall failures in a row change the verdict, and a result that agrees with it
// resets the count: the rules of HAProxy's counter. Failures of several causes add up: with
// three needed of one and five of another, each counts a third or a fifth. An unknown result
// changes nothing.
func (h Health) Observe(o check.Outcome, c check.Cause, l HealthLimits) Health {
	verdict, need := l.supports(o, c)
	switch {
	case verdict == StateUnknown:
		return h
	case verdict == h.State:
		return Health{State: verdict}
	}
	h.Streak++
	h.Progress += progressOf(need)
	if h.State == StateUnknown || h.Progress >= FullProgress {
		return Health{State: verdict}
	}
	return h
}

// progressOf returns how far one result gets if so many are needed.
func progressOf(need int) int32 { return int32((FullProgress + need - 1) / need) }

// WithLimits returns h after a change of the limits: the results counted so far count as much
// as they do now, and at least one more is needed.
func (h Health) WithLimits(l HealthLimits) Health {
	need := l.Fall
	if h.State == StateDown {
		need = l.Rise
	}
	if h.Streak > 0 {
		h.Progress = int32(min(int64(h.Streak)*int64(progressOf(need)), FullProgress-1))
	}
	return h
}

// Equal reports whether two limits are the same.
func (l HealthLimits) Equal(other HealthLimits) bool {
	return l.Rise == other.Rise && l.Fall == other.Fall && maps.Equal(l.Causes, other.Causes)
}

// Deciding reports whether the next results may change the verdict, so that it is worth
// checking sooner.
func (h Health) Deciding() bool { return h.Progress > 0 }

// HoldDown keeps a flapping server down, each time for longer. The zero HoldDown never does.
type HoldDown struct {
	Base   time.Duration // when it goes down for the second time; doubled for each further one
	Max    time.Duration // the longest hold-down; Base or more
	Forget time.Duration // each time of this length that it is up lowers its flap score by one; above zero
}

// Flaps returns the flap score of a server that goes down after it was up for some time: one more than
// before, less one for each Forget of that time.
func (d HoldDown) Flaps(before int, up time.Duration) int {
	return max(0, before-int(up/d.Forget)) + 1
}

// Hold returns how long a server with a flap score is held down. The first time it is not.
func (d HoldDown) Hold(flaps int) time.Duration {
	return feed.Backoff{First: d.Base, Max: d.Max}.Delay(flaps - 1)
}
