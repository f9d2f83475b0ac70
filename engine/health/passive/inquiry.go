package passive

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/feed"
	"luavs/ipvs/hostcheck"
)

// A server becomes suspect only if it fails a probe while a peer passes. A retest that passes clears it.

// maxStepInterval is the longest time between two steps of an inquiry, such as two tests of a suspect.
const maxStepInterval = 2 * time.Second

// retestBackoff spaces out the tests of a suspect. The first ones come soon, because most false verdicts result from
// one lost packet.
var retestBackoff = feed.Backoff{First: reuseWindow, Max: maxStepInterval}

// An inquiry finds out whether a server whose traffic looks wrong has failed. It runs the server's probes, and compares
// a failure with a peer, which is another server of the same service. Its verdict makes the server suspect.
//
//	test the server ──a run fails──▶ test a peer ──all runs pass──▶ verdict ──a retest passes──▶ closed
//	    └──all runs pass──▶ closed       └──all peers fail, or one is as slow──▶ closed
type inquiry struct {
	server *server.Server
	timer  schedule.Func

	// runs test the server. After the verdict, only the runs that led to it remain.
	runs []*run

	// peer is nil until a run of the server shows a fault, and again when the peer has failed too.
	peer     *server.Server
	peerRuns []*run

	// searchDeadline is when the inquiry stops looking for a peer that passes. It is zero before the search begins.
	searchDeadline time.Time

	// graceDeadline is when the wait for late runs of the server ends. It is zero until the peer has passed.
	graceDeadline time.Time

	// verdict is zero until the server is suspect.
	verdict model.Suspension

	// failedTests counts the test that led to the verdict and the retests since then.
	failedTests int
	nextRetest  time.Time
}

func (q *inquiry) hasVerdict() bool { return q.verdict != model.Suspension{} }

func (q *inquiry) hasStickyClients() bool { return hostcheck.HasStickyClients(q.server.Service().Spec) }

// Verdict returns why a server should have weight 0, or the zero Suspension if it should keep its weight.
func (s *Set) Verdict(srv *server.Server) model.Suspension {
	if q := s.inquiries[srv]; q != nil {
		return q.verdict
	}
	return model.Suspension{}
}

// HasVerdict reports whether a server should have weight 0.
func (s *Set) HasVerdict(srv *server.Server) bool {
	q := s.inquiries[srv]
	return q != nil && q.hasVerdict()
}

// Dismiss closes the inquiry into a server, if there is one, and so ends its verdict.
func (s *Set) Dismiss(srv *server.Server) {
	if q := s.inquiries[srv]; q != nil {
		s.close(q)
	}
}

func (s *Set) open(srv *server.Server, runs []*run, now time.Time) {
	q := &inquiry{server: srv, runs: runs}
	q.timer.Run = func(now time.Time) { s.advance(q, now) }
	s.inquiries[srv] = q
	s.advance(q, now)
}

func (s *Set) close(q *inquiry) {
	s.Queue.Remove(&q.timer)
	delete(s.inquiries, q.server)
	if q.hasVerdict() {
		s.Changed(q.server)
	}
}

// advanceUsersOf advances the inquiries that have a run of a probe, after that probe has produced a result.
func (s *Set) advanceUsersOf(p *probe, now time.Time) {
	isOfProbe := func(r *run) bool { return r.probe == p }
	for _, q := range s.inquiries {
		if slices.ContainsFunc(q.runs, isOfProbe) || slices.ContainsFunc(q.peerRuns, isOfProbe) {
			s.advance(q, now)
		}
	}
}

// advance takes the next step of an inquiry. Afterwards, the inquiry is either closed or has its timer set.
func (s *Set) advance(q *inquiry, now time.Time) {
	q.dropHarmlessRuns()
	switch {
	case len(q.runs) == 0 || !s.HasPeers(q.server):
		s.close(q)
	case q.hasVerdict():
		s.retest(q, now)
	default:
		s.compareWithPeer(q, now)
	}
}

// dropHarmlessRuns drops the runs that can no longer count against the server. With sticky clients, that includes runs
// that have timed out, because waiting for a slow server costs such clients less than moving to another.
func (q *inquiry) dropHarmlessRuns() {
	q.runs = slices.DeleteFunc(q.runs, (*run).isRefuted)
	if q.hasStickyClients() {
		q.runs = slices.DeleteFunc(q.runs, (*run).hasTimedOut)
	}
	if !q.hasVerdict() {
		isInconclusive := func(r *run) bool { return !r.isPending() && isLeftToFall(q.server, *r.result) }
		q.runs = slices.DeleteFunc(q.runs, isInconclusive)
	}
}

// isLeftToFall reports whether only the scheduled checks may act on a result. Unless the policy has asked for passive
// health checks, that is any response of a server that may still be serving its clients, such as 503 or 429.
func isLeftToFall(srv *server.Server, r check.Result) bool {
	failsClients := r.Cause == check.Refused || server.ShowsNoService(r)
	return !failsClients && !srv.Service().Observe.IsRequested()
}

// declareSuspect makes the server suspect. The evidence is one of its runs that shows a fault.
func (s *Set) declareSuspect(q *inquiry, evidence *run, patience time.Duration, now time.Time) {
	q.verdict = model.Suspension{Since: now, Reason: evidence.describeFault(patience)}
	q.runs = slices.DeleteFunc(q.runs, func(r *run) bool { return !r.showsFault(patience, now) })
	q.peerRuns = nil
	s.scheduleRetest(q, now)
	s.Changed(q.server)

	for _, r := range q.runs {
		if !r.probe.isPortProbe() {
			s.suspectInOtherServices(r.probe.monitor, now)
		}
	}
}

// suspectInOtherServices casts suspicion on all servers that share a failed check. They are the same machine in other
// services, whose clients are thus spared the same failures.
func (s *Set) suspectInOtherServices(m *monitor.Monitor, now time.Time) {
	// Suspect can reach a verdict immediately by reusing the failed run, which calls this function again for the same
	// servers. The flag stops that recursion.
	if s.isSpreading {
		return
	}
	s.isSpreading = true
	for _, other := range m.Servers() {
		s.Suspect(other.(*server.Server), Doubt, now)
	}
	s.isSpreading = false
}

// retest repeats the probes that a suspect has failed, if that is due. It does not wait for earlier runs that hang.
func (s *Set) retest(q *inquiry, now time.Time) {
	if now.Before(q.nextRetest) {
		return
	}

	// A reload may have replaced the checks that led to the verdict.
	current := s.probesOf(q.server, now)
	q.runs = slices.DeleteFunc(q.runs, func(r *run) bool { return !slices.Contains(current, r.probe) })
	if len(q.runs) == 0 {
		s.close(q)
		return
	}

	for _, r := range q.runs {
		s.startRun(r.probe, q.server, now)
	}
	s.scheduleRetest(q, now)
}

func (s *Set) scheduleRetest(q *inquiry, now time.Time) {
	q.failedTests++
	q.nextRetest = now.Add(retestBackoff.Delay(q.failedTests))
	s.Queue.Schedule(&q.timer, q.nextRetest)
}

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
