// Package jobs runs the jobs of a policy on their schedules. Runs of one job never overlap.
//
// A tracked job is one that operators see. Its record in package joblog decides when it runs, and outlives reloads
// and restarts. A [Set] belongs to the loop of its policy, which alone calls it.
package jobs

import (
	"context"
	"log/slog"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/files/filewatch"
)

// Env is what a [Set] needs of its loop.
type Env struct {
	Policy    string
	JobLog    *joblog.Log
	Queue     *schedule.Queue
	Log       *slog.Logger
	Elections *Elections

	// Background runs work in a goroutine of its own, and then what it returns in the loop.
	Background func(work func(ctx context.Context) (done func()))

	// BackgroundRun starts the run of a tracked job in a goroutine of its own.
	BackgroundRun func(run func(context.Context))

	IsStopping func() bool           // whether the daemon only waits for running work before it stops
	IsStarting func() bool           // whether a first decision is under way, which takes a limited time
	Sync       func(context.Context) // waits until the job log is on disk; called in the background

	// StopHasTime reports whether a run of some length can finish during a stop that earlier work delays.
	StopHasTime func(time.Duration) bool

	WatchFiles   func(*Job, []string) // has [Job.FilesChanged] called
	UnwatchFiles func(*Job)
}

// A Set has the jobs of a policy.
type Set struct {
	env     Env
	all     map[*Job]bool
	tracked map[string]*Job // those with a record, by ID

	// group is where jobs with once claim their runs. It may be nil.
	group *cluster.Group
}

// NewSet returns a set without jobs.
func NewSet(env Env) *Set { return &Set{env: env, all: map[*Job]bool{}, tracked: map[string]*Job{}} }

// A Job is a [model.Job] with the state of its runs.
type Job struct {
	model.Job
	set     *Set
	due     schedule.Place
	started time.Time
	running bool
	rerun   bool // its files changed while it ran
	quiet   filewatch.Debounce

	record *joblog.Record // decides when a tracked job runs; nil for others

	claim      *joblog.JobClaim // nil if every director runs the job
	isClaiming bool             // see [Job.claimAndBegin]
}

// Index implements [schedule.Timer].
func (j *Job) Index() *schedule.Place { return &j.due }

// Declare starts the jobs of a new version of the policy.
func (s *Set) Declare(jobs []model.Job, group *cluster.Group) {
	s.group = group
	for _, j := range jobs {
		s.Start(j)
	}
}

// Start schedules a job.
func (s *Set) Start(decl model.Job) *Job {
	j := &Job{Job: decl, set: s}
	s.all[j] = true
	if j.Tracking != nil {
		s.track(j, time.Now())
		return j
	}
	s.env.Queue.Schedule(j, j.Schedule.Next(time.Now()))
	if len(j.Files) > 0 {
		s.env.WatchFiles(j, j.Files)
	}
	return j
}

// Stop ends the schedule of a job. A run that has begun goes on.
func (s *Set) Stop(j *Job) {
	delete(s.all, j)
	s.env.Queue.Remove(j)
	s.env.UnwatchFiles(j)
	if j.record != nil {
		s.untrack(j)
	}
}

// StopAll stops all jobs.
func (s *Set) StopAll() {
	for j := range s.all {
		s.Stop(j)
	}
}

// ClockSet reschedules jobs that wait for a time of day, after the clock was set.
func (s *Set) ClockSet(now time.Time) {
	for j := range s.all {
		if j.record != nil {
			j.scheduleByRecord(now)
		} else {
			s.env.Queue.ClockSet(j, j.Schedule, now)
		}
	}
}

// startPoll is how often a job that is too early tries again.
const startPoll = 100 * time.Millisecond

// isTooEarly reports whether the job's first run has to wait, because it would see servers missing or unchecked, or no
// director in charge.
func (j *Job) isTooEarly() bool {
	if !j.started.IsZero() {
		return false
	}
	needsDecisions := j.Tracking != nil || j.AwaitsFirstDecision
	if needsDecisions && j.set.env.IsStarting() {
		return true
	}
	needsElections := j.Tracking != nil || j.AwaitsElections
	return needsElections && j.set.env.Elections.areOpen()
}

// Fire starts a run, unless one is under way, and schedules the next one.
func (j *Job) Fire(at, now time.Time) {
	if j.record != nil {
		j.fireTracked(now)
		return
	}
	s := j.set
	if j.isTooEarly() {
		s.env.Queue.Schedule(j, now.Add(startPoll))
		return
	}
	next := schedule.NextAfter(j.Schedule, at, now)
	s.env.Queue.Schedule(j, next)
	if next.IsZero() {
		s.Stop(j)
	}
	if j.running {
		s.env.Log.Debug("job is still running; skipping this run", "job", j.Name)
		return
	}
	j.running, j.started = true, now
	j.quiet.Reset()
	s.env.Background(func(ctx context.Context) func() {
		j.Run(ctx)
		return func() {
			j.running = false
			if j.rerun {
				j.rerun = false
				j.FilesChanged()
			}
		}
	})
}

// FilesChanged runs the job once its files are quiet and the present run has ended. A regular run waits for that too.
func (j *Job) FilesChanged() {
	switch {
	case !j.set.all[j]:
	case j.running:
		j.rerun = true
	case j.started.IsZero():
		// The first run notes what later ones compare the files with, so a delay would hide a change.
		j.set.env.Queue.Schedule(j, time.Now())
	default:
		j.quiet.Extend(time.Now())
		j.set.env.Queue.Schedule(j, j.quiet.End())
	}
}
