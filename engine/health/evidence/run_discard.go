package evidence

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
)

// A stall is a time in which the process did not run, for example because its virtual machine was paused. Checks that
// were in progress then time out through no fault of their servers.
const (
	// stallGrace is how long after a stall failures still do not count, because the network may take longer to come
	// back than the process.
	stallGrace = time.Second

	// maxIgnoredFailures is how many consecutive failures of a check are ignored. Without a limit, no server could go
	// down on a machine that stalls repeatedly.
	maxIgnoredFailures = 5
)

// discardAfterStall discards a failure whose run began before the last stall ended, or soon afterwards.
func discardAfterStall(r *Run) {
	overlapsStall := r.LastStall.Number > 0 && r.StartedAt.Before(r.LastStall.Ended.Add(stallGrace))
	isUnreliable := r.Result.Outcome == check.Fail && overlapsStall
	if !isUnreliable || r.Memory.IgnoredFailures == maxIgnoredFailures {
		r.Memory.IgnoredFailures = 0
		return
	}
	r.Memory.IgnoredFailures++
	r.Repeat = AsAtStartup
}

// discardSpoiled discards a run that has waited so long for its policy that a healthy server may have hung up.
func discardSpoiled(r *Run) {
	if model.IsSpoiled(r.Result.Cause, r.Result.Waited) {
		r.Repeat = AsAtStartup
	}
}

// discardEarlyFailure discards a first run that was ahead of its time, unless it has passed. The network, or a server
// that starts together with the director, may need that time.
func discardEarlyFailure(r *Run) {
	if !r.UsualStart.IsZero() && !IsPassing(r.Result.Outcome) {
		r.Repeat = AtUsualTime
		r.RepeatAt = r.UsualStart
	}
}

// askForSecondTry discards the first result of a check if it got no reply, and would take the check down by itself. One
// lost packet, or one slow response on a busy machine, is too little evidence for that.
func askForSecondTry(r *Run) {
	isFirstRun := !r.HasResult && !r.TriedTwice
	if !isFirstRun || ReplyOf(r.Result) != NoReply {
		return
	}
	if r.Health.State != model.StateDown && HealthAfter(r.Check, r.Health, r.Result).State == model.StateDown {
		r.Repeat = AsSecondTry
	}
}
