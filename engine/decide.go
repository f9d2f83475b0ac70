package engine

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/internal/decision"
	"luavs/engine/internal/rotation"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
)

// requestDecision makes a decision for a service if something changed. If its policy function is still
// running, it is called again afterwards.
func (l *loop) requestDecision(s *service) {
	if s.removing || !s.isRead() {
		return
	}
	if s.phase == phaseStarting && !l.awaitFirstResults(s) {
		s.phase = phaseChecked
		l.changes.add(s, inputChanged)
	}
	switch {
	case s.phase == phaseStarting:
		l.admitEarly(s)
	case !s.pending.has(stepDecide) || s.deciding:
	case s.decl.Decider == nil:
		s.pending.clear(stepDecide)
		s.lastGood = nil
		l.applyDecision(s, model.Decision{Members: s.servers.Up()})
	default:
		l.callPolicy(s, func(v *model.ServiceView, d model.Decision, err error) { l.policyReturned(s, v, d, err) })
	}
	if s.deciding || s.phase == phaseStarting {
		l.watchPending(s)
	}
}

// callPolicy calls the policy function in the background, and then done in the loop, unless the policy
// was replaced or the service has turned out to be foreign meanwhile.
func (l *loop) callPolicy(s *service, done func(*model.ServiceView, model.Decision, error)) {
	s.pending.clear(stepDecide)
	s.deciding = true
	v := s.decisionView()
	decider, generation := s.decl.Decider, l.config.generation
	l.inBackground(func(ctx context.Context) func() {
		d, err := callDecider(ctx, decider, v)
		return func() {
			if generation != l.config.generation || l.config.ctx.Err() != nil {
				return
			}
			s.deciding = false
			if s.isRead() {
				done(v, d, err)
			}
			l.changes.add(s, rotationChanged)
		}
	})
}

// policyReturned applies what the policy function made of a view, or the fallback if it failed.
func (l *loop) policyReturned(s *service, v *model.ServiceView, d model.Decision, err error) {
	if err != nil {
		l.reportFailure(s, err.Error())
		l.applyDecision(s, s.fallback())
		return
	}
	s.decisionError = ""
	s.lastGood = decision.Record(s.lastGood, v, d, time.Now())
	outdated := s.outdatedSince(v)
	d.Members = plan.Exclude(d.Members, func(a netip.AddrPort) bool { return outdated[a] })
	l.applyDecision(s, d)
}

// floor returns what the policy function wanted to keep in rotation when it last succeeded.
func (s *service) floor() model.Floor {
	if s.lastGood == nil {
		return model.Floor{}
	}
	return s.lastGood.Floor
}

// reportFailure stores why the policy function failed, and logs each new error once.
func (l *loop) reportFailure(s *service, problem string) {
	if problem != s.decisionError {
		l.log.Error("policy function failed; keeping the last decision for servers that are not down",
			"service", s.decl.Name, "err", problem)
		l.events.note(s, journal.Failed, "policy function: "+problem)
	}
	s.decisionError = problem
}

// reportProblem stores the problem that a decision reports, and logs each new one once.
func (l *loop) reportProblem(s *service, problem string) {
	if problem != "" && problem != s.reported {
		l.log.Warn("policy function reports a problem", "service", s.decl.Name, "problem", problem)
		l.events.note(s, journal.Failed, "policy function: "+problem)
	}
	s.reported = problem
}

// fallback returns the decision that applies while the policy function fails. If the function has never
// succeeded, what is in rotation becomes its last good decision.
func (s *service) fallback() model.Decision {
	v := s.newView()
	if s.lastGood == nil {
		isTemporary := func(a netip.AddrPort) bool { return s.isRemoved(a) || rotation.IsSorryPage(s.decl, a) }
		s.lastGood = decision.Assume(v, plan.Exclude(plan.Union(s.members, s.initialMembers), isTemporary))
	}
	d := decision.Fallback(s.lastGood, v, s.decl.Adds)
	d.Standby = s.standby // otherwise healthy replicas would count as failed
	return d
}

// decisionView returns the view that a policy function gets. Removed servers that are still in rotation
// are no members. For the first decision only destinations that the kernel had in rotation at first are:
// others were added without a decision.
func (s *service) decisionView() *model.ServiceView {
	v := s.currentView()
	hidden := s.isRemoved
	switch {
	case !s.isSettled():
		hidden = func(a netip.AddrPort) bool { return !plan.Has(s.initialMembers, a) }
	case len(s.removedEarly) == 0:
		return v
	}
	own := *v
	own.Members = plan.Exclude(v.Members, hidden)
	return &own
}

// outdatedSince returns the servers that a decision for a view must not put in rotation: those that were
// removed since, or went down and are out.
func (s *service) outdatedSince(v *model.ServiceView) map[netip.AddrPort]bool {
	present, outdated := s.servers.Index(), map[netip.AddrPort]bool{}
	for i, seen := range v.Servers {
		addr := seen.Destination.Addr
		srv := present.Find(i, addr)
		if srv == nil || srv.Health() == health.StateDown && seen.Health != health.StateDown && !plan.Has(s.members, addr) {
			outdated[addr] = true
		}
	}
	return outdated
}

// retryDecisions requests another decision for services whose last one failed or reported a problem: its
// cause may be gone although nothing else has changed.
func (l *loop) retryDecisions() {
	for _, s := range l.services.declared {
		if s.decisionError != "" || s.reported != "" {
			l.changes.add(s, inputChanged)
		}
	}
}

// callDecider calls a policy function, and returns an error if its decision is invalid.
func callDecider(ctx context.Context, decider model.Decider, v *model.ServiceView) (d model.Decision, err error) {
	err = model.Guard(ctx, model.DecisionTimeout, "policy function", "decision", func(ctx context.Context) (err error) {
		d, err = decider.Decide(ctx, v)
		return err
	})
	if err != nil {
		return model.Decision{}, err
	}
	members := plan.SortMembers(slices.Clone(d.Members))
	for i := 1; i < len(members); i++ {
		if members[i].Addr == members[i-1].Addr {
			return model.Decision{}, fmt.Errorf("server %v is named twice", members[i].Addr)
		}
	}
	d.Members, d.Problem = members, server.Truncate(d.Problem)
	d.Standby = slices.SortedFunc(slices.Values(d.Standby), netip.AddrPort.Compare)
	return d, nil
}

// updateQuorum stores whether a decision found a quorum, and reports when it is lost or gained again,
// or was there from the start.
func (l *loop) updateQuorum(s *service, now model.Quorum) {
	before, told := s.quorum, s.quorumTold
	s.quorum, s.quorumTold = now, now != ""
	switch {
	case now == model.QuorumLost && before != model.QuorumLost:
		why := s.servers.Summary()
		l.log.Warn("quorum lost", "service", s.decl.Name, "reason", why)
		l.events.record(event{kind: model.EventQuorumLost, service: s, reason: why})
	case now == model.QuorumGained && before == model.QuorumLost:
		l.log.Info("quorum gained", "service", s.decl.Name)
		l.events.record(event{kind: model.EventQuorumGained, service: s, reason: s.servers.Summary()})
	case now == model.QuorumGained && !told:
		l.events.record(event{kind: model.EventQuorumFound, service: s, reason: s.servers.Summary()})
	}
}
