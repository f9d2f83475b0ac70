package joblog

import (
	"cmp"
	"time"

	"luavs/engine/status"
	"luavs/internal/clock/schedule"
)

// This file accounts for the runs of a job with once, which stay due until a [JobClaim] has decided on them.

// electionTime is how long such a run waits for a director in charge, even without catch_up.
const electionTime = time.Minute

// Due describes the run that is due.
func (r *Record) Due(now time.Time) DueRun {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	// Each director draws its own jitter, so another may begin that much later.
	patience := max(r.job.Tracking.CatchUp, electionTime) + r.job.Tracking.Jitter
	return DueRun{
		Due:         r.state.Due,
		Start:       r.plannedStart(),
		Cutoff:      now.Add(-patience),
		IsTooLate:   r.areRunsOlderThan(patience, now),
		AbsentUntil: r.absence.until,
	}
}

// Wait keeps the run due. If this director begins it later, that is reported as catching up.
func (r *Record) Wait() {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	r.catchUpReason = cmp.Or(r.catchUpReason, "no director had begun it")
}

// MissIfAbsent treats the runs during a restart as those of any other job, once it is known that no other director can
// have begun them. It reports whether there were any.
func (r *Record) MissIfAbsent() bool {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	missed := r.absence
	if missed.reason == "" {
		return false
	}
	r.absence = absence{}
	r.miss(missed.reason, missed.until)
	r.save()
	return true
}

// Leave accounts for the runs that another director has dealt with. If that has begun one since the last run here, and
// will not tell its result, the failure and the warning here end now. Leave reports whether a failure has ended.
func (r *Record) Leave(turn Turn) (hasEndedFailure bool) {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	isOutdated := turn.Begun.After(r.state.Last.Started)
	r.noteRunElsewhere(turn.Begun)
	if isOutdated && !turn.AwaitsResult {
		hasEndedFailure = r.endFailureBefore(turn.Begun)
	}
	r.giveUpUntil(turn.Until)
	return hasEndedFailure
}

// NoteSuccessElsewhere ends the failure and the warning that precede the start of a successful run on another director.
// It reports whether a failure has ended.
func (r *Record) NoteSuccessElsewhere(begun time.Time) (hasEndedFailure bool) {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	return r.endFailureBefore(begun)
}

// noteRunElsewhere makes a run of another director the last one, unless a later one is known. A failure stays.
func (r *Record) noteRunElsewhere(begun time.Time) {
	if begun.After(schedule.Latest(r.state.Last.Started, r.state.LastElsewhere)) {
		r.state.EarlierFailure = r.failure()
		r.state.Last = status.JobRun{}
		r.state.LastElsewhere = begun
	}
}

func (r *Record) endFailureBefore(begun time.Time) (hasEnded bool) {
	r.endWarningBefore(begun)
	failure := r.failure()
	if failure.Result == "" || !begun.After(failure.Started) {
		return false
	}
	r.noteRunElsewhere(begun)
	r.state.EarlierFailure = status.JobRun{}
	r.save()
	return true
}

// Miss reports the runs that no director is known to have begun.
func (r *Record) Miss(turn Turn, now time.Time) {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	missed := r.runsBetween(r.state.Due, turn.Until)
	r.lose(status.JobMissed, missed, turn.Reason, now)
	const advice = "if necessary, run it on the director in charge, and then run luavs jobs --dismiss here"
	r.warnOfLostRun("missed "+missed.String()+", because "+turn.Reason+"; "+advice, now)
	r.giveUpUntil(turn.Until)
}

// giveUpUntil plans the first run after a time.
func (r *Record) giveUpUntil(t time.Time) {
	due := r.state.Due
	r.planAfter(t.Local())
	if r.state.Due.Sub(due) >= saveInterval {
		r.save()
	}
}
