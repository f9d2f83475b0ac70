package status

import (
	"time"

	"luavs/engine/model"
)

// JobStatus is the state of a job that a policy created with cron or every.
type JobStatus struct {
	Policy       string    `json:"policy"`
	Name         string    `json:"name"`
	Schedule     string    `json:"schedule"`
	Next         time.Time `json:"next"` // including jitter
	RunningSince time.Time `json:"running_since,omitzero"`
	Last         JobRun    `json:"last,omitzero"`         // the last run that has ended
	LastSuccess  time.Time `json:"last_success,omitzero"` // when that run started

	Runs map[JobResult]uint64 `json:"runs"` // since the daemon started

	Pause *model.Pause `json:"pause,omitempty"` // nil unless it is paused

	// These are for a job with once. Standby says why this director does not run it. LastElsewhere replaces Last, and is
	// when the last run began on another director.
	Standby       string    `json:"standby,omitempty"`
	LastElsewhere time.Time `json:"last_elsewhere,omitzero"`
}

// PauseStatus is the pause of a job, a remedy, a window or a notifier.
type PauseStatus struct {
	Policy string          `json:"policy"`
	Kind   model.PauseKind `json:"kind"`
	Name   string          `json:"name"`
	model.Pause
}

// A JobRun is a run of a job that has ended.
type JobRun struct {
	Started time.Time `json:"started"`
	TookMS  float64   `json:"took_ms"`
	Result  JobResult `json:"result"`
	Error   string    `json:"error,omitempty"`

	// Output is [model.JobFailure.Output]. It is empty in the status and in the saved state.
	Output string `json:"output,omitempty"`
}

// Took returns the duration of the run.
func (r JobRun) Took() time.Duration { return time.Duration(r.TookMS * float64(time.Millisecond)) }

// A JobResult is what became of a run.
type JobResult string

// The results. Skipped and missed runs never started, so they are only counted.
const (
	JobOK          JobResult = "ok"
	JobFailed      JobResult = "failed"
	JobTimeout     JobResult = "timeout"
	JobInterrupted JobResult = "interrupted"
	JobSkipped     JobResult = "skipped"
	JobMissed      JobResult = "missed"
)

// JobResults lists all results.
var JobResults = []JobResult{JobOK, JobFailed, JobTimeout, JobInterrupted, JobSkipped, JobMissed}

// Jobs returns the jobs of all policies.
func (s Status) Jobs() []JobStatus {
	all := []JobStatus{}
	for _, p := range s.Policies {
		all = append(all, p.Jobs...)
	}
	return all
}

// Work returns the work of all policies, and how much is left out.
func (s Status) Work() (all []model.Work, more int) {
	for _, p := range s.Policies {
		all, more = append(all, p.Work...), more+p.MoreWork
	}
	return all, more
}

// WindowStatus is the state of a window.
type WindowStatus struct {
	Policy string    `json:"policy"`
	Name   string    `json:"name"`
	Until  time.Time `json:"until,omitzero"` // the end of the present period; zero: it is not active
	Next   time.Time `json:"next,omitzero"`  // its next start; zero: never
}

// Windows returns the windows of all policies.
func (s Status) Windows() (all []WindowStatus) {
	for _, p := range s.Policies {
		all = append(all, p.Windows...)
	}
	return all
}
