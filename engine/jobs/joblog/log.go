package joblog

import (
	"strings"
	"sync"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

// retention is how long a record without a job is kept. Event handlers can create their jobs some time after a load.
const retention = time.Hour

// keySeparator joins the policy and the job's ID in the key under which a record is saved.
const keySeparator = "\x00"

func recordKey(policy, id string) string { return policy + keySeparator + id }

// A Log has the records of all policies.
type Log struct {
	history *history.Log

	// saver is nil if nothing is saved.
	saver history.Saver

	// mu guards the maps, and the fields of every record.
	mu       sync.Mutex
	records  map[string]*Record
	warnings map[string]warning
}

// New returns an empty job log that reports to an event history.
func New(history *history.Log) *Log {
	return &Log{history: history, records: map[string]*Record{}, warnings: map[string]warning{}}
}

// UseSaver restores the saved records, and deletes unreadable ones. Call it before any other method.
func (l *Log) UseSaver(saver history.Saver) {
	l.saver = saver
	for key, saved := range saver.Recall() {
		if strings.HasPrefix(key, warningPrefix) {
			l.restoreWarning(key, saved)
			continue
		}
		r := l.add(key)
		if err := r.restore(saved); err != nil {
			l.remove(r)
		}
	}
}

// Acquire returns the record of a tracked job. The caller holds it until [Record.Release] or [Record.Forget].
func (l *Log) Acquire(policy string, job model.Job, now time.Time) *Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	key := recordKey(policy, job.Tracking.ID)
	r := l.records[key]
	if r == nil {
		r = l.add(key)
	}
	r.attach(policy, job, now)
	return r
}

// Tidy writes the summaries that are due, and deletes the records of jobs that no longer exist and old warnings.
func (l *Log) Tidy(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.records {
		r.reportDue(now)
		isAbandoned := !r.releasedAt.IsZero() && now.Sub(r.releasedAt) > retention
		isFinishing := r.isRunning() && !r.isRestored
		if isAbandoned && !isFinishing {
			l.remove(r)
		}
	}
	for key, w := range l.warnings {
		if l.hasExpired(w, now) {
			l.removeWarning(key)
		}
	}
}

// Close reports and saves all that is pending. Call it once all runs have ended.
func (l *Log) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.records {
		r.reportAll()
		r.save()
	}
}

func (l *Log) add(key string) *Record {
	r := &Record{log: l, key: key, runs: map[status.JobResult]uint64{}, losses: map[status.JobResult]*losses{}}
	l.records[key] = r
	return r
}

// remove deletes a record from memory and from the saved state, after reporting its pending losses.
func (l *Log) remove(r *Record) {
	r.reportAll()
	delete(l.records, r.key)
	if l.saver != nil {
		l.saver.Save(r.key, nil)
	}
}
