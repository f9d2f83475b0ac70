package monitor

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/schedule"
)

// If many servers stop replying together, it is more likely that the director has lost its network than that they have
// all failed. The director is then called isolated. It ignores failures, so that its servers are still in rotation when
// the network returns.

// evidence is what a result says about the network between the director and a server.
type evidence uint8

const (
	// inconclusive covers errors on the director, and checks that do not reveal whether the server replied, such as
	// external programs.
	inconclusive evidence = iota

	noReply

	// replied covers any reply. Even a refused connection proves that the network works.
	replied
)

func evidenceOf(result checks.Result) evidence {
	if result.NoReply || result.Outcome == checks.Unknown {
		return inconclusive
	}
	if isPassing(result.Outcome) {
		return replied
	}
	switch result.Cause {
	case checks.Timeout, checks.Unreachable:
		return noReply
	case checks.Exit, checks.Signal, checks.Verdict, checks.NoCause:
		return inconclusive
	}
	return replied
}

// isolation records whether the director is isolated. Its times are zero until the event has happened.
type isolation struct {
	rule model.Isolation

	// lastReply is when any server last replied.
	lastReply time.Time

	// since is when the current isolation began. It is zero while the director is not isolated.
	since time.Time

	// restoredAt is when a reply last ended an isolation.
	restoredAt time.Time

	// holdExpired is true if an isolation has lasted longer than rule.Hold. Failures then count again, and no new
	// isolation begins until a server has replied.
	holdExpired bool
	holdTimer   schedule.Func
}

func (i *isolation) isEnabled() bool { return i.rule != model.Isolation{} }

func (i *isolation) isActive() bool { return !i.since.IsZero() }

// problem describes the current isolation for the status. It returns "" if there is none.
func (i *isolation) problem(now time.Time) string {
	if !i.isActive() {
		return ""
	}
	const format = "no server has responded for %v, the director may have lost its network; " +
		"servers stay in rotation for at most %v"
	return fmt.Sprintf(format, now.Sub(i.since).Round(time.Second), i.rule.Hold)
}

// An outage is a time in which one check gets no replies. It keeps what [Monitor.RevertFailures] needs to restore.
type outage struct {
	// since is when the first run ended without a reply.
	since time.Time

	// wasUp and advice describe the check before the outage.
	wasUp  bool
	advice *checks.Advice
}

// startedAfter reports whether a check that was up stopped getting replies after t. The outage may be nil.
func (o *outage) startedAfter(t time.Time) bool { return o != nil && o.wasUp && o.since.After(t) }

// IsIsolated reports whether no server responds, so that failures do not count.
func (s *Set) IsIsolated(time.Time) bool { return s.isolation.isActive() }

// HasGivenUpIsolation reports whether the servers have been silent for so long that failures count again.
func (s *Set) HasGivenUpIsolation() bool { return s.isolation.holdExpired }

// RevertFailures makes a check up again if it stopped getting replies after the given time, and returns when the
// replies stopped. For any other check it returns the zero time.
func (m *Monitor) RevertFailures(after time.Time) (since time.Time) {
	if !m.outage.startedAfter(after) {
		return time.Time{}
	}
	m.health = health.Health{State: health.StateUp}
	m.advice = m.outage.advice
	m.resultIgnored = true
	if m.voting != nil {
		m.voting.ownVote = nil
		m.publishVote()
	}
	return m.outage.since
}

// updateIsolation begins or ends isolation after a result, and reports whether the result counts. A failure does not
// count during isolation, or if its run began before the isolation ended.
func (s *Set) updateIsolation(m *Monitor, result checks.Result, now time.Time) (counts bool) {
	if !s.isolation.isEnabled() || m.local {
		return true
	}

	found := evidenceOf(result)
	if found == replied {
		s.leaveIsolation(now)
		s.isolation.lastReply = now
		m.outage = nil
		return true
	}

	isFailure := result.Outcome == checks.Fail
	startedAt := now.Add(-result.Took)

	// The run began while the network was still lost, so a failure says nothing about the server.
	if startedAt.Before(s.isolation.restoredAt) {
		return !isFailure
	}
	if found == noReply {
		m.beginOutage(now, s.isolation.restoredAt)
		if m.wouldGoDown(result) && s.looksIsolated(m.outage) {
			s.enterIsolation(now)
		}
	}
	return !isFailure || !s.isolation.isActive()
}

// beginOutage records a missing reply. An existing outage continues, unless it dates from before the network was last
// restored.
func (m *Monitor) beginOutage(now, restoredAt time.Time) {
	if m.outage == nil || m.outage.since.Before(restoredAt) {
		m.outage = &outage{since: now, wasUp: m.health.State == health.StateUp, advice: m.advice}
	}
}

func (m *Monitor) wouldGoDown(result checks.Result) bool {
	return m.State() == health.StateUp && m.healthAfter(result).State == health.StateDown
}

// looksIsolated reports whether an outage that is about to take a check down should begin isolation instead. That is so
// if no server has replied since the outage began, and enough hosts and virtual servers have outages too.
func (s *Set) looksIsolated(current *outage) bool {
	mayBegin := !s.isolation.isActive() && !s.isolation.holdExpired
	isAllSilent := s.isolation.lastReply.Before(current.since)
	if !mayBegin || !isAllSilent {
		return false
	}

	minServices := s.isolation.rule.Services
	if s.voter != nil && s.voter.IsAlone() {
		// The director has also lost the cluster's etcd, which is as much evidence as one more silent virtual server.
		minServices--
	}
	return s.serviceCount >= minServices && s.hasOutagesIn(s.isolation.rule.Hosts, minServices)
}

// hasOutagesIn reports whether the outages since the last reply cover at least minHosts hosts and minServices virtual
// servers.
func (s *Set) hasOutagesIn(minHosts, minServices int) bool {
	hosts := map[netip.Addr]bool{}
	services := map[*model.Service]bool{}
	for _, m := range s.all {
		if !m.outage.startedAfter(s.isolation.lastReply) {
			continue
		}
		hosts[m.targetAddr()] = true
		for _, server := range m.servers {
			services[server.Service()] = true
		}
		if len(hosts) >= minHosts && len(services) >= minServices {
			return true
		}
	}
	return false
}

func (s *Set) enterIsolation(now time.Time) {
	s.isolation.since = now
	s.Log.Error("no server responds; assuming the director lost its network and keeping servers in rotation",
		"max", s.isolation.rule.Hold)
	s.owner.IsolationChanged(IsolationChange{Isolated: true, LastReply: s.isolation.lastReply, At: now})

	// In a cluster, this director's share of the checks may happen to be the servers that really have failed. A reply
	// from any other server would prove that, so the director also runs the checks that it had left to others.
	for _, m := range s.all {
		if m.isResting() {
			s.wake(m, now)
		}
	}

	s.isolation.holdTimer.Run = s.giveUpIsolation
	s.Queue.Schedule(&s.isolation.holdTimer, now.Add(s.isolation.rule.Hold))
}

func (s *Set) giveUpIsolation(time.Time) {
	s.isolation.since = time.Time{}
	s.isolation.holdExpired = true
	s.Log.Warn("still no server responds; timeouts take servers down again")
}

// leaveIsolation is called for each reply, whether the director is isolated or not.
func (s *Set) leaveIsolation(now time.Time) {
	s.isolation.holdExpired = false
	if !s.isolation.isActive() {
		return
	}

	duration := now.Sub(s.isolation.since).Round(time.Millisecond)
	s.Log.Info("a server responds again; health checks are back to normal", "lost", duration)
	s.isolation.since = time.Time{}
	s.isolation.restoredAt = now
	s.Queue.Remove(&s.isolation.holdTimer)
	s.owner.IsolationChanged(IsolationChange{LastReply: s.isolation.lastReply, At: now})
}

// setIsolationRule ends the current isolation if the rule has changed.
func (s *Set) setIsolationRule(rule model.Isolation) {
	if s.isolation.rule == rule {
		return
	}
	s.Queue.Remove(&s.isolation.holdTimer)
	s.isolation = isolation{rule: rule}
}
