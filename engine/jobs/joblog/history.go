package joblog

import (
	"fmt"
	"time"

	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/internal/feed"
)

// summaryDelays limits how often lost runs are reported. The first is reported immediately, and further ones are
// summarised at intervals that double.
var summaryDelays = feed.Backoff{First: time.Minute, Max: time.Hour}

// eventKinds has the kind of event for each way to lose a run.
var eventKinds = map[status.JobResult]history.Kind{
	status.JobFailed:      history.JobFailed,
	status.JobMissed:      history.JobMissed,
	status.JobSkipped:     history.JobSkipped,
	status.JobInterrupted: history.JobInterrupted,
	status.JobTimeout:     history.JobInterrupted,
}

// A span is a number of runs, with the time of the first.
type span struct {
	first time.Time
	count uint64

	// hasMore is true if there were too many runs to count them all.
	hasMore bool
}

func singleRun(at time.Time) span { return span{first: at, count: 1} }

func (s *span) add(later span) {
	if s.count == 0 {
		s.first = later.first
	}
	s.count += later.count
	s.hasMore = s.hasMore || later.hasMore
}

func (s span) String() string {
	first := s.first.Local().Format(time.DateTime)
	switch {
	case s.hasMore:
		return fmt.Sprintf("more than %d runs since %s", s.count, first)
	case s.count > 1:
		return fmt.Sprintf("%d runs since %s", s.count, first)
	}
	return "the run of " + first
}

// losses are the runs of a job that were lost with the same result.
type losses struct {
	// pending has the runs that are not reported yet, and reason says why the last of them was lost.
	pending span
	reason  string

	// reports counts the reports so far. The next one waits until quietUntil.
	reports    int
	quietUntil time.Time
}

// lose counts runs that did not start or did not succeed, and reports them now or in the next summary.
func (r *Record) lose(result status.JobResult, runs span, reason string, now time.Time) {
	if runs.count == 0 {
		return
	}
	r.runs[result] += runs.count

	lost := r.losses[result]
	if lost == nil {
		lost = &losses{}
		r.losses[result] = lost
	}
	lost.pending.add(runs)
	lost.reason = reason
	r.reportDue(now)
}

// reportDue writes the summaries that are due. After a long time without losses, their delay starts from the beginning.
func (r *Record) reportDue(now time.Time) {
	for result, lost := range r.losses {
		if now.Before(lost.quietUntil) {
			continue
		}
		if lost.pending.count > 0 {
			r.report(result, lost)
			lost.reports++
			lost.quietUntil = now.Add(summaryDelays.Delay(lost.reports))
		} else if now.Sub(lost.quietUntil) > summaryDelays.Max {
			delete(r.losses, result)
		}
	}
}

// reportAll writes all pending summaries, even those that are not due.
func (r *Record) reportAll() {
	for result, lost := range r.losses {
		if lost.pending.count > 0 {
			r.report(result, lost)
		}
	}
}

func (r *Record) report(result status.JobResult, lost *losses) {
	r.addEvent(eventKinds[result], fmt.Sprintf("%s (%v)", lost.reason, lost.pending), "")
	lost.pending = span{}
}

// addEvent writes to the event history. by is empty unless an operator has caused the event.
func (r *Record) addEvent(kind history.Kind, reason, by string) {
	r.log.history.Add(r.policy, Subject(r.policy, "job "+r.name), kind, reason, by)
}

// Subject names a job or other work in the event history.
func Subject(policy, title string) history.Subject {
	return history.Subject{Service: title + " of " + policy, Name: title}
}
