package joblog

import (
	"encoding/json"
	"maps"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
)

// A Record has the schedule and the results of one job. Its unexported methods require the job log's lock.
type Record struct {
	log          *Log
	key          string
	policy, name string
	origin       model.WorkOrigin
	state        state

	// job is zero while the record is released, so that a replaced policy can be freed.
	job model.Job

	// releasedAt is zero while a job holds the record.
	releasedAt time.Time

	// isRestored is true if the record comes from the last process, and has not been acquired yet.
	isRestored bool

	// catchUpReason says why the due run was missed. It is empty unless that run is to be caught up.
	catchUpReason string

	// absence is zero unless the due run belongs to a job with once, and was due while this director did not have the job.
	absence absence

	// isPostponed is true after [Record.Postpone], until the next run is planned.
	isPostponed bool

	// revision is that of the job when the last run began.
	revision string

	// hasDelayedEdit is true if the run in progress has made another revision of its job skip a run.
	hasDelayedEdit bool

	// savedRun is the start of the last run that was saved as running.
	savedRun time.Time

	// runs counts the results since the process started.
	runs   map[status.JobResult]uint64
	losses map[status.JobResult]*losses
}

// state is the saved part of a record. Fields are added, but never renamed.
type state struct {
	// Due is the first scheduled time that is not accounted for. Delay is the jitter of that run.
	Due   time.Time     `json:"due"`
	Delay time.Duration `json:"delay,omitempty"`

	// IsDeferred is true if the due run has not begun because the daemon was stopping.
	IsDeferred bool `json:"deferred,omitempty"`
	// MasterOf counts the VRRP elections that this director had won when it deferred the run.
	MasterOf int `json:"master_of,omitempty"`

	RunningSince time.Time     `json:"running_since,omitzero"`
	Last         status.JobRun `json:"last,omitzero"`
	LastSuccess  time.Time     `json:"last_success,omitzero"`

	// EarlierFailure is the last complete run here if it has failed, and all runs since then were interrupted, or were
	// those of other directors and have not succeeded.
	EarlierFailure status.JobRun `json:"earlier_failure,omitzero"`

	// LastElsewhere is zero unless the last run was another director's.
	LastElsewhere time.Time `json:"last_elsewhere,omitzero"`
}

// restore reads the state that the last process has saved.
func (r *Record) restore(saved []byte) error {
	if err := json.Unmarshal(saved, &r.state); err != nil {
		return err
	}
	r.isRestored = true
	r.releasedAt = time.Now()

	// A cron line without a time zone uses that of the time it is given, and JSON keeps only an offset.
	r.state.Due = r.state.Due.Local()
	return nil
}

// save writes the state, unless the record has been deleted, as can happen during a run.
func (r *Record) save() {
	isListed := r.log.records[r.key] == r
	if isListed && r.log.saver != nil {
		r.log.saver.Save(r.key, r.state)
	}
	if r.isRunning() {
		r.savedRun = r.state.RunningSince
	}
}

// attach attaches the record to a job, and accounts for the time in which it had none.
func (r *Record) attach(policy string, job model.Job, now time.Time) {
	r.policy = policy
	r.name = job.Tracking.Name
	r.origin = model.WorkOrigin{ID: job.Tracking.ID, IsJob: true}
	r.job = job

	before := r.state
	hasCrashed := r.isRestored && r.isRunning()
	if hasCrashed {
		r.noteCrash(now)
	}
	r.resume(now)
	if hasCrashed {
		r.warnOfLostRun("was interrupted because "+r.state.Last.Error, now)
	}
	r.isRestored = false
	r.releasedAt = time.Time{}
	if r.state != before {
		r.save()
	}
}

// Release leaves the record to the next version of the policy.
func (r *Record) Release(now time.Time) {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	r.job = model.Job{}
	r.releasedAt = now
}

// Forget deletes the record of a cancelled job.
func (r *Record) Forget() {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	r.log.remove(r)
}

// Status returns a copy of the job's state.
func (r *Record) Status() status.JobStatus {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	return status.JobStatus{
		Policy:        r.policy,
		Name:          r.name,
		Schedule:      r.job.Tracking.When,
		Next:          r.plannedStart(),
		RunningSince:  r.state.RunningSince,
		Last:          r.state.Last,
		LastSuccess:   r.state.LastSuccess,
		LastElsewhere: r.state.LastElsewhere,
		Runs:          maps.Clone(r.runs),
	}
}
