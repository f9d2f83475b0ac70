package passive

import (
	"slices"
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// peerSearchTime is how long an inquiry looks for a peer that passes, and also how long a peer that has failed is
// skipped. Since both times are the same, no inquiry tests a peer twice.
const peerSearchTime = 2 * maxStepInterval

// compareWithPeer takes the next step of an inquiry that has no verdict yet. A server that fails a probe is compared
// with a peer, which is another server of its service. A failure that both share is overload or a fault of the
// director, and is not held against the server.
func (s *Set) compareWithPeer(q *inquiry, now time.Time) {
	// The patience is how long a run may take without being late. It grows if the peer was slow too.
	peerLimit := q.peerLimit()
	patience := max(q.server.Service().Observe.Patience, peerLimit)
	evidence := q.findEvidence(patience, now)
	if evidence == nil {
		s.waitFor(q, q.runs, patience, now)
		return
	}

	if q.peer == nil {
		s.testNextPeer(q, now)
	}

	// Without a peer to compare with, the fault may be the director's, so the server keeps its clients.
	if len(q.peerRuns) == 0 {
		s.close(q)
		return
	}

	if q.isOnlySlow() {
		s.judgeSlowServer(q, evidence, patience, now)
	} else {
		s.judgeBadResponse(q, evidence, patience, now)
	}
}

// judgeSlowServer decides about a server that has not responded. It keeps waiting for a peer that is late as well,
// because on a busy director all runs are late now and then.
func (s *Set) judgeSlowServer(q *inquiry, evidence *run, patience time.Duration, now time.Time) {
	if q.isPeerAsSlow() {
		s.close(q)
		s.recordOverload(q.server, now)
		return
	}
	if slices.ContainsFunc(q.peerRuns, (*run).isPending) {
		s.waitFor(q, q.peerRuns, patience, now)
		return
	}

	q.startGrace(now)
	if now.Before(q.graceDeadline) {
		s.Queue.Schedule(&q.timer, q.graceDeadline)
		return
	}
	s.declareSuspect(q, evidence, patience, now)
}

// judgeBadResponse decides about a server that has refused a probe or responded wrongly. If the peer fails too, the
// peer gets an inquiry of its own, and the next step tries another peer.
func (s *Set) judgeBadResponse(q *inquiry, evidence *run, patience time.Duration, now time.Time) {
	isFailing := func(r *run) bool { return r.isFailing(patience, now) }
	switch {
	case slices.ContainsFunc(q.peerRuns, isFailing):
		failedPeer := q.peer
		q.peer = nil
		q.peerRuns = nil
		s.Queue.Schedule(&q.timer, now)
		s.Suspect(failedPeer, Doubt, now)
	case slices.ContainsFunc(q.peerRuns, (*run).isPending):
		s.waitFor(q, q.peerRuns, patience, now)
	default:
		s.declareSuspect(q, evidence, patience, now)
	}
}

// findEvidence returns the first run of the server that shows a fault, or nil. If clients must stay with their server
// (see hasStickyClients), moving them costs more than waiting, so a late run is no fault. It is kept because it may
// still get a bad response.
func (q *inquiry) findEvidence(patience time.Duration, now time.Time) *run {
	for _, r := range q.runs {
		isExcused := r.isPending() && q.hasStickyClients()
		if !isExcused && r.showsFault(patience, now) {
			return r
		}
	}
	return nil
}

// peerLimit returns the duration beyond which a run of the server is much slower than those that the peer has passed.
func (q *inquiry) peerLimit() time.Duration {
	var limit time.Duration
	for _, r := range q.peerRuns {
		if r.hasPassed() {
			limit = max(limit, slowFactor*r.result.Took)
		}
	}
	return limit
}

// isOnlySlow reports whether none of the server's remaining runs has had a response.
func (q *inquiry) isOnlySlow() bool {
	for _, r := range q.runs {
		if !r.isUnanswered() {
			return false
		}
	}
	return true
}

// isPeerAsSlow reports whether the peer has failed too, or was so slow that a run of the server timed out before it
// could prove to be much slower.
func (q *inquiry) isPeerAsSlow() bool {
	if slices.ContainsFunc(q.peerRuns, (*run).hasEndedWithoutPass) {
		return true
	}
	limit := q.peerLimit()
	return slices.ContainsFunc(q.runs, func(r *run) bool { return r.hasTimedOut() && r.result.Took < limit })
}

// startGrace gives the server's late runs a last chance after the peer has passed. Only the first call starts that
// grace period. After a stall of the director, results arrive in any order. The grace period is as long as the slowest
// recent pass, which is next to nothing on an idle director.
func (q *inquiry) startGrace(now time.Time) {
	if !q.graceDeadline.IsZero() {
		return
	}
	var grace time.Duration
	for _, r := range slices.Concat(q.runs, q.peerRuns) {
		grace = max(grace, r.probe.passDurations.longest())
	}
	q.graceDeadline = now.Add(grace)
}

// waitFor schedules the next step for when the first of some runs becomes late. A result causes a step anyway.
func (s *Set) waitFor(q *inquiry, runs []*run, patience time.Duration, now time.Time) {
	next := now.Add(maxStepInterval)
	for _, r := range runs {
		if late := r.lateAt(patience); late.After(now) {
			next = schedule.Earliest(next, late)
		}
	}
	s.Queue.Schedule(&q.timer, next)
}

// testNextPeer starts the probes of the first peer that seems healthy. It starts nothing if there is no such peer, or
// if the search has lasted for peerSearchTime.
func (s *Set) testNextPeer(q *inquiry, now time.Time) {
	if q.searchDeadline.IsZero() {
		q.searchDeadline = now.Add(peerSearchTime)
	}
	if !now.Before(q.searchDeadline) {
		return
	}

	for _, peer := range s.Rotation(q.server) {
		probes := s.probesOfHealthyPeer(peer, now)
		if len(probes) == 0 {
			continue
		}
		q.peer = peer
		for _, p := range probes {
			r := s.startRun(p, peer, now)
			if r != nil {
				q.peerRuns = append(q.peerRuns, r)
			}
		}
		return
	}
}

// probesOfHealthyPeer returns the probes that a peer is expected to pass, or none if its own health is in doubt.
func (s *Set) probesOfHealthyPeer(peer *server.Server, now time.Time) []*probe {
	if s.inquiries[peer] != nil || peer.State() != model.StateUp {
		return nil
	}
	if slices.ContainsFunc(peer.Checks(), (*monitor.Monitor).IsFalling) {
		return nil
	}

	var proven []*probe
	for _, p := range s.probesOf(peer, now) {
		if !p.isProven {
			continue
		}
		hasRunRecently := p.lastRun != nil && now.Sub(p.lastRun.began) < peerSearchTime
		if hasRunRecently && p.lastRun.isFailing(peer.Service().Observe.Patience, now) {
			return nil
		}
		proven = append(proven, p)
	}
	return proven
}
