package joblog

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// A warning about unfinished work belongs to the origin of that work, even if its code changes, and outlasts reloads and
// restarts. It ends when later work of that origin is complete, when an operator dismisses it, or when it expires.

const (
	// soon is how near the next run of a job must be to make up for an interrupted or lost one.
	soon = 10 * time.Minute

	// warningTime is how long a warning lasts unless it concerns a declared job. An event may never happen again, and
	// an operator cannot repeat it.
	warningTime = time.Hour

	// maxWarnings limits the warnings about the handlers of one policy. The event history has the others.
	maxWarnings = 20

	// warningPrefix begins the keys under which warnings are saved. No key of a record begins with it.
	warningPrefix = keySeparator + "warning" + keySeparator
)

// A warning says that a job or a handler has left its work unfinished. It is saved, so fields are never renamed.
type warning struct {
	Policy   string    `json:"policy"`
	ID       string    `json:"id"`
	IsJob    bool      `json:"is_job,omitempty"`
	Evidence string    `json:"evidence"`
	Since    time.Time `json:"since"`
}

func warningKey(policy string, origin model.WorkOrigin) string {
	return fmt.Sprint(warningPrefix, recordKey(policy, origin.ID), keySeparator, origin.IsJob)
}

// WarnOfInterruption is like [Log.Warn], but ignores a job that will soon run again.
func (l *Log) WarnOfInterruption(policy string, origin model.WorkOrigin, evidence string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.records[recordKey(policy, origin.ID)]
	if origin.IsJob && r != nil && r.runsSoon(now) {
		return
	}
	l.warn(policy, origin, evidence, now)
}

// warnOfLostRun raises a problem for a run that has not begun or not finished, unless the next one will soon make up for
// it. The text continues the name of the job.
func (r *Record) warnOfLostRun(text string, now time.Time) {
	if !r.runsSoon(now) {
		r.log.warn(r.policy, r.origin, "job "+r.name+" "+text, now)
	}
}

func (r *Record) runsSoon(now time.Time) bool {
	if r.job.Schedule == nil {
		return false
	}
	next := r.job.Schedule.Next(now)
	return !next.IsZero() && next.Sub(now) <= soon
}

// Warn raises a problem that outlasts reloads and restarts. That of a job ends when a later run is complete.
func (l *Log) Warn(policy string, origin model.WorkOrigin, evidence string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.warn(policy, origin, evidence, now)
}

func (l *Log) warn(policy string, origin model.WorkOrigin, evidence string, now time.Time) {
	if !origin.IsJob && len(l.problems(policy, now)) >= maxWarnings {
		return
	}
	key := warningKey(policy, origin)
	l.warnings[key] = warning{Policy: policy, ID: origin.ID, IsJob: origin.IsJob, Evidence: evidence, Since: now}
	if l.saver != nil {
		l.saver.Save(key, l.warnings[key])
	}
}

// EndWarning ends the problem of an origin, if there is one.
func (l *Log) EndWarning(policy string, origin model.WorkOrigin) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.removeWarning(warningKey(policy, origin))
}

func (l *Log) removeWarning(key string) {
	_, exists := l.warnings[key]
	delete(l.warnings, key)
	if exists && l.saver != nil {
		l.saver.Save(key, nil)
	}
}

// restoreWarning reads what the last process has saved, and deletes it if it is unreadable.
func (l *Log) restoreWarning(key string, saved []byte) {
	var w warning
	if err := json.Unmarshal(saved, &w); err != nil {
		l.saver.Save(key, nil)
		return
	}
	l.warnings[key] = w
}

// hasExpired reports whether a warning is over. That of a job lasts as long as the job's record.
func (l *Log) hasExpired(w warning, now time.Time) bool {
	hasRecord := w.IsJob && l.records[recordKey(w.Policy, w.ID)] != nil
	return !hasRecord && now.Sub(w.Since) >= warningTime
}

// Problems returns the warnings of a policy.
func (l *Log) Problems(policy string, now time.Time) []problem.Problem {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.problems(policy, now)
}

func (l *Log) problems(policy string, now time.Time) (all []problem.Problem) {
	for _, key := range slices.Sorted(maps.Keys(l.warnings)) {
		if w := l.warnings[key]; w.Policy == policy && !l.hasExpired(w, now) {
			all = append(all, w.problem().About(w.ID))
		}
	}
	return all
}

func (w warning) problem() problem.Problem {
	if w.IsJob {
		return problem.New(problem.JobFailed, w.Evidence)
	}
	p := problem.New(problem.FunctionFailed, w.Evidence)
	end := w.Since.Add(warningTime).Local().Format(time.TimeOnly)
	p.Advice = "Check what it has left undone, and run luavs jobs --dismiss. Otherwise this warning ends by " + end + "."
	return p
}

// Dismiss ends the warnings of a policy for an operator, and returns their evidence.
func (l *Log) Dismiss(policy string) (dismissed []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, w := range l.warnings {
		if w.Policy == policy {
			dismissed = append(dismissed, w.Evidence)
			l.removeWarning(key)
		}
	}
	return dismissed
}
