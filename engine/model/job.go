package model

import (
	"context"
	"errors"
	"time"

	"luavs/internal/clock/schedule"
)

// A Job is a function of a policy that runs on a schedule. Its runs never overlap.
type Job struct {
	Name     string
	Schedule schedule.Schedule

	// Files are absolute paths. The job also runs whenever one of these files may have changed.
	Files []string

	// Run performs one run, and is responsible for reporting its own errors.
	Run func(ctx context.Context)

	// AwaitsFirstDecision makes the first run wait for the first decisions of the policy, as Tracking does.
	AwaitsFirstDecision bool

	// AwaitsElections makes the first run wait for the first VRRP elections of the director, as Tracking does.
	AwaitsElections bool

	// Tracking is nil for an internal timer, which operators do not see and whose schedule restarts at each reload.
	Tracking *Tracking
}

// Tracking makes a [Job] visible to operators, and preserves its schedule and last result across reloads and restarts.
// The job's schedule must therefore depend on the wall clock alone, and may return the zero time only once the job is
// cancelled.
type Tracking struct {
	// ID identifies the job across edits of its policy. It is unique within the policy.
	ID string

	// FormerIDs are those that the job had in earlier versions of the policy. It does not start beside their runs.
	FormerIDs []string

	// Revision changes when the job's code is edited.
	Revision string

	// Name is how operators refer to the job. It is unique within the policy.
	Name string

	// When describes the schedule to operators, as in "cron 0 3 * * *".
	When string

	// Jitter is the upper bound of a random delay before each run.
	Jitter time.Duration

	// CatchUp is how long after its due time a run that was missed during a restart is still started.
	CatchUp time.Duration

	// Pause makes the job skip its scheduled runs. If it is nil, the job cannot be paused.
	Pause PauseSwitch

	// Once is nil if every director runs the job.
	Once *JobOnce

	// LacksOnceAt is the position of a job that must say whether every director runs it, and does not; see
	// [config.RequireOnce].
	LacksOnceAt string

	// Run is called instead of [Job.Run]. Its error is recorded as the result of the run.
	Run func(ctx context.Context) error
}

// A JobFailure is an error of [Tracking.Run], with what the last failed program of the run has written.
type JobFailure struct {
	Err error

	// Output may have secrets. It is not part of the message, and only the operator who has started the run gets it.
	Output string
}

func (f JobFailure) Error() string { return f.Err.Error() }
func (f JobFailure) Unwrap() error { return f.Err }

// If a run is stopped before it finishes, the error of [Tracking.Run] wraps one of these.
var (
	ErrJobTimeout     = errors.New("timed out")
	ErrJobInterrupted = errors.New("the policy was reloaded or stopped")
)

// A JobOnce restricts a tracked [Job] to the director in charge. None of its functions waits.
type JobOnce struct {
	// Key names the job in the same way on all directors. It depends on the names of the other policy files.
	Key func() (topic, name string)

	// Leadership returns who is in charge now. In a cluster, its first call makes this director a candidate.
	Leadership func() Leadership

	// ForgetError is called when a run on another director has outdated an error of the last run here.
	ForgetError func()

	// HasTasks reports whether a run has left a task or a timer that has not ended. It may be nil.
	HasTasks func() bool
}

// ID is the same text for a job on all directors. It is empty if the receiver is nil.
func (o *JobOnce) ID() string {
	if o == nil {
		return ""
	}
	topic, name := o.Key()
	return topic + "/" + name
}

// A Leadership says which director is in charge of a policy's jobs.
type Leadership struct {
	// IsAlone is true if there is no election. IsHere is then true as well.
	IsAlone, IsHere bool

	// Other names the director in charge if that is known to be another.
	Other string

	// Since is when this director has last gained or lost the charge. It is zero in a cluster, whose leader always knows
	// what the earlier ones have done.
	Since time.Time

	// IsOffline is true if this director cannot hear the election.
	IsOffline bool
}
