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

// evidence is what a result says about the network between the director and a server.
type evidence uint8

const (
	inconclusive evidence = iota // a verdict of a program or function, an error on the director, or a pass without a reply
	noReply                      // there was no reply
	replied                      // the server replied, whatever it said
)

// evidenceOf returns what a result says about the network.
func evidenceOf(r checks.Result) evidence {
	if r.NoReply {
		return inconclusive
	}
	switch r.Outcome {
	case checks.Pass, checks.Degraded:
		return replied
	case checks.Unknown:
		return inconclusive
	}
	switch r.Cause {
	case checks.Timeout, checks.Unreachable:
		return noReply
	case checks.Exit, checks.Signal, checks.Verdict, checks.NoCause:
		return inconclusive
	}
	return replied
}

// isolationState is whether the director is isolated, and since when.
type isolationState struct {
	rule        model.Isolation
	lastReply   time.Time     // when a server last replied; zero: none has
	since       time.Time     // when isolation began; zero: there is none
	restoredAt  time.Time     // when it ended last; zero: never
	holdExpired bool          // it lasted too long: failures count until a server replies
	end         schedule.Func // fires when rule.Hold is over
}

// outage is a time in which a check gets no replies.
type outage struct {
	since  time.Time      // when the first run ended without a reply
	wasUp  bool           // the check was up then
	advice *checks.Advice // the advice then
}

// startedAfter reports whether a check that was up stopped getting replies after a time.
func (o *outage) startedAfter(t time.Time) bool { return o != nil && o.wasUp && o.since.After(t) }

// observeReply updates the isolation after a result, and reports whether the result counts. Failures do
// not count during isolation, nor if their run began before its end.
func (s *Set) observeReply(m *Monitor, r checks.Result, now time.Time) bool {
	isolation := &s.isolation
	if isolation.rule == (model.Isolation{}) || m.local {
		return true
	}
	switch reply := evidenceOf(r); {
	case reply == replied:
		s.leaveIsolation(now)
		m.outage, isolation.lastReply = nil, now
		return true
	case now.Add(-r.Took).Before(isolation.restoredAt):
		return r.Outcome != checks.Fail
	case reply == noReply:
		m.recordNoReply(now, isolation.restoredAt)
		if m.wouldGoDown(r) && s.looksIsolated(m) {
			s.enterIsolation(now)
		}
	}
	return r.Outcome != checks.Fail || isolation.since.IsZero()
}

// recordNoReply begins an outage of the check, unless it has one since the end of the last isolation.
func (m *Monitor) recordNoReply(now, back time.Time) {
	if m.outage == nil || m.outage.since.Before(back) {
		m.outage = &outage{since: now, wasUp: m.health.State == health.StateUp, advice: m.advice}
	}
}

// wouldGoDown reports whether a result takes a check down.
func (m *Monitor) wouldGoDown(r checks.Result) bool {
	return m.State() == health.StateUp && m.health.Observe(r.Outcome, r.Cause, m.check.Limits).State == health.StateDown
}

// looksIsolated reports whether the director seems isolated: no server has replied since the outage of
// a check began that would go down now, and enough other checks have outages.
func (s *Set) looksIsolated(m *Monitor) bool {
	isolation, enough := &s.isolation, s.isolation.rule.Services
	if s.voter != nil && s.voter.IsAlone() {
		enough-- // etcd counts as one
	}
	if isolation.holdExpired || !isolation.since.IsZero() || !isolation.lastReply.Before(m.outage.since) || s.services < enough {
		return false
	}
	hosts, services := map[netip.Addr]bool{}, map[*model.Service]bool{}
	for _, other := range s.all {
		if !other.outage.startedAfter(isolation.lastReply) {
			continue
		}
		hosts[other.targetAddr()] = true
		for _, srv := range other.servers {
			services[srv.Service()] = true
		}
		if len(hosts) >= isolation.rule.Hosts && len(services) >= enough {
			return true
		}
	}
	return false
}

// enterIsolation begins isolation. Failures since the last reply do not count any more.
func (s *Set) enterIsolation(now time.Time) {
	isolation := &s.isolation
	isolation.since = now
	s.Log.Error("no server responds; assuming the director lost its network and keeping servers in rotation", "max", isolation.rule.Hold)
	s.owner.IsolationChanged(IsolationChange{Isolated: true, LastReply: isolation.lastReply, At: now})
	for _, m := range s.all {
		if m.voting != nil && m.voting.resting {
			s.wake(m, now)
		}
	}
	isolation.end.Run = func(time.Time) {
		isolation.since, isolation.holdExpired = time.Time{}, true
		s.Log.Warn("still no server responds; timeouts take servers down again")
	}
	s.Queue.Schedule(&isolation.end, now.Add(isolation.rule.Hold))
}

// leaveIsolation ends isolation, if there is one.
func (s *Set) leaveIsolation(now time.Time) {
	isolation := &s.isolation
	isolation.holdExpired = false
	if isolation.since.IsZero() {
		return
	}
	s.Log.Info("a server responds again; health checks are back to normal", "lost", now.Sub(isolation.since).Round(time.Millisecond))
	isolation.since, isolation.restoredAt = time.Time{}, now
	s.Queue.Remove(&isolation.end)
	s.owner.IsolationChanged(IsolationChange{LastReply: isolation.lastReply, At: now})
}

// setIsolation sets the rule. A new one ends isolation.
func (s *Set) setIsolation(rule model.Isolation) {
	if s.isolation.rule == rule {
		return
	}
	s.Queue.Remove(&s.isolation.end)
	s.isolation = isolationState{rule: rule}
}

// problem says how long the isolation has lasted, or nothing.
func (i *isolationState) problem(now time.Time) string {
	if i.since.IsZero() {
		return ""
	}
	return fmt.Sprintf("no server has responded for %v, the director may have lost its network; servers stay in rotation for at most %v",
		now.Sub(i.since).Round(time.Second), i.rule.Hold)
}

// HasGivenUpIsolation reports whether still no server responds, although failures count again.
func (s *Set) HasGivenUpIsolation() bool { return s.isolation.holdExpired }
