package jobs

import (
	"context"
	"time"

	"luavs/engine/jobs/joblog"
	"luavs/engine/model/problem"
)

// If there is an election, a job with once begins a run only after this director has claimed it; [joblog.JobClaim] decides
// whose turn it is.

// fireOnce handles the due run of a job that only the director in charge runs.
func (j *Job) fireOnce(now time.Time) {
	if j.isClaiming {
		return
	}
	run := j.record.Due(now)
	// The director that still runs the job skips for all, even if it is no longer in charge.
	isSkipped := j.claim.IsShared() && j.record.SkipIfRunning(now)
	if isSkipped {
		j.claim.ClaimSkipped(run.Due, now)
		j.scheduleByRecord(now)
		return
	}

	turn := j.claim.Decide(run, now)
	switch turn.Action {
	case joblog.TurnWait:
		j.record.Wait()
		j.set.env.Queue.Schedule(j, now.Add(joblog.TurnPoll))
		return
	case joblog.TurnAlone:
		wasAbsent := j.record.MissIfAbsent()
		if !wasAbsent {
			j.begin(now)
		}
	case joblog.TurnBegin:
		j.claimAndBegin(run.Due)
		return
	case joblog.TurnLeave:
		hasEndedFailure := j.record.Leave(turn)
		if hasEndedFailure {
			j.claim.ForgetError()
		}
	case joblog.TurnMiss:
		j.record.Miss(turn, now)
	}
	j.scheduleByRecord(now)
}

// claimAndBegin keeps the run due while the claim is on its way, so that a reload or a restart does not lose it.
func (j *Job) claimAndBegin(due time.Time) {
	env := j.set.env
	j.isClaiming = true
	env.Background(func(ctx context.Context) func() {
		mayBegin := j.claim.ClaimRun(ctx, due)
		return func() {
			j.isClaiming = false
			now := time.Now()
			isInterrupted := ctx.Err() != nil || j.isBarredByStop(now) || j.isCancelled(now)
			// A director that has failed over while its claim was waiting leaves the run to the new master.
			isDeposed := j.standby() != ""
			switch {
			case j.record == nil: // the job has stopped
			case !j.record.Due(now).Due.Equal(due): // the clock was set meanwhile
				j.scheduleByRecord(now)
			case isInterrupted, isDeposed, !mayBegin:
				env.Queue.Schedule(j, now.Add(joblog.TurnPoll))
			default:
				j.record.Postpone() // the claim may have taken some seconds
				j.begin(now)
				j.scheduleByRecord(now)
			}
		}
	})
}

// EndOutdatedFailures ends the failures and warnings of the jobs that have succeeded on another director since.
func (s *Set) EndOutdatedFailures() {
	for _, j := range s.tracked {
		begun := j.claim.LastSuccessElsewhere()
		hasEndedFailure := !begun.IsZero() && j.record.NoteSuccessElsewhere(begun)
		if hasEndedFailure {
			j.claim.ForgetError()
		}
	}
}

// standby says why this director is not in charge of the job. It is empty if it is.
func (j *Job) standby() string {
	if j.claim == nil {
		return ""
	}
	return j.claim.Standby()
}

// holdUp says which run on another director keeps this one from beginning the job. It is empty if there is none.
func (j *Job) holdUp() string {
	if director := j.claim.BusyDirector(); director != "" {
		return director + " is still running it"
	}
	return ""
}

// OnceSuccesses returns [model.ProblemList.OnceJobs] for the jobs of this policy.
func (s *Set) OnceSuccesses() map[problem.Key]time.Time {
	var successes map[problem.Key]time.Time
	for id, j := range s.tracked {
		if j.claim == nil {
			continue
		}
		if successes == nil {
			successes = map[problem.Key]time.Time{}
		}
		key := problem.Key{Name: problem.JobFailed, Owner: s.env.Policy, Part: id}
		successes[key] = j.record.Status().LastSuccess
	}
	return successes
}
