package engine

import (
	"cmp"
	"strings"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// event is a [model.Event] before it is delivered. Its views are made only then.
type event struct {
	kind     model.EventKind
	at       time.Time
	service  *service
	server   *server.Server
	view     *model.ServerView // for removed and drained servers, which may not belong to the service
	old, new health.State
	result   checks.Result
	reason   string
	changes  []string
	drift    []plan.Difference
	problem  *model.Problem
}

// usualReason returns the reason of an event that has none of its own.
func usualReason(kind model.EventKind) string {
	switch kind {
	case model.EventStart:
		return "the policy is active"
	case model.EventReload:
		return "a new version of the policy is active"
	case model.EventUp:
		return "its checks pass"
	case model.EventDown:
		return "its checks fail"
	case model.EventIsolated:
		return "no server responds any more"
	case model.EventConnected:
		return "a server responds again"
	}
	return string(kind)
}

// why returns the reason of the event for a person.
func (e event) why() string {
	lines := e.changes
	if e.kind == model.EventDrift {
		lines = nil
		for _, d := range e.drift {
			lines = append(lines, d.String())
		}
	}
	return cmp.Or(e.reason, checks.OneLine(strings.Join(lines, "; ")), usualReason(e.kind))
}

// eventLog holds the events of a policy until they are delivered to its observer.
type eventLog struct {
	policy   string
	observer model.Observer // nil: events are dropped
	waiting  []event
	journal  *journal.Journal // gets all events
	happened chan<- struct{}  // is told of events without waiting
	count    uint64
}

// isObserved reports whether the observer wants events of a kind, of a service or, with the zero
// key, of the policy.
func (l *eventLog) isObserved(kind model.EventKind, of ipvs.ServiceKey) bool {
	return l.observer != nil && l.observer.Hears(kind, of)
}

// record passes an event to the journal and to the observer, and brings the next survey of problems forward.
func (l *eventLog) record(e event) {
	l.count++
	l.noteEvent(e)
	l.hold(e)
	if e.kind == model.EventChange { // weights that follow the load change all the time
		return
	}
	select {
	case l.happened <- struct{}{}:
	default:
	}
}

// hold holds an event that the observer wants until the next call of deliver.
func (l *eventLog) hold(e event) {
	var of ipvs.ServiceKey
	if e.service != nil {
		of = e.service.key()
	}
	if !l.isObserved(e.kind, of) {
		return
	}
	e.at = time.Now()
	if e.server != nil {
		e.new = e.server.State()
		e.result = e.server.Result()
		e.reason = cmp.Or(e.reason, e.server.Reason())
	}
	l.waiting = append(l.waiting, e)
}

// deliver passes the events to the observer, in order.
func (l *eventLog) deliver() {
	events := l.waiting
	l.waiting = nil
	if l.observer == nil {
		return
	}
	for _, e := range events {
		l.observer.Observe(e.export())
	}
}

// export returns the event for an observer, with the present views.
func (e event) export() model.Event {
	out := model.Event{Kind: e.kind, At: e.at, Old: e.old, New: e.new, Result: e.result, Reason: e.why(), Changes: e.changes, Drift: e.drift, Problem: e.problem}
	if e.service != nil {
		out.Service = e.service.currentView()
	}
	switch {
	case e.view != nil:
		out.Server = e.view
	case e.server != nil:
		out.Server = e.server.KeepView(e.service.actual)
	}
	return out
}
