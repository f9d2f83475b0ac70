package monitor

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// If many servers stop replying together, it is more likely that the director has lost its network than that they have
// all failed. The director is then called isolated. It ignores failures, so that its servers are still in rotation when
// the network returns.

// replyOf classifies a result of the monitor. With fail_open = true, a slow server is no sign of a lost network. Nor
// does it prove the opposite, because its connection may be older than the loss. Otherwise it counts as silent, since
// isolation may be all that keeps a slow site in service.
func (m *Monitor) replyOf(result check.Result) evidence.Reply {
	found := evidence.ReplyOf(result)
	failsOpen := func(srv Server) bool { return srv.Service().FailOpen == model.FailOpenAll }
	if found == evidence.NoReply && result.IsLateOrWrong() && slices.ContainsFunc(m.servers, failsOpen) {
		return evidence.Inconclusive
	}
	if found == evidence.NoReply && m.hasResponse {
		return evidence.SilentAfterReply
	}
	return found
}

// isolation records whether the director is isolated.
//
// Isolation begins with a hold, during which failures are ignored. The hold ends with the first reply, when rule.Hold
// has passed, or when a reload changes the rule. Only a reply shows that the network is back, so the owner is notified
// of the end at the first reply, even if the hold has ended earlier.
type isolation struct {
	rule model.Isolation

	// lastReply is when any server last replied, or zero if none has.
	lastReply time.Time

	// since is when the director became isolated. It is zero before that, and again once a server has replied.
	since time.Time

	// restoredAt is when a reply last ended a hold, or zero if none has.
	restoredAt time.Time

	// steadySince is the latest reply that was followed by another to the same check. Checks that have been silent
	// since before then cannot begin a hold on their own. If they could, dead servers whose timeouts come between the
	// same two replies in each round would be forgiven for ever. A single reply proves too little, because a link that
	// flaps lets some through.
	steadySince time.Time

	hold holdPhase

	// mayBeSlow is documented at [Set.MayBeSlow].
	mayBeSlow bool

	// holdTimer ends the hold after rule.Hold.
	holdTimer schedule.Func
}

// holdPhase says whether failures are ignored, and whether a hold may begin.
type holdPhase uint8

const (
	// holdReady means that failures count, and that a hold begins if enough servers stop replying.
	holdReady holdPhase = iota

	// holdActive means that failures are ignored.
	holdActive

	// holdExpired means that failures count again. No new hold begins until a server has replied or the rule has changed.
	holdExpired
)

func (i *isolation) isHolding() bool { return i.hold == holdActive }

func (i *isolation) isEnabled() bool { return i.rule != model.Isolation{} }

// factsFor returns what the rules of evidence need to know of isolation for a check.
func (i *isolation) factsFor(m *Monitor) evidence.Isolation {
	if m.local || !i.isEnabled() {
		return evidence.Isolation{}
	}
	return evidence.Isolation{IsHolding: i.isHolding(), RestoredAt: i.restoredAt}
}

// problem describes the current isolation for the status. It returns "" if there is none.
func (i *isolation) problem(now time.Time) string {
	if !i.isHolding() {
		return ""
	}
	const format = "no server has responded for %v, the director may have lost its network; " +
		"servers stay in rotation for at most %v"
	silentSince := cmp.Or(i.lastReply, i.since)
	return fmt.Sprintf(format, now.Sub(silentSince).Round(time.Second), i.rule.Hold)
}

// An outage is a period in which one check gets no replies. It keeps what [Monitor.RevertFailures] needs to restore.
// That of a passive check begins when a report is overdue, and is no evidence of isolation.
type outage struct {
	// since is when the first run ended without a reply.
	since time.Time

	// silentSince is when the first of the runs without a reply began. Unlike since, it stays when the network is
	// restored.
	silentSince time.Time

	// wasUp and advice describe the check before the outage.
	wasUp  bool
	advice *check.Advice
}

// startedAfter reports whether a check that was up stopped getting replies after t. The outage may be nil.
func (o *outage) startedAfter(t time.Time) bool { return o != nil && o.wasUp && o.since.After(t) }

// IsIsolated reports whether failures are being ignored because no server responds. It is false once the hold has
// expired; see [Set.HasGivenUpIsolation].
func (s *Set) IsIsolated() bool { return s.isolation.isHolding() }

// MayBeSlow reports whether the present isolation began with the timeout of a server that had accepted the connection.
func (s *Set) MayBeSlow() bool { return s.isolation.mayBeSlow }

// HasGivenUpIsolation reports whether the servers are still silent, but failures count again because the hold has
// ended. The owner is not notified when that happens, because the network is no more back than before.
func (s *Set) HasGivenUpIsolation() bool {
	return !s.isolation.since.IsZero() && !s.isolation.isHolding()
}

// RevertFailures makes a check up again if it stopped getting replies after the given time, and returns when the
// replies stopped. For any other check it returns the zero time.
func (m *Monitor) RevertFailures(after time.Time) (since time.Time) {
	if !m.outage.startedAfter(after) {
		return time.Time{}
	}
	if m.isPassive() {
		m.revertExpiry(time.Now())
	} else {
		m.resultIgnored = true
		m.repeatIgnoredRun(time.Now())
	}
	m.health = model.Health{State: model.StateUp}
	m.advice = m.outage.advice
	if m.voting != nil {
		m.voting.ownVote = nil
		m.publishVote()
	}
	return m.outage.since
}

// maxIgnoredAge is the longest wait for the run that replaces an ignored failure.
const maxIgnoredAge = time.Minute

// repeatIgnoredRun brings the next run forward if the last result is ignored. Until that run, the server's combine
// function is not called, so a daily check would keep its other checks from taking it down for a day.
func (m *Monitor) repeatIgnoredRun(now time.Time) {
	if m.resultIgnored && m.isQueued() {
		queue := m.owningSet().Queue
		queue.Schedule(m, schedule.Earliest(queue.When(m), now.Add(maxIgnoredAge)))
	}
}

// updateIsolation begins or ends isolation after a result.
func (s *Set) updateIsolation(m *Monitor, result check.Result, now time.Time) {
	if m.local {
		return
	}

	// Replies are recorded even while the detection is disabled, because a reload can switch it on or off at any time.
	found := m.replyOf(result)
	if found == evidence.Replied {
		// A response for the evaluator was recorded when it arrived.
		if !m.hasResponse {
			s.recordReplyTo(m, now)
		}
		return
	}
	if !s.isolation.isEnabled() {
		return
	}

	startedAt := timesOf(result, now).startedAt()

	// The run began while the network was still lost, so a failure says nothing about a new loss.
	if startedAt.Before(s.isolation.restoredAt) {
		if found == evidence.NoReply {
			// An outage with this date is no evidence of isolation, but records when the silence began.
			m.beginOutage(startedAt, startedAt, time.Time{})
		}
		return
	}
	if found == evidence.NoReply || found == evidence.SilentAfterReply {
		// The outage lets the failure be reverted if the network turns out to be lost.
		m.beginOutage(startedAt, now, s.isolation.restoredAt)
	}
	if found == evidence.NoReply && m.wouldGoDown(result) && s.looksIsolated(m.outage) {
		s.isolation.mayBeSlow = result.IsLate()
		s.enterIsolation(now)
	}
}

// beginOutage records a missing reply. An existing outage continues, unless it dates from before the network was last
// restored.
func (m *Monitor) beginOutage(startedAt, now, restoredAt time.Time) {
	silentSince := startedAt
	if m.outage != nil {
		silentSince = m.outage.silentSince
	}
	if m.outage == nil || m.outage.since.Before(restoredAt) {
		m.outage = &outage{since: now, silentSince: silentSince, wasUp: m.health.State == model.StateUp, advice: m.advice}
	}
}

func (m *Monitor) wouldGoDown(result check.Result) bool {
	return m.State() == model.StateUp && m.healthAfter(result).State == model.StateDown
}

// looksIsolated reports whether an outage that is about to take a check down should begin isolation instead. That is so
// if no server has replied since the outage began, and enough hosts and virtual servers have outages too.
func (s *Set) looksIsolated(current *outage) bool {
	mayBegin := s.isolation.hold == holdReady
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
// servers. One of them must also be new; see [isolation.steadySince].
func (s *Set) hasOutagesIn(minHosts, minServices int) bool {
	hosts := map[netip.Addr]bool{}
	services := map[*model.Service]bool{}
	hasNew := false
	for _, m := range s.all {
		if m.local || m.hasResponse || !m.outage.startedAfter(s.isolation.lastReply) {
			continue
		}
		for _, server := range m.servers {
			mayBeSwitchedOff := s.IsClosed != nil && s.IsClosed(server.Service())
			if mayBeSwitchedOff {
				continue
			}
			hasNew = hasNew || !m.outage.silentSince.Before(s.isolation.steadySince)
			hosts[m.targetAddr()] = true
			services[server.Service()] = true
		}
		if hasNew && len(hosts) >= minHosts && len(services) >= minServices {
			return true
		}
	}
	return false
}

// enterIsolation begins the hold, and notifies the owner.
func (s *Set) enterIsolation(now time.Time) {
	s.isolation.since = now
	s.isolation.hold = holdActive
	s.Log.Error("no server responds; assuming the director lost its network and keeping servers in rotation",
		"max", s.isolation.rule.Hold)
	s.owner.IsolationChanged(IsolationChange{Isolated: true, LastReply: s.isolation.lastReply, At: now})

	// In a cluster, each director runs only some of the checks, and the monitors of the others are resting. The network
	// may be fine and just this director's servers dead, so it wakes the resting monitors to look for a reply.
	for _, m := range s.all {
		if m.isResting() {
			s.wake(m, now)
		}
	}

	s.isolation.holdTimer.Run = s.expireHold
	s.Queue.Schedule(&s.isolation.holdTimer, now.Add(s.isolation.rule.Hold))
}

// expireHold lets failures count again after rule.Hold, because the servers may really have failed.
func (s *Set) expireHold(time.Time) {
	s.isolation.hold = holdExpired
	s.Log.Warn("still no server responds; timeouts take servers down again")
}

// recordReplyTo notes that a server has replied to a check, which ends isolation. The monitor must still describe its
// previous run.
func (s *Set) recordReplyTo(m *Monitor, now time.Time) {
	resultWasReply := m.outage == nil && evidence.ReplyOf(m.ownResult()) == evidence.Replied
	if resultWasReply || m.hasResponse {
		s.isolation.steadySince = schedule.Latest(s.isolation.steadySince, m.At())
	}
	if !s.isolation.since.IsZero() {
		s.leaveIsolation(now)
	}
	s.isolation.lastReply = now
	m.outage = nil
}

// leaveIsolation ends the hold if it still lasts, and notifies the owner that the network is back.
func (s *Set) leaveIsolation(now time.Time) {
	duration := now.Sub(s.isolation.since).Round(time.Millisecond)
	s.Log.Info("a server responds again; health checks are back to normal", "lost", duration)

	// The owner reverts the failures after LastReply. If the hold has ended earlier, they have counted and must stand.
	change := IsolationChange{LastReply: now, At: now}
	if s.isolation.isHolding() {
		change.LastReply = s.isolation.lastReply
		s.isolation.restoredAt = now
	}
	s.isolation.since = time.Time{}
	s.resetHold()
	s.owner.IsolationChanged(change)
}

// setIsolationRule ends the hold if the rule has changed. If the servers stay silent, the new rule may begin another.
func (s *Set) setIsolationRule(rule model.Isolation) {
	if s.isolation.rule != rule {
		s.isolation.rule = rule
		s.resetHold()
	}
}

// resetHold ends the hold, and allows a new one to begin.
func (s *Set) resetHold() {
	s.Queue.Remove(&s.isolation.holdTimer)
	s.isolation.hold = holdReady
}

// Machine describes the network configuration of the director. [checks.Machine] implements it.
type Machine interface {
	evidence.Machine

	// Addrs returns the director's addresses. The returned map never changes.
	Addrs() map[netip.Addr]bool
}

// refreshLocalAddrs reads the director's addresses. If they have changed, it recomputes which checks are local. Only
// the detection of isolation depends on those addresses, so nothing is read while that is disabled.
func (s *Set) refreshLocalAddrs() {
	if s.Machine == nil || !s.isolation.isEnabled() {
		return
	}
	addrs := s.Machine.Addrs()
	if maps.Equal(addrs, s.localAddrs) {
		return
	}
	s.localAddrs = addrs
	for _, m := range s.all {
		m.updateLocal(addrs)
	}
}

// updateLocal records whether a check is local. The outage of a local check is dropped, because it says nothing about
// the network. A passive check keeps its own, because isolation protects it.
func (m *Monitor) updateLocal(localAddrs map[netip.Addr]bool) {
	m.local = m.isLocal(localAddrs)
	if m.local && !m.isPassive() {
		m.outage = nil
	}
}

// isLocal reports whether a check is no evidence about the network between the director and its servers, because of
// its kind or because it tests an address of the director.
func (m *Monitor) isLocal(localAddrs map[netip.Addr]bool) bool {
	return m.isLocalByKind() || m.testsDirector(localAddrs)
}

// testsDirector reports whether the address of a check belongs to the director.
func (m *Monitor) testsDirector(localAddrs map[netip.Addr]bool) bool {
	// Local forwarding declares that a server runs on the director. Servers that share a monitor test the same address,
	// so the first one stands for all. If only another one declares it, localAddrs still reveals a local address.
	host := m.targetAddr()
	isServerLocal := m.servers[0].Declared().Destination.Forward == ipvs.Local
	if isServerLocal && host == m.addr().Addr() {
		return true
	}
	host = host.Unmap().WithZone("")
	return host.IsLoopback() || localAddrs[host]
}

// isLocalByKind reports whether a check counts as local whatever its address is. That is so if it reads a file, waits
// for reports, or is tracked. A tracked check may use the network, but its subject is the director and not a server.
func (m *Monitor) isLocalByKind() bool {
	_, readsFiles := m.check.Probe.(fileProbe)
	return m.check.Tracked || readsFiles || m.isPassive()
}
