package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
)

// track schedules a tracked job by its record.
func (s *Set) track(j *Job, now time.Time) {
	if j.isCancelled(now) {
		s.Stop(j)
		return
	}
	if cancelled := s.tracked[j.Tracking.ID]; cancelled != nil {
		s.Stop(cancelled)
	}
	s.tracked[j.Tracking.ID] = j
	j.claim = joblog.NewJobClaim(j.Job, s.group)
	j.record = s.env.JobLog.Acquire(s.env.Policy, j.Job, now)
	j.scheduleByRecord(now)
}

// untrack gives up the record of a job. The record is kept unless the policy has cancelled the job.
func (s *Set) untrack(j *Job) {
	delete(s.tracked, j.Tracking.ID)
	if now := time.Now(); j.isCancelled(now) {
		j.record.Forget()
	} else {
		j.record.Release(now)
	}
	j.record = nil
}

// Close gives up all records when the loop ends.
func (s *Set) Close() {
	for _, j := range s.tracked {
		s.untrack(j)
	}
}

func (j *Job) isCancelled(now time.Time) bool { return j.Schedule.Next(now).IsZero() }

// currentPause returns nil unless the job is paused.
func (j *Job) currentPause() *model.Pause {
	if j.Tracking.Pause == nil {
		return nil
	}
	return j.Tracking.Pause.Get()
}

func (j *Job) scheduleByRecord(now time.Time) {
	j.set.env.Queue.Schedule(j, schedule.Monotonic(j.record.Next(now), now))
}

func (j *Job) fireTracked(now time.Time) {
	switch {
	case j.isCancelled(now):
		j.set.Stop(j)
	case j.currentPause() != nil:
		if j.claim != nil && j.standby() == "" {
			j.claim.ClaimSkipped(j.record.Due(now).Due, now)
		}
		j.record.SkipPaused(now)
		j.scheduleByRecord(now)
	case j.isBarredByStop(now):
		staysDue := j.record.Defer(now, j.set.env.Elections.won())
		if staysDue {
			j.set.env.Log.Info("job is due, but LuaVS is stopping", "job", j.Tracking.Name,
				"fix", "run it on another director if it cannot wait")
			j.set.env.Queue.Remove(j)
		} else {
			j.scheduleByRecord(now)
		}
	case j.isTooEarly():
		j.record.Postpone()
		j.set.env.Queue.Schedule(j, now.Add(startPoll))
	case j.claim != nil:
		j.fireOnce(now)
	default:
		if j.started.IsZero() {
			j.record.WarnIfDemoted(now, j.set.env.Elections.won())
		}
		j.begin(now)
		j.scheduleByRecord(now)
	}
}

// isBarredByStop reports whether a stop keeps the job from beginning. One that runs at least once a minute may be what
// keeps clients off a bad server, so it continues for as long as earlier work delays the stop anyway.
func (j *Job) isBarredByStop(now time.Time) bool {
	env := j.set.env
	if !env.IsStopping() {
		return false
	}
	isFrequent := j.Schedule.Next(now).Sub(now) <= model.MaxStopDelay
	return !isFrequent || !env.StopHasTime(j.record.LastTook())
}

// begin starts the run that is due, unless the record gives it up.
func (j *Job) begin(now time.Time) {
	j.started = now
	if j.record.Begin(now) {
		j.runTracked()
	}
}

// runTracked carries out a run that the record has begun. The result arrives even if the loop ends.
func (j *Job) runTracked() <-chan status.JobRun {
	record, result := j.record, make(chan status.JobRun, 1)
	j.set.env.BackgroundRun(func(ctx context.Context) {
		err := j.claim.Perform(func() error { return j.runWhenRecorded(ctx) })
		run := record.End(err, time.Now())
		if failure, ok := errors.AsType[model.JobFailure](err); ok {
			run.Output = failure.Output
		}
		result <- run
	})
	return result
}

// runWhenRecorded first waits until the start is on disk, if a crash could otherwise repeat the run.
func (j *Job) runWhenRecorded(ctx context.Context) error {
	env := j.set.env
	if j.Tracking.CatchUp > 0 || j.claim.HasGroup() {
		env.Sync(ctx)
	}
	wasCancelledFirst := ctx.Err() != nil
	err := j.Tracking.Run(ctx)
	if wasCancelledFirst && errors.Is(err, model.ErrJobInterrupted) {
		// The policy warns only of the work that it has seen begin.
		origin := model.WorkOrigin{ID: j.Tracking.ID, IsJob: true}
		evidence := "job " + j.Tracking.Name + " did not run, because " + model.ErrJobInterrupted.Error() + " as it began"
		env.JobLog.WarnOfInterruption(env.Policy, origin, evidence, time.Now())
	}
	return err
}

// listed returns the jobs that operators see, by name.
func (s *Set) listed(now time.Time) (all []*Job) {
	for _, j := range s.tracked {
		if !j.isCancelled(now) {
			all = append(all, j)
		}
	}
	slices.SortFunc(all, func(a, b *Job) int { return cmp.Compare(a.Tracking.Name, b.Tracking.Name) })
	return all
}

// Statuses returns the jobs that operators see, by name.
func (s *Set) Statuses(now time.Time) (all []status.JobStatus) {
	for _, j := range s.listed(now) {
		one := j.record.Status()
		one.Pause = j.currentPause()
		one.Standby = cmp.Or(j.standby(), j.holdUp())
		all = append(all, one)
	}
	return all
}

// PauseTargets returns the jobs that operators see, by name.
func (s *Set) PauseTargets() (all []PauseTarget) {
	for _, j := range s.listed(time.Now()) {
		all = append(all, PauseTarget{Policy: s.env.Policy, Kind: model.PauseJob, Name: j.Tracking.Name, Switch: j.Tracking.Pause})
	}
	return all
}

// failureText describes the failure of a job by its name. The problem of its function names it by file and line, which
// the error repeats.
func failureText(name string, failure status.JobRun, ofFunction problem.Problem) string {
	if failure.Error == "" {
		return ofFunction.Evidence
	}
	return fmt.Sprintf("job %s failed: %s", name, failure.Error)
}

func failedBefore(name string, failure status.JobRun) string {
	return fmt.Sprintf("job %s failed in its last run, before the latest reload or restart: %s; retry it with luavs jobs --run %[1]s", name, failure.Error)
}

// WithProblems returns the problems of a config together with those in the job log. The config knows a job only as a
// function at some line, whereas the problem of a job stays the same across reloads.
func (s *Set) WithProblems(ofConfig []problem.Problem, activated, now time.Time) []problem.Problem {
	all := slices.Clone(ofConfig)
	for _, j := range s.listed(now) {
		failure := j.record.Failure()
		at := slices.IndexFunc(all, func(p problem.Problem) bool { return p.Name == problem.FunctionFailed && p.Part == j.Name })
		hasFailed := failure.Result != ""
		belongsToOther := at >= 0 && !hasFailed && s.hasFailedJob(j.Name)
		switch {
		case at >= 0 && !belongsToOther:
			all[at] = problem.New(problem.JobFailed, failureText(j.Tracking.Name, failure, all[at])).About(j.Tracking.ID)
		case hasFailed && failure.Started.Before(activated):
			all = append(all, problem.New(problem.JobFailed, failedBefore(j.Tracking.Name, failure)).About(j.Tracking.ID))
		case hasFailed:
			all = append(all, problem.New(problem.JobFailed, failureText(j.Tracking.Name, failure, problem.Problem{})).About(j.Tracking.ID))
		}
	}
	for _, warning := range slices.Concat(s.delayedEdits(now), s.env.JobLog.Problems(s.env.Policy, now)) {
		at := slices.IndexFunc(all, func(p problem.Problem) bool { return p.Key() == warning.Key() })
		if at < 0 {
			all = append(all, warning)
		} else {
			all[at].Evidence += "; " + warning.Evidence
		}
	}
	return all
}

// delayedEdits returns a problem for each job whose old run keeps its edit from taking effect. That run may be the very
// fault that the edit corrects, or a repair that must finish, so the operator decides.
func (s *Set) delayedEdits(now time.Time) (all []problem.Problem) {
	for _, j := range s.listed(now) {
		if j.record.AwaitsOldRun() {
			evidence := "job " + j.Tracking.Name + " has new code or data, but skips its runs until its old run ends or luavs reload --now cancels that"
			p := problem.New(problem.JobFailed, evidence).About(j.Tracking.ID)
			p.Advice = "Wait for the old run, or cancel it. luavs jobs shows where it is."
			all = append(all, p)
		}
	}
	return all
}

// hasFailedJob reports whether a job has failed whose function has a name. The jobs that one line creates in a loop
// share that name, so only their records tell which of them have failed.
func (s *Set) hasFailedJob(function string) bool {
	for _, j := range s.tracked {
		if j.Name == function && j.record.Failure().Result != "" {
			return true
		}
	}
	return false
}

// named returns the listed job with a name, or nil.
func (s *Set) named(name string) *Job {
	for _, j := range s.listed(time.Now()) {
		if j.Tracking.Name == name {
			return j
		}
	}
	return nil
}

// Has reports whether operators see a job with a name.
func (s *Set) Has(name string) bool { return s.named(name) != nil }

// ErrNotFound is the error for a name that no job has.
var ErrNotFound = errors.New("no such job")

// RunNow starts a job outside its schedule, for an operator. The result arrives even if the loop ends.
func (s *Set) RunNow(name, by string) (<-chan status.JobRun, error) {
	j := s.named(name)
	if j == nil {
		return nil, ErrNotFound
	}
	if s.env.IsStopping() {
		return nil, fmt.Errorf("job %s cannot begin, because LuaVS is stopping", name)
	}
	if standby := j.standby(); standby != "" {
		return nil, fmt.Errorf("job %s runs only on the director in charge, because it has once = true; %s", name, standby)
	}
	if director := j.claim.BusyDirector(); director != "" {
		return nil, fmt.Errorf("job %s is still running on %s; try again when it has finished, or cancel it there", name, director)
	}
	if err := j.record.BeginManual(by, time.Now()); err != nil {
		return nil, err
	}
	return j.runTracked(), nil
}
