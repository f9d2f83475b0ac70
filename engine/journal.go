package engine

import (
	"fmt"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/internal/rotation"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// Journal returns the record of what happened in all policies.
func (e *Engine) Journal() *journal.Journal { return &e.registry.journal }

// subject returns how the journal and operators name the service, or one of its servers.
func (s *service) subject(srv *server.Server) journal.Subject {
	found := journal.Subject{Service: s.key().String(), Name: s.decl.Name}
	if srv != nil {
		found.Server, found.Addr = srv.Name(), srv.Addr().String()
	}
	return found
}

// note adds an entry about a service to the journal.
func (l *eventLog) note(s *service, kind journal.Kind, reason string) {
	l.journal.Add(l.policy, s.subject(nil), kind, reason, "")
}

// noteEvent adds an event to the journal, unless it has the same in another way.
func (l *eventLog) noteEvent(e event) {
	switch e.kind {
	case model.EventUp, model.EventDown, model.EventChange, model.EventQuorumFound:
		return
	}
	var to journal.Subject
	if e.service != nil {
		to = e.service.subject(e.server)
	}
	if e.view != nil {
		to.Server, to.Addr = e.view.Name, e.view.Destination.Addr.String()
	}
	l.journal.Add(l.policy, to, journal.Kind(e.kind), e.why(), "")
}

// noteReaction tells the journal if a reconciled service has no reaction left to come. A change that max_change
// or the kernel delays gets an entry of its own, because other changes may come first.
func (l *loop) noteReaction(s *service) {
	isPending := s.deciding || l.saved.waiting[s.key()]
	if !isPending {
		l.events.journal.Reacted(s.subject(nil))
	}
}

// maxSteps is how many steps the journal names of one change.
const maxSteps = 5

// noteSteps adds steps that the kernel has accepted to the journal.
func (l *eventLog) noteSteps(s *service, steps []plan.Step, now time.Time) {
	var did []string
	for _, step := range steps[:min(maxSteps, len(steps))] {
		did = append(did, s.stepText(step))
	}
	if len(steps) > maxSteps {
		did = append(did, check.AndMore(len(steps)-maxSteps)+" steps")
	}
	serving, v := 0, model.ServiceView{Members: s.members, Held: s.postponed(), Suspects: s.facts().Suspects()}
	for _, d := range v.Serving() {
		serving += min(1, v.IntendedWeight(d.Addr))
	}
	l.journal.Did(now, l.policy, s.subject(nil), fmt.Sprintf("%s (%s has %d in rotation)", strings.Join(did, ", "), s.decl.Name, serving))
}

func (s *service) stepText(step plan.Step) string {
	name := step.Destination.Addr.String()
	if srv := s.server(step.Destination.Addr); srv != nil {
		name = srv.Name()
	} else if rotation.IsSorryPage(s.decl, step.Destination.Addr) {
		name = "the sorry page"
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
	switch weight := step.Destination.Weight; {
	case step.Op == ipvs.AddDestination && weight > 0:
		return "added " + name
	case step.Op == ipvs.SetDestination && weight == step.Was.Destination.Weight:
		return "changed " + name
	default:
		return fmt.Sprintf("set %s to weight %d", name, weight)
	}
}
