package joblog

import (
	"math/rand/v2"
	"time"

	"luavs/engine/status"
	"luavs/internal/clock/schedule"
)

const (
	// redeclareTime is how long a reload may take to declare a job again. A run that is due meanwhile is only late.
	redeclareTime = time.Minute

	// clockTolerance is how far the clock may go back without repeating a run.
	clockTolerance = 5 * time.Second

	// usualLateness is normal on a busy machine. Runs of a very frequent job merge silently within it.
	usualLateness = time.Second

	// maxLateness is how late a run may begin without catch_up. A shorter delay may be that of a paused machine, whose
	// job still has to undo the work of an earlier one.
	maxLateness = 3 * time.Hour

	// smallStepBack bounds the corrections of the clock that do not repeat the last run. After a larger one, that run was
	// at a wrong time, and the right time is still to come.
	smallStepBack = 10 * time.Minute

	// jitterShare limits jitter to a share of the time between two runs, so that it displaces no run.
	jitterShare = 0.9

	// maxCounted bounds the work of counting missed runs.
	maxCounted = 1000
)

// lateReason says why a running daemon has missed a run.
const lateReason = "LuaVS stalled or the clock was set forward"

// Next returns when to call [Record.Begin]. Call it again after the clock was set.
func (r *Record) Next(now time.Time) time.Time {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	if r.hasEarlierRun(now) {
		r.planAfter(now)
		r.save()
	}
	return r.plannedStart()
}

// Postpone records that the due run is late on purpose. The runs that pass until it begins are not reported as missed.
func (r *Record) Postpone() {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	r.isPostponed = true
}

// Defer leaves the due run to the next process, because this one is stopping. A run that would have overlapped the
// previous one is skipped as usual. Defer reports whether the run stays due.
func (r *Record) Defer(now time.Time, masterOf int) bool {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	isSkipped := r.skipIfRunning(now)
	if isSkipped {
		return false
	}
	r.state.IsDeferred = true
	r.state.MasterOf = masterOf
	r.save()
	return true
}

// WarnIfDemoted warns if a backup is about to catch up a run that it has deferred as the master. The other director was
// a backup when the run was due, so a job that acts only on the master does its work nowhere.
func (r *Record) WarnIfDemoted(now time.Time, masterOf int) {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	if masterOf >= r.state.MasterOf || r.runsSoon(now) {
		return
	}
	evidence := "job " + r.name + " was due while this director was stopping as the master, and caught up only as a backup; " +
		"if it must run on the master, run it there, and then run luavs jobs --dismiss here"
	// Only a run that starts after the warning ends it, which the present one must not do.
	afterStart := now.Add(time.Nanosecond)
	r.log.warn(r.policy, r.origin, evidence, afterStart)
}

// plannedStart returns the time of the next run, including its jitter.
func (r *Record) plannedStart() time.Time { return r.state.Due.Add(r.state.Delay) }

// hasEarlierRun reports whether the schedule has a run before the planned one, because it was edited or the clock was
// set back.
func (r *Record) hasEarlierRun(now time.Time) bool {
	next := r.job.Schedule.Next(now.Add(clockTolerance))
	return next.Before(r.state.Due) && !r.repeatsLastRun(next, now)
}

// repeatsLastRun reports whether a small step back of the clock has made the last run the next one. It is false if the
// step spans several runs, because a frequent job must not pause until the clock has caught up.
func (r *Record) repeatsLastRun(next, now time.Time) bool {
	// Round(0) drops the monotonic reading, which a step does not affect.
	lastStart := schedule.Latest(r.state.Last.Started.Round(0), r.state.RunningSince.Round(0))
	hasRun := !next.After(lastStart)
	precedesPlannedRun := r.job.Schedule.Next(next).Equal(r.state.Due)
	return hasRun && precedesPlannedRun && next.Sub(now) < smallStepBack
}

// isOnSchedule reports whether a run is planned, and the job's current schedule has a run at that time.
func (r *Record) isOnSchedule() bool {
	due := r.state.Due
	if due.IsZero() {
		return false
	}
	justBefore := due.Add(-time.Nanosecond)
	return r.job.Schedule.Next(justBefore).Equal(due)
}

// planAfter plans the first run after a time.
func (r *Record) planAfter(t time.Time) {
	r.state.Due = r.job.Schedule.Next(t)
	r.state.Delay = r.drawJitter(r.state.Due)
	r.catchUpReason = ""
	r.absence = absence{}
	r.isPostponed = false
	r.state.IsDeferred = false
	r.state.MasterOf = 0
}

// drawJitter returns a random delay for a run.
func (r *Record) drawJitter(due time.Time) time.Duration {
	interval := r.job.Schedule.Next(due).Sub(due)
	limit := min(r.job.Tracking.Jitter, time.Duration(jitterShare*float64(interval)))
	if limit <= 0 {
		return 0
	}
	return rand.N(limit)
}

// resume continues the schedule when the record is acquired. The job's settings may have been edited meanwhile.
func (r *Record) resume(now time.Time) {
	r.state.Delay = min(r.state.Delay, r.job.Tracking.Jitter)
	if !r.isOnSchedule() {
		r.planAfter(now)
		return
	}

	isOverdue := r.plannedStart().Before(now)
	if !isOverdue {
		return
	}
	if r.wasPausedWhenDue() {
		r.skipPaused(now)
		return
	}

	missed := absence{reason: r.absenceReason(now), until: now}
	switch {
	case missed.reason == "":
	case r.job.Tracking.Once != nil:
		r.absence = missed // another director may have begun the run
	default:
		r.miss(missed.reason, missed.until)
	}
}

// An absence is a time in which this director could not begin the runs of a job.
type absence struct {
	reason string
	until  time.Time
}

// absenceReason says why an overdue run has not begun. It is empty if a reload has only delayed it.
func (r *Record) absenceReason(now time.Time) string {
	switch {
	case r.state.IsDeferred:
		return "LuaVS was stopping"
	case r.isRestored:
		return "LuaVS was not running"
	case now.Sub(r.releasedAt) > redeclareTime:
		return "the policy did not declare the job"
	}
	return ""
}

// wasPausedWhenDue reports whether the job is paused, and already was at the time of the planned run.
func (r *Record) wasPausedWhenDue() bool {
	if r.job.Tracking.Pause == nil {
		return false
	}
	pause := r.job.Tracking.Pause.Get()
	return pause != nil && pause.Since.Before(r.plannedStart())
}

// miss gives up the runs that have passed, because to begin one late could undo the work of a later job. If one is recent
// enough for catch_up, they stay due instead, so that another restart does not lose them.
func (r *Record) miss(reason string, now time.Time) {
	if r.isTooLateToCatchUp(now) {
		r.lose(status.JobMissed, r.runsBetween(r.state.Due, now), reason, now)
		r.warnOfLostRun("did not run because "+reason+"; catch_up sets how late it may still run", now)
		r.planAfter(now)
		return
	}
	r.catchUpReason = reason
}

// isTooLateToCatchUp reports whether all runs that have passed are older than the job's window for catching up.
func (r *Record) isTooLateToCatchUp(now time.Time) bool {
	return r.areRunsOlderThan(r.job.Tracking.CatchUp, now)
}

// isTooLateToBegin reports whether the due run must be given up. One that a start has decided to catch up never is.
func (r *Record) isTooLateToBegin(now time.Time) bool {
	limit := max(r.job.Tracking.CatchUp, maxLateness)
	return r.catchUpReason == "" && r.areRunsOlderThan(limit, now)
}

// areRunsOlderThan reports whether all runs that have passed are older than an age.
func (r *Record) areRunsOlderThan(age time.Duration, now time.Time) bool {
	windowStart := now.Add(-age)
	isPlannedRunTooOld := r.plannedStart().Before(windowStart)
	isWindowEmpty := r.job.Schedule.Next(windowStart).After(now)
	return isPlannedRunTooOld && isWindowEmpty
}

// advance plans the next run when one is due. The job runs only once, however many runs have passed.
func (r *Record) advance(now time.Time) {
	due := r.state.Due
	isLate := now.Sub(r.plannedStart()) > usualLateness
	if r.catchUpReason != "" {
		missed := r.runsBetween(due, now)
		r.lose(status.JobMissed, missed, r.catchUpReason+"; catching up now", now)
	} else if isLate && !r.isPostponed {
		missed := r.runsBetween(r.job.Schedule.Next(due), now)
		r.lose(status.JobMissed, missed, lateReason, now)
	}
	r.planAfter(schedule.Latest(due, now))
}

// runsBetween counts the run at first, and the following ones up to and including the time last.
func (r *Record) runsBetween(first, last time.Time) span {
	runs := span{first: first}
	for t := first; !t.IsZero() && !t.After(last); t = r.job.Schedule.Next(t) {
		if runs.count == maxCounted {
			runs.hasMore = true
			break
		}
		runs.count++
	}
	return runs
}
