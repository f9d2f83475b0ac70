package joblog

import (
	"errors"
	"fmt"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// saveInterval keeps frequent jobs from writing to the disk all the time. It does not apply to jobs that
// catch up or have once, because an outdated record would repeat a run.
const saveInterval = 30 * time.Second

func (r *Record) isRunning() bool { return !r.state.RunningSince.IsZero() }

// runner returns the record with the job's run in progress, or nil. That is another one if an edit has changed the job's ID.
func (r *Record) runner() *Record {
	if r.isRunning() {
		return r
	}
	for _, id := range r.job.Tracking.FormerIDs {
		former := r.log.records[recordKey(r.policy, id)]
		if former != nil && former.isRunning() && !former.releasedAt.IsZero() {
			return former
		}
	}
	return nil
}

func (r *Record) start(now time.Time) {
	r.state.RunningSince = now
	r.revision, r.hasDelayedEdit = r.job.Tracking.Revision, false
}

// AwaitsOldRun reports whether the job was edited, and has had to skip a run because its old code is still running.
func (r *Record) AwaitsOldRun() bool {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	old := r.runner()
	return old != nil && old.hasDelayedEdit && old.revision != r.job.Tracking.Revision
}

// Begin accounts for the run that is due, and plans the next. If it returns true, the caller must run the
// job and call [Record.End].
func (r *Record) Begin(now time.Time) bool {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	if r.isTooLateToBegin(now) {
		r.miss(lateReason, now)
		r.save()
		return false
	}
	isSkipped := r.skipIfRunning(now)
	if isSkipped {
		return false
	}

	r.advance(now)
	r.start(now)
	makesUpRuns := r.job.Tracking.CatchUp > 0 || r.job.Tracking.Once != nil
	if makesUpRuns || now.Sub(r.savedRun) >= saveInterval {
		r.save()
	}
	return true
}

// SkipIfRunning gives up the due run if it would overlap the previous one, and reports whether it has.
func (r *Record) SkipIfRunning(now time.Time) bool {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	return r.skipIfRunning(now)
}

func (r *Record) skipIfRunning(now time.Time) bool {
	runner := r.runner()
	if runner == nil {
		return false
	}
	if runner.revision != r.job.Tracking.Revision {
		runner.hasDelayedEdit = true
	}
	due := r.state.Due
	r.advance(now)
	r.skip(due, now)
	return true
}

// skip gives up a run that would overlap the previous one. The next run must have been planned.
func (r *Record) skip(due, now time.Time) {
	const reason = "the previous run was still in progress"
	r.lose(status.JobSkipped, singleRun(due), reason, now)
	r.warnOfLostRun("did not run because "+reason, now)
	interval := r.state.Due.Sub(due)
	if interval >= saveInterval {
		r.save()
	}
}

// SkipPaused gives up the runs that are due while the job is paused, and plans the next. No restart catches them up.
func (r *Record) SkipPaused(now time.Time) {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	r.skipPaused(now)
}

func (r *Record) skipPaused(now time.Time) {
	due := r.state.Due
	last := schedule.Latest(due, now)
	r.lose(status.JobSkipped, r.runsBetween(due, last), "the job was paused", now)
	r.planAfter(last)

	catchesUp := r.job.Tracking.CatchUp > 0
	if catchesUp || r.state.Due.Sub(due) >= saveInterval {
		r.save()
	}
}

// BeginManual is [Record.Begin] for a run that an operator requested. The schedule does not change.
func (r *Record) BeginManual(by string, now time.Time) error {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	if runner := r.runner(); runner != nil {
		elapsed := now.Sub(runner.state.RunningSince).Round(time.Second)
		return fmt.Errorf("job %s has been running for %v; try again when it has finished", r.name, elapsed)
	}
	r.start(now)
	r.save()
	r.addEvent(history.JobStarted, "", by)
	return nil
}

// LastTook returns how long the last run took, or zero if there was none.
func (r *Record) LastTook() time.Duration {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	return time.Duration(r.state.Last.TookMS * float64(time.Millisecond))
}

// End records the result of a run, even if the record was released meanwhile.
func (r *Record) End(err error, now time.Time) status.JobRun {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	started := r.state.RunningSince
	run := status.JobRun{
		Started: started,
		TookMS:  float64(now.Sub(started)) / float64(time.Millisecond),
		Result:  resultOf(err),
	}
	if err != nil {
		run.Error = textfmt.OneLine(err.Error())
	}
	r.finish(run, now)
	isUndeclared := !r.releasedAt.IsZero()
	if isUndeclared && r.failure() == run {
		// The status shows the last result only for the jobs that the policy still declares.
		r.log.warn(r.policy, r.origin, "job "+r.name+" failed in an old version of the policy: "+run.Error, now)
	}

	// If only the start were saved, the next process would report the run as interrupted.
	if r.savedRun.Equal(started) {
		r.save()
	}
	return run
}

// noteCrash ends a run that the last process left unfinished.
func (r *Record) noteCrash(now time.Time) {
	run := status.JobRun{
		Started: r.state.RunningSince,
		Result:  status.JobInterrupted,
		Error:   "LuaVS exited unexpectedly",
	}
	r.finish(run, now)
}

// finish makes a run the last one, and counts its result.
func (r *Record) finish(run status.JobRun, now time.Time) {
	if run.Result == status.JobInterrupted {
		r.state.EarlierFailure = r.failure()
	} else {
		r.state.EarlierFailure = status.JobRun{}
		r.endWarningBefore(run.Started)
	}
	r.state.Last = run
	r.state.LastElsewhere = time.Time{}
	r.state.RunningSince = time.Time{}
	switch run.Result {
	case status.JobOK:
		r.state.LastSuccess = run.Started
		r.runs[run.Result]++
	default:
		r.lose(run.Result, singleRun(run.Started), run.Error, now)
	}
}

// endWarningBefore ends the job's warning, unless it concerns a task of the run that has started at the given time.
func (r *Record) endWarningBefore(started time.Time) {
	key := warningKey(r.policy, r.origin)
	if !r.log.warnings[key].Since.After(started) {
		r.log.removeWarning(key)
	}
}

// Failure returns the last run that was not interrupted if it has failed, and otherwise the zero run.
func (r *Record) Failure() status.JobRun {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	return r.failure()
}

func (r *Record) failure() status.JobRun {
	if last := r.state.Last; last.Result == status.JobFailed || last.Result == status.JobTimeout {
		return last
	}
	return r.state.EarlierFailure
}

func resultOf(err error) status.JobResult {
	switch {
	case err == nil:
		return status.JobOK
	case errors.Is(err, model.ErrJobTimeout):
		return status.JobTimeout
	case errors.Is(err, model.ErrJobInterrupted):
		return status.JobInterrupted
	}
	return status.JobFailed
}
