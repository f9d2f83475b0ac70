package joblog

import (
	"fmt"
	"time"

	"luavs/engine/feed"
	"luavs/engine/journal"
	"luavs/engine/status"
)

// The first lost run is reported immediately. Further ones are summarised, at intervals that double.
var summaries = feed.Backoff{First: time.Minute, Max: time.Hour}

var kinds = map[status.JobResult]journal.Kind{
	status.JobMissed:      journal.JobMissed,
	status.JobSkipped:     journal.JobSkipped,
	status.JobInterrupted: journal.JobInterrupted,
	status.JobTimeout:     journal.JobInterrupted,
}

// A span is a number of runs.
type span struct {
	first time.Time
	count uint64
	more  bool // not all were counted
}

func (s span) String() string {
	first := s.first.Format(time.DateTime)
	switch {
	case s.more:
		return fmt.Sprintf("more than %d runs since %s", s.count, first)
	case s.count > 1:
		return fmt.Sprintf("%d runs since %s", s.count, first)
	}
	return "the run of " + first
}

// losses are the runs of a job that were lost with the same result.
type losses struct {
	pending    span // not reported yet
	why        string
	reports    int
	quietUntil time.Time
}

// lose counts runs that did not start or did not finish, and reports them now or in the next summary.
func (r *Record) lose(result status.JobResult, runs span, why string, now time.Time) {
	if runs.count == 0 {
		return
	}
	r.runs[result] += runs.count
	l := r.losses[result]
	if l == nil {
		l = &losses{}
		r.losses[result] = l
	}
	if l.pending.count == 0 {
		l.pending.first = runs.first
	}
	l.pending.count += runs.count
	l.pending.more = l.pending.more || runs.more
	l.why = why
	r.reportDue(now)
}

func (r *Record) reportDue(now time.Time) {
	for result, l := range r.losses {
		switch {
		case now.Before(l.quietUntil):
		case l.pending.count > 0:
			r.report(result, l)
			l.reports++
			l.quietUntil = now.Add(summaries.Delay(l.reports))
		case now.Sub(l.quietUntil) > summaries.Max:
			delete(r.losses, result)
		}
	}
}

func (r *Record) reportAll() {
	for result, l := range r.losses {
		if l.pending.count > 0 {
			r.report(result, l)
		}
	}
}

func (r *Record) report(result status.JobResult, l *losses) {
	r.note(kinds[result], fmt.Sprintf("%s (%v)", l.why, l.pending), "")
	l.pending = span{}
}

func (r *Record) note(kind journal.Kind, reason, by string) {
	name := "job " + r.name
	r.ledger.history.Add(r.policy, journal.Subject{Service: name + " of " + r.policy, Name: name}, kind, reason, by)
}
