// Package joblog accounts for the runs of cron and every jobs: which run is due next, how the last one ended, and which
// ones were missed, skipped or interrupted. It also keeps the warnings about jobs and handlers that have left their
// work unfinished.
//
// A [Record] outlives the config that declares its job, and is saved. A reload or restart therefore neither postpones
// nor repeats a run. A [Log] starts no goroutine and has no timers. Any goroutine may use it.
//
// The files once*.go decide which director runs a job, and supervisor.go reports the work that a reload or a stop has
// interrupted.
package joblog
