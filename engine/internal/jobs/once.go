package jobs

import (
	"context"
	"time"

	"luavs/engine/internal/once"
)

// fireOnce handles the due run of a job that only the director in charge runs.
func (j *Job) fireOnce(now time.Time) {
	if j.isClaiming {
		return
	}
	run := j.record.Due(now)
	turn := j.duty.Decide(run, now)
	switch turn.Action {
	case once.Wait:
		j.record.Wait()
		j.set.env.Queue.Schedule(j, now.Add(once.Poll))
		return
	case once.Alone:
		wasAbsent := j.record.MissIfAbsent()
		if !wasAbsent {
			j.begin(now)
		}
	case once.Begin:
		j.claimAndBegin(run.Due)
		return
	case once.Leave:
		isOutdated := j.record.Leave(turn)
		if isOutdated {
			j.duty.ForgetError()
		}
	case once.Miss:
		j.record.Miss(turn, now)
	}
	j.scheduleByRecord(now)
}

// claimAndBegin keeps the run due while the claim is on its way, so that a reload or a restart does not lose it.
func (j *Job) claimAndBegin(due time.Time) {
	env := j.set.env
	j.isClaiming = true
	env.Background(func(ctx context.Context) func() {
		mayBegin := j.duty.ClaimRun(ctx, due)
		return func() {
			j.isClaiming = false
			now := time.Now()
			isInterrupted := ctx.Err() != nil || env.IsStopping() || j.isCancelled(now)
			// A director that has failed over while its claim was waiting leaves the run to the new master.
			isDeposed := j.standby() != ""
			switch {
			case j.record == nil: // the job has stopped
			case !j.record.Due(now).Due.Equal(due): // the clock was set meanwhile
				j.scheduleByRecord(now)
			case isInterrupted, isDeposed, !mayBegin:
				env.Queue.Schedule(j, now.Add(once.Poll))
			default:
				j.record.Postpone() // the claim may have taken some seconds
				j.begin(now)
				j.scheduleByRecord(now)
			}
		}
	})
}

// standby says why this director does not run the job. It is empty if it does.
func (j *Job) standby() string {
	if j.duty == nil {
		return ""
	}
	return j.duty.Standby()
}
