package evidence

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/stall"
)

// A RunStage is a group of rules that run at the same point between the end of a run and the new state of its check.
type RunStage uint8

// The stages run in this order.
const (
	// Screen may discard the result, so that the run is repeated. A reported result skips it, because it has no run.
	Screen RunStage = iota

	// Correct finds out what the result says. The detection of isolation then learns from the corrected result.
	Correct

	// Count decides how much the result weighs against the earlier ones, and computes the new health.
	Count
)

// A Run has the facts about one result of a check. The rules change Result, Health, Memory, Writer and the conclusions.
type Run struct {
	Result             check.Result
	StartedAt, EndedAt time.Time

	// UsualStart is zero unless this is a first run that was brought forward from that time.
	UsualStart time.Time

	// Service and Server are those of the first server that shares the check.
	Check   *model.Check
	Service *model.Service
	Server  *model.Server

	// Health is what the results of this director support.
	Health model.Health
	Memory Memory

	// HasResult is false until the check has had a result or a verdict of the cluster. TriedTwice is true if its first
	// run has been discarded.
	HasResult, TriedTwice bool

	// HasHistory is false until the monitor has recorded a fault. Last may still be one that other directors have seen.
	HasHistory bool

	// Last is the previous result, LastFailure the latest that has failed, and FirstTry the one that was discarded for
	// a second try. Each may be nil.
	Last, LastFailure, FirstTry *check.Result

	// Writer is nil unless the check reads files.
	Writer *WriterWait

	// Machine is nil if the director's network configuration is unknown.
	Machine   Machine
	LastStall stall.Stall
	Isolation Isolation

	// These are the conclusions. RepeatAt belongs to [AfterWriter] and [AtUsualTime]. An ignored result is shown, but
	// not counted.
	Repeat    Repeat
	RepeatAt  time.Time
	IsIgnored bool
}

func (r *Run) last() check.Result {
	if r.Last == nil {
		return check.Result{}
	}
	return *r.Last
}

// Memory is what the rules need to know again at the next run of the same check.
type Memory struct {
	// IgnoredFailures counts the consecutive failures that were discarded because the process had stalled.
	IgnoredFailures uint8

	// HasVerdict is true if a run has failed with an explicit verdict since the last pass.
	HasVerdict bool

	// Worsening is the progress towards fall of the failures that have kept an excuse, and LostHandshakes that of the
	// timeouts that have kept a contact.
	Worsening, LostHandshakes int32
}

// Repeat says whether a result is discarded, and when its run is then repeated.
type Repeat uint8

const (
	// NoRepeat means that the result goes on to the next stage.
	NoRepeat Repeat = iota

	// AsAtStartup repeats the run soon, but not at the same moment as the other checks that the fault has hit.
	AsAtStartup

	// AfterWriter repeats the run at [Run.RepeatAt].
	AfterWriter

	// AtUsualTime repeats an early first run at [Run.RepeatAt].
	AtUsualTime

	// AsSecondTry repeats a first run, with a short timeout.
	AsSecondTry
)
