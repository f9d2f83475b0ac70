package control

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/rotation"
	"luavs/internal/clock/pausable"
	"luavs/ipvs/plan"
)

// A decision says which servers of a service are in rotation, and with which weights. The policy function makes it from
// a view of the service. Without such a function, all servers that are up are selected. A decision is applied as far as
// the rules of package rotation allow.

// requestDecision starts a decision for a service if its inputs have changed. If the policy function is still running,
// the decision stays pending until it has returned.
func (l *loop) requestDecision(s *service) {
	if s.removing || !s.isManaged() {
		return
	}
	s.endWaitsForResults()
	switch {
	case s.phase == phaseStarting:
		l.admitEarly(s)
	case s.isDecisionDue():
		l.decide(s)
	}
	if s.deciding || s.phase == phaseStarting || s.awaitsLuaChecks() {
		l.watchPending(s)
	}
}

// isDecisionDue reports whether the service needs a decision, and none is in progress or held back.
func (s *service) isDecisionDue() bool {
	return s.pending.has(stepDecide) && !s.deciding && !s.holdsBackPolicy()
}

// decide calls the policy function of a service or, if it has none, puts the servers that are up in rotation.
func (l *loop) decide(s *service) {
	if s.decl.Decider != nil {
		l.callPolicy(s, func(v *model.ServiceView, d model.Decision, err error) {
			if err == nil && s.isPremature(d) {
				return
			}
			if s.quorum == model.QuorumGained && d.Quorum == model.QuorumLost {
				s.beforeStart = rotation.StateBeforeLoss(s.lastGood)
			}
			l.policyReturned(s, v, d, err)
			if s.isSettled() {
				s.beforeStart = s.beforeStart.After(v, s.quorum)
			}
		})
		return
	}
	s.pending.clear(stepDecide)
	s.lastGood = nil
	d := s.decideWithoutFunction()
	if s.isPremature(d) {
		return
	}
	l.applyDecision(s, d)
	if s.isSettled() {
		s.beforeStart = nil
	}
}

// decideWithoutFunction selects the servers that are up. It makes a view only if the service may have to fail open.
func (s *service) decideWithoutFunction() model.Decision {
	if !s.facts().FailOpen().MayApply() {
		return model.Decision{Members: s.roster.Listed().Up()}
	}
	return s.decideWith(s.newView(), selectUp)
}

// selectUp is the policy of a service that has no function.
func selectUp(v *model.ServiceView) (d model.Decision) {
	for _, srv := range v.Up() {
		d.Members = append(d.Members, srv.Destination)
	}
	plan.SortMembers(d.Members)
	return d
}

// decideWith returns the decision of a policy that is part of the engine and cannot fail, with fail_open applied.
func (s *service) decideWith(v *model.ServiceView, policy func(*model.ServiceView) model.Decision) model.Decision {
	d, _ := s.facts().FailOpen().Decide(v, func(v *model.ServiceView) (model.Decision, error) { return policy(v), nil })
	return d
}

// callPolicy calls the policy function in the background, and passes its view and its result to done in the loop. The
// result is dropped if the policy was replaced in the meantime, or the service has turned out to be another program's.
func (l *loop) callPolicy(s *service, done func(*model.ServiceView, model.Decision, error)) {
	s.pending.clear(stepDecide)
	s.deciding = true
	v := s.decisionView()
	decider := s.decl.Decider
	failOpen := s.facts().FailOpen()
	generation := l.config.generation
	l.inBackground(func(ctx context.Context) func() {
		ctx, reads := model.RecordServiceReads(ctx, v.Spec.ServiceKey)
		d, err := failOpen.Decide(v, policyOf(ctx, decider))
		return func() {
			// Either the loop is stopping, or a reload has reset s.deciding. The flag may then stand for a call of the
			// new policy function, and must not be cleared here.
			if generation != l.config.generation || l.config.ctx.Err() != nil {
				return
			}
			s.deciding = false
			s.decisions++
			l.followers.record(s.key(), reads.Take())
			if s.isManaged() {
				done(v, d, err)
			}
			l.changes.add(s, rotationChanged)
		}
	})
}

// policyReturned applies the decision that the policy function has made for a view, or the fallback if it has failed.
func (l *loop) policyReturned(s *service, v *model.ServiceView, d model.Decision, err error) {
	if err != nil {
		s.recordDecisionError(err.Error())
		l.applyDecision(s, s.decideFallback())
		return
	}
	s.decisionError = ""
	s.lastGood = rotation.RecordDecision(s.lastGood, v, d, time.Now())
	outdated := s.outdatedSince(v)
	d.Members = plan.Exclude(d.Members, func(a netip.AddrPort) bool { return outdated[a] })
	l.applyDecision(s, d)
}

// applyDecision puts the members of a decision in rotation, unless it has to wait for new servers.
func (l *loop) applyDecision(s *service, d model.Decision) {
	// A failed or outdated decision does not show what the policy makes of the servers as they are now.
	isUpToDate := s.decisionError == "" && !s.pending.has(stepDecide)
	if isUpToDate {
		mustRepeat := s.doubts.Reconsider(s.facts(), d.Members)
		if mustRepeat {
			l.changes.add(s, inputChanged)
			return
		}
	}

	s.recordRemarks(d)
	s.recordRoles(d)
	s.exclusive = d.Exclusive
	facts := s.facts()
	facts.ExpectsServers = s.awaitReplacements
	r := rotation.Apply(rotation.Decide, facts, rotation.Rotation{Members: d.Members, Quorum: d.Quorum})
	s.setMembers(r.Members)
	s.cutOffUnusable(d.Members)
	s.failingOpen = d.FailingOpen && !r.Waits()
	s.recordReplaced(time.Now())
	l.watchFailOpen(s, d.NotKept, time.Now())
	if r.Waits() {
		s.roster.Wait(r.StandIns)
		s.beginReplacement()
		return
	}

	if isUpToDate {
		s.forgetForces()
		s.unmarkDrains(time.Now())
		s.sorryServers.ForgetAfterOutage(s.facts())
	}
	s.phase = phaseSettled
	s.roster.Decided()
	s.waits.stop(&l.queue)
	s.updateQuorum(r.Quorum)
	s.finishReopening()
	s.recordReason(d.Reason)
	s.sorryServers.Record(s.facts())
	l.overrides.retrySpared(s)
}

// floor returns how many servers, and how much weight, the decision in lastGood wants to keep in rotation; see
// [model.Floor].
func (s *service) floor() model.Floor {
	if s.lastGood == nil {
		return model.Floor{}
	}
	return s.lastGood.Floor
}

// recordDecisionError stores why the policy function failed, and logs each new error once.
func (s *service) recordDecisionError(message string) {
	if message != s.decisionError {
		s.env.log.Error("policy function failed; keeping the last decision for servers that are not down",
			"service", s.decl.Name, "err", message)
		s.env.events.addToHistory(s, history.Failed, "policy function: "+message)
	}
	s.decisionError = message
}

// remarks are the problem and the hint of a decision. Most services have neither, and save the memory.
type remarks struct{ problem, hint string }

func (s *service) lastRemarks() remarks {
	if s.remarks == nil {
		return remarks{}
	}
	return *s.remarks
}

// recordRemarks stores the remarks of a decision, and logs each new problem once.
func (s *service) recordRemarks(d model.Decision) {
	if d.Problem != "" && d.Problem != s.lastRemarks().problem {
		s.env.log.Warn("policy function reports a problem", "service", s.decl.Name, "problem", d.Problem)
		s.env.events.addToHistory(s, history.Failed, "policy function: "+d.Problem)
	}
	s.remarks = nil
	if d.Problem != "" || d.Hint != "" {
		s.remarks = &remarks{problem: d.Problem, hint: d.Hint}
	}
}

// figures matches the numbers in a text, but not the digits of a name such as web1.
var figures = regexp.MustCompile(`\b\d[\d.]*`)

// recordReason stores the reason of the decision that applies, and adds each new one to the event history. A
// measurement in it may change at every decision, and would displace everything else there.
func (s *service) recordReason(reason string) {
	isNew := reason != s.reason && figures.ReplaceAllString(reason, "0") != figures.ReplaceAllString(s.reason, "0")
	if reason != "" && isNew {
		s.env.events.addToHistory(s, history.Decided, reason)
	}
	s.reason = reason
}

// decideFallback returns the decision that applies while the policy function fails: its last good decision, adapted to
// the present health of the servers. If the function has never succeeded, the present rotation is first stored in
// lastGood in place of such a decision, so that a server that goes down and recovers returns to the rotation.
func (s *service) decideFallback() model.Decision {
	v := s.newView()
	if s.lastGood == nil {
		isTemporary := func(a netip.AddrPort) bool { return s.isRemoved(a) || s.decl.IsSorryPage(a) }
		inRotation := plan.Union(s.members, s.roster.Initial())
		s.lastGood = rotation.AssumeDecision(v, plan.Exclude(inRotation, isTemporary))
	}
	return s.decideWith(v, s.fallbackFor)
}

func (s *service) fallbackFor(v *model.ServiceView) model.Decision {
	d := rotation.Fallback(s.lastGood, v, s.decl.SorryServers)
	d.Exclusive = s.exclusive
	// A standby, such as a database replica, may fail a check that only the primary passes. Only the policy function
	// knows that it is healthy, so without its last list of standbys the status would show such a server as failed.
	d.Standby = s.roles.standbys()
	return d
}

// decisionView returns the view for the policy function. A function may base its choice on Members, taking them for its
// own earlier choice, so the view hides what the engine keeps there for other reasons: removed servers that are still
// in rotation and, before the first decision, servers that admitEarly has added. It does not fail open yet.
func (s *service) decisionView() *model.ServiceView {
	v := s.currentView()
	if s.isSettled() && !s.roster.HasOutgoing() && !v.FailingOpen {
		return v
	}
	isHidden := s.isRemoved
	if !s.isSettled() {
		isHidden = func(a netip.AddrPort) bool { return !plan.Has(s.roster.Initial(), a) }
	}
	filtered := *v
	filtered.FailingOpen = false
	filtered.Members = plan.Exclude(v.Members, isHidden)
	return &filtered
}

// outdatedSince returns the servers that a decision for a view must not put in rotation, because they were removed, or
// went down and left the rotation, while the policy function was running.
func (s *service) outdatedSince(v *model.ServiceView) map[netip.AddrPort]bool {
	present := s.roster.Listed().Index()
	outdated := map[netip.AddrPort]bool{}
	for i, seen := range v.Servers {
		addr := seen.Destination.Addr
		srv := present.Find(i, addr)
		if srv == nil {
			outdated[addr] = true
			continue
		}
		wentDown := srv.Health() == model.StateDown && seen.Health != model.StateDown
		if wentDown && !plan.Has(s.members, addr) {
			outdated[addr] = true
		}
	}
	return outdated
}

// retryDecisions requests another decision for services whose last one failed or reported a problem: its
// cause may be gone although nothing else has changed.
func (l *loop) retryDecisions() {
	for _, s := range l.services.declared {
		if s.decisionError != "" || s.lastRemarks().problem != "" {
			l.changes.add(s, inputChanged)
		}
	}
}

// policyOf returns [callDecider] as a function of the view.
func policyOf(ctx context.Context, decider model.Decider) func(*model.ServiceView) (model.Decision, error) {
	return func(v *model.ServiceView) (model.Decision, error) { return callDecider(ctx, decider, v) }
}

// callDecider calls a policy function with a timeout, and returns its decision sorted by address. It returns an error
// if the function fails or selects a server twice.
func callDecider(ctx context.Context, decider model.Decider, v *model.ServiceView) (d model.Decision, err error) {
	ctx = pausable.Start(ctx)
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
	d.Members = members
	d.Problem = server.Truncate(d.Problem)
	d.Reason = server.Truncate(d.Reason)
	d.Standby = slices.SortedFunc(slices.Values(d.Standby), netip.AddrPort.Compare)
	d.Primaries = slices.Compact(slices.SortedFunc(slices.Values(d.Primaries), netip.AddrPort.Compare))
	return d, nil
}

// updateQuorum stores the quorum state of a decision, and records an event if it is news: EventQuorumLost when the
// quorum is lost, EventQuorumGained when it returns after a loss, and EventQuorumFound when the first decision that has
// a quorum state finds it present.
func (s *service) updateQuorum(quorum model.Quorum) {
	before := s.quorum
	wasReported := s.quorumReported
	s.quorum = quorum
	s.quorumReported = quorum != ""
	switch {
	case quorum == model.QuorumLost && before != model.QuorumLost:
		why := s.roster.Listed().Summary()
		s.env.log.Warn("quorum lost", "service", s.decl.Name, "reason", why)
		s.env.events.record(event{kind: model.EventQuorumLost, service: s, reason: why})
	case quorum == model.QuorumGained && before == model.QuorumLost:
		s.env.log.Info("quorum gained", "service", s.decl.Name)
		s.env.events.record(event{kind: model.EventQuorumGained, service: s, reason: s.roster.Listed().Summary()})
	case quorum == model.QuorumGained && !wasReported:
		s.env.events.record(event{kind: model.EventQuorumFound, service: s, reason: s.roster.Listed().Summary()})
	}
}
