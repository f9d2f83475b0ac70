package notify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"luavs/engine"
	"luavs/engine/model"
)

// This file decides when a message is due. Warnings wait for a quiet period and for the pause after the last
// message. A critical problem waits for neither.

const (
	maxGathers    = 6 // the longest wait if it never becomes quiet, in units of gather
	runsPerGather = 4

	minPatience = 5 * time.Second // a receiver has this long to respond before a critical problem takes precedence
)

var errOvertaken = errors.New("the receiver had not responded when a critical problem became due")

// Interval returns how often Run wants to be called.
func (n *Notifier) Interval() time.Duration {
	return min(n.gather/runsPerGather, n.longestDelay()/2, firstRetry)
}

// Hears reports whether an event of a kind is a reason for [Notifier.Observe] to look for news.
func Hears(kind engine.EventKind) bool {
	switch kind {
	case engine.EventDrift, engine.EventDrained, engine.EventAdded, engine.EventStop, model.EventSuspect, model.EventTrusted,
		model.EventProblem, model.EventResolved:
		return false
	}
	return true
}

// Observe notes that there may be news, and restarts the quiet period. An [engine.EventChange] only starts one.
// It does not block. The notifier follows the list of problems by itself, so it needs no events of the engine.
func (n *Notifier) Observe(kind engine.EventKind) {
	if !Hears(kind) {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.first.IsZero() {
		n.first = time.Now()
	} else if kind == engine.EventChange {
		return
	}
	n.last = time.Now()
}

// observeList notes a change of the problems. Only one that the notifier covers restarts the quiet period. Any other,
// such as a drain, can merely decide whether a problem is over.
func (n *Notifier) observeList(list *model.ProblemList) {
	var covered uint64
	for _, p := range n.coverage.covered(list.Open, n.host.Name) {
		covered += uint64(sum(fmt.Sprint(p.Key(), p.Services)))
	}
	switch {
	case covered != n.coveredVersion:
		n.Observe("")
	case list.Version != n.version:
		n.Observe(engine.EventChange)
	}
	n.version, n.coveredVersion = list.Version, covered
}

// isDue reports whether it is time for a message, even if nothing is urgent.
func (n *Notifier) isDue() bool {
	if n.retries.err != nil {
		return !n.retries.isWaiting()
	}
	isPaused := time.Now().Before(n.pausedUntil)
	return n.hasGathered() && !isPaused || n.isRefreshDue() || n.rejections.isDue()
}

func (n *Notifier) isRefreshDue() bool { return n.refresh > 0 && !time.Now().Before(n.nextRefresh) }

// hasGathered reports whether there may be news, and the quiet period is over.
func (n *Notifier) hasGathered() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.first.IsZero() && (time.Since(n.last) >= n.gather || time.Since(n.first) >= maxGathers*n.gather)
}

// restartGathering is called for each report, which includes all news so far.
func (n *Notifier) restartGathering() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.first = time.Time{}
}

// urgentAge returns the age from which a critical problem is urgent: by the next run, it would have waited for longer
// than gather. A shorter one is a blip, as when a database switches over.
func (n *Notifier) urgentAge() time.Duration { return n.gather - n.Interval() }

func isUrgent(p model.Problem, urgentAge time.Duration) bool {
	return p.Severity == model.Critical && time.Since(p.Since) >= urgentAge
}

// urgentProblems returns the problems of a list that are urgent, whether or not they were reported.
func (n *Notifier) urgentProblems(list *model.ProblemList) (urgent []model.Problem) {
	age := n.urgentAge()
	for _, p := range list.Open {
		if isUrgent(p, age) {
			urgent = append(urgent, p)
		}
	}
	return urgent
}

// hasUrgentNews reports whether an urgent problem has not been in any report yet.
func (n *Notifier) hasUrgentNews(list *model.ProblemList) bool {
	urgent := n.urgentProblems(list)
	if len(urgent) == 0 {
		return false
	}
	trial := n.newReport(list.Director)
	n.addOpenProblems(trial, urgent)
	return slices.ContainsFunc(trial.urgent, func(next news) bool { return !n.hurried[next] })
}

// isOvertaken reports whether a problem that a report does not know of has become urgent during its delivery.
func (n *Notifier) isOvertaken(r *report) bool {
	list := n.problemList()
	if list == nil {
		return false
	}
	for _, p := range n.coverage.covered(n.urgentProblems(list), n.host.Name) {
		if !r.critical[p.Key()] {
			return true
		}
	}
	return false
}

// untilOvertaken returns a context that ends when a report is overtaken, but not within minPatience. A message that
// hangs would otherwise delay an outage until its timeout, and hide one that is over by then.
func (n *Notifier) untilOvertaken(ctx context.Context, r *report) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for wait := minPatience; ; wait = n.Interval() {
			select {
			case <-ctx.Done():
				return
			case <-time.After(wait):
			}
			if n.isOvertaken(r) {
				cancel(errOvertaken)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		watcher.Wait()
	}
}

// reschedule decides when the next message may follow a delivery.
func (n *Notifier) reschedule(d *delivery) {
	n.hurried = map[news]bool{}
	for _, urgent := range d.report.urgent {
		n.hurried[urgent] = true
	}
	if d.delivered {
		n.pausedUntil = time.Now().Add(n.pause)
	}
	switch {
	case d.failure != nil && d.owesCritical:
		n.retries.fail(d.failure, min(n.longestDelay(), lastCriticalRetry))
	case d.failure != nil:
		n.retries.fail(d.failure, n.longestDelay())
	case !d.isStopped:
		n.retries = backoff{}
	}
	if d.report.refresh && !d.isStopped {
		n.nextRefresh = time.Now().Add(n.refresh)
	}
}

// longestDelay returns the limit of the backoff. A receiver that has restarted gets the open problems as soon
// as a refresh would bring them.
func (n *Notifier) longestDelay() time.Duration {
	if n.refresh > 0 {
		return min(n.refresh, lastRetry)
	}
	return lastRetry
}
