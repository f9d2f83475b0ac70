package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/model/reason"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// An event goes to the event history immediately, and to the policy's handlers when its service has reacted to it.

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
		out.Server = e.server.KeepView(e.service.entry.Actual)
	}
	return out
}

// History returns the event history of all policies.
func (e *Engine) History() *history.Log { return &e.shared.events }

// subject returns the names by which the event history and operators refer to a server of the service, or to the
// service itself if srv is nil.
func (s *service) subject(srv *server.Server) history.Subject {
	subject := history.Subject{Service: s.key().String(), Name: s.decl.Name}
	if srv != nil {
		subject.Server = srv.Name()
		subject.Addr = srv.Addr().String()
	}
	return subject
}

// addToHistory adds an entry about a service to the event history.
func (l *eventLog) addToHistory(s *service, kind history.Kind, reason string) {
	l.events.Add(l.policy, s.subject(nil), kind, reason, "")
}

// recordEvent adds an event to the event history. It skips changes of a server's state and of the kernel's table,
// which recordTransition and recordSteps add with more detail, and a quorum that was there from the start.
func (l *eventLog) recordEvent(e event) {
	switch e.kind {
	case model.EventUp, model.EventDown, model.EventChange, model.EventQuorumFound:
		return
	}
	var subject history.Subject
	if e.service != nil {
		subject = e.service.subject(e.server)
	}
	if e.view != nil {
		subject.Server = e.view.Name
		subject.Addr = e.view.Destination.Addr.String()
	}
	reason := e.why()
	if e.kind == model.EventQuorumGained && e.service.failingOpen {
		// The quorum can then return while no server is up. Handlers get the bare list of servers, which they may parse.
		reason += "; fail_open uses servers that are still down"
	}
	l.events.Add(l.policy, subject, history.Kind(e.kind), reason, "")
}

// recordReaction tells the event history that the reaction to a service's recent events is complete, unless a decision
// or the creation of the service is still pending. The history then stops attaching changes of the table to those
// events. A change that is delayed, as by max_change, gets an entry of its own, because others may come first.
func (l *loop) recordReaction(s *service) {
	isPending := s.deciding || l.saved.waiting[s.key()]
	if isPending {
		return
	}
	l.events.events.Reacted(s.subject(nil))
	// A step of a slow start stays out of the history even if it is written later.
	if !l.paces.waits(s) {
		delete(l.events.ramping, s.key())
	}
}

// recordReweighting gives the next change of the kernel's table its cause. Of a slow start, the history has only the
// beginning and the end.
func (l *eventLog) recordReweighting(s *service, srv *server.Server, cause reason.WeightCause, now time.Time) {
	if cause == reason.BySlowStartStep {
		if l.ramping == nil {
			l.ramping = map[ipvs.ServiceKey]bool{}
		}
		l.ramping[s.key()] = true
	}
	if reason := cause.Reason(srv.Destination().Weight); reason != "" {
		l.events.AddRoutine(now, l.policy, s.subject(srv), history.Change, reason)
	}
}

// changesRotation reports whether a step does more than to shift traffic between the servers in rotation.
func changesRotation(step plan.Step) bool {
	return step.Op != ipvs.SetDestination || min(step.Destination.Weight, step.Was.Destination.Weight) == 0
}

// maxHistorySteps is how many steps of one change the event history lists.
const maxHistorySteps = 5

// recordSteps adds the steps that the kernel has accepted for a service to the event history, as one entry.
func (l *eventLog) recordSteps(s *service, steps []plan.Step, now time.Time) {
	onlyRamps := l.ramping[s.key()] && !slices.ContainsFunc(steps, changesRotation)
	if onlyRamps && !l.events.AwaitsChange(s.subject(nil)) {
		return
	}
	var texts []string
	for _, step := range steps[:min(maxHistorySteps, len(steps))] {
		texts = append(texts, s.stepText(step))
	}
	if len(steps) > maxHistorySteps {
		texts = append(texts, textfmt.AndMore(len(steps)-maxHistorySteps)+" steps")
	}
	summary := fmt.Sprintf("%s (%s has %d in rotation)", strings.Join(texts, ", "), s.decl.Name, s.countServing())
	l.events.Did(now, l.policy, s.subject(nil), summary)
}

// countServing returns how many destinations should get new clients.
func (s *service) countServing() (count int) {
	v := model.ServiceView{Members: s.members, Held: s.postponed(), Suspects: s.facts().Suspects()}
	for _, d := range v.Serving() {
		if v.IntendedWeight(d.Addr) > 0 {
			count++
		}
	}
	return count
}

// stepText describes a change of the kernel's table in the past tense, as in "removed web1".
func (s *service) stepText(step plan.Step) string {
	name := step.Destination.Addr.String()
	srv := s.server(step.Destination.Addr)
	if srv != nil {
		name = srv.Name()
	} else if s.decl.IsSorryPage(step.Destination.Addr) {
		name = "the sorry page"
	} else if s.decl.IsSorryServer(step.Destination.Addr) {
		name = "the fallback " + name
	}
	switch step.Op {
	case ipvs.AddService:
		return "created the service"
	case ipvs.SetService:
		return "changed the service"
	case ipvs.DelService:
		return "deleted the service"
	case ipvs.DelDestination:
		return "removed " + name
	}
	isRamping := srv != nil && srv.IsRamping()
	switch weight := step.Destination.Weight; {
	case isRamping && weight > 0:
		return fmt.Sprintf("set %s to weight %d for its slow start", name, weight)
	case step.Op == ipvs.AddDestination && weight > 0:
		return "added " + name
	case step.Op == ipvs.SetDestination && weight == step.Was.Destination.Weight:
		return "changed " + name
	default:
		return fmt.Sprintf("set %s to weight %d", name, weight)
	}
}

// subjects returns the virtual servers and the real servers of some policies.
func (e *Engine) subjects(ctx context.Context, policies map[string]bool) (all []history.Subject, err error) {
	isWanted := func(l policyLoop) bool { return policies[l.name] }
	err = e.readLoops(ctx, isWanted, func(l policyLoop) {
		for _, s := range l.services.declared {
			all = append(all, s.subject(nil))
			for _, srv := range s.roster.Listed() {
				all = append(all, s.subject(srv))
			}
		}
	})
	return all, err
}

// Subjects returns the virtual servers and the real servers of some policies, for the code of a policy.
func (c *policyAPI) Subjects(ctx context.Context, policies map[string]bool) ([]history.Subject, error) {
	return c.l.shared.subjects(ctx, policies)
}
