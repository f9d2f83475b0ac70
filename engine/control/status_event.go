package control

import (
	"cmp"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// An event is a [model.Event] that has not been delivered yet. It refers to the live service and server, because their
// views are only made on delivery, when the loop has applied all related changes.
type event struct {
	kind    model.EventKind
	at      time.Time
	service *service
	server  *server.Server
	// view describes a removed or drained server, which may no longer belong to the service.
	view     *model.ServerView
	old, new model.State
	result   check.Result
	reason   string
	changes  []string
	drift    []plan.Difference
	problem  *problem.Problem
	// decisions is that field of the service at the time of the event.
	decisions uint8
}

// awaitsDecision reports whether the policy function has yet to decide on the event. The first call to return may have
// begun before it, but the second has seen it.
func (e event) awaitsDecision() bool {
	const enoughCalls = 2
	s := e.service
	if s == nil {
		return false
	}
	isUndecided := s.deciding || s.holdsBackPolicy()
	return isUndecided && s.decisions-e.decisions < enoughCalls
}

// defaultReason returns the reason of an event that has none of its own.
func defaultReason(kind model.EventKind) string {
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

// why returns the reason of the event as one line for an operator.
func (e event) why() string {
	lines := e.changes
	if e.kind == model.EventDrift {
		lines = nil
		for _, d := range e.drift {
			lines = append(lines, d.String())
		}
	}
	return cmp.Or(e.reason, textfmt.OneLine(strings.Join(lines, "; ")), defaultReason(e.kind))
}

// An eventLog passes the events of a policy to the event history, and queues them for the policy's handlers.
type eventLog struct {
	policy string
	// observer runs the policy's handlers. It is nil if there are none.
	observer model.Observer
	waiting  []event
	events   *history.Log
	// eventSignal wakes the goroutine that looks for problems; see status_survey.go.
	eventSignal chan<- struct{}
	// count is the number of events so far.
	count uint64

	// ramping has the services with a step of a slow start that the kernel has yet to get.
	ramping map[ipvs.ServiceKey]bool
}

// hasHandler reports whether the observer wants a kind of event for a service. The zero key stands for the policy as a
// whole.
func (l *eventLog) hasHandler(kind model.EventKind, key ipvs.ServiceKey) bool {
	return l.observer != nil && l.observer.Hears(kind, key)
}

// record adds an event to the event history, queues it for the observer, and brings the next survey of problems
// forward.
func (l *eventLog) record(e event) {
	l.count++
	l.recordEvent(e)
	l.enqueue(e)

	// Weights that follow the load change the table all the time, which must not cause constant surveys.
	if e.kind == model.EventChange {
		return
	}
	select {
	case l.eventSignal <- struct{}{}:
	default:
	}
}

// enqueue keeps an event for the next call of deliver, if the observer wants it.
func (l *eventLog) enqueue(e event) {
	var key ipvs.ServiceKey
	if e.service != nil {
		key = e.service.key()
		e.decisions = e.service.decisions
	}
	if !l.hasHandler(e.kind, key) {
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

// deliver passes the events to the observer, in order. Those of a service wait for its decision, so that a handler sees
// the rotation that has resulted from its event.
func (l *eventLog) deliver() {
	events := l.waiting
	l.waiting = nil
	if l.observer == nil {
		return
	}
	for _, e := range events {
		if e.awaitsDecision() {
			l.waiting = append(l.waiting, e)
		} else {
			l.observer.Observe(e.export())
		}
	}
}

// export returns the event for an observer, with the present views.
func (e event) export() model.Event {
	out := model.Event{
		Kind:    e.kind,
		At:      e.at,
		Old:     e.old,
		New:     e.new,
		Result:  e.result,
		Reason:  e.why(),
		Changes: e.changes,
		Drift:   e.drift,
		Problem: e.problem,
	}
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
