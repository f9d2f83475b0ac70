package observe

import (
	"slices"
	"time"

	"luavs/engine/feed"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
	"luavs/engine/schedule"
	"luavs/engine/server"
)

// maxPause is the longest time between two tests of a suspect. The first come sooner, since most false verdicts are
// one lost packet.
const maxPause = 2 * time.Second

// retests spaces out the tests of a suspect.
var retests = feed.Backoff{First: freshFor, Max: maxPause}

// peerSearch is how long a case looks for a peer that passes, and how long one that has failed is passed over. Since
// both are the same, no case tests a peer twice.
const peerSearch = 2 * maxPause

// An inquiry is the case against one server.
//
//	its runs ──one fails──▶ the runs of a peer ──all pass──▶ verdict ──its probes pass──▶ closed
//	    └──all pass──▶ closed       └──all peers fail, or one is as slow──▶ closed
type inquiry struct {
	server  *server.Server
	runs    []*run // after the verdict, those that led to it
	peer    *server.Server
	control []*run    // of the peer
	giveUp  time.Time // the end of the search for a peer; zero before it has begun
	grace   time.Time // the end of the last wait for its runs; zero before the peer has passed

	verdict model.Suspension
	tests   int // since the verdict, with the one that led to it
	retest  time.Time
	timer   schedule.Func
}

// Verdict returns why a server should have weight 0; the zero Suspension if it should not.
func (s *Set) Verdict(srv *server.Server) model.Suspension {
	if c := s.cases[srv]; c != nil {
		return c.verdict
	}
	return model.Suspension{}
}

// Dismiss closes the case of a server, if it has one.
func (s *Set) Dismiss(srv *server.Server) {
	if c := s.cases[srv]; c != nil {
		s.close(c)
	}
}

func (s *Set) open(srv *server.Server, runs []*run, now time.Time) {
	c := &inquiry{server: srv, runs: runs}
	c.timer.Run = func(now time.Time) { s.review(c, now) }
	s.cases[srv] = c
	s.review(c, now)
}

func (s *Set) close(c *inquiry) {
	s.Queue.Remove(&c.timer)
	delete(s.cases, c.server)
	if c.verdict.Reason != "" {
		s.Changed(c.server)
	}
}

func (s *Set) hasPeers(srv *server.Server) bool {
	rotation := s.Rotation(srv)
	return len(rotation) > 1 && slices.Contains(rotation, srv)
}

// reviewAll reviews the cases that wait for a probe.
func (s *Set) reviewAll(p *probe, now time.Time) {
	uses := func(r *run) bool { return r.probe == p }
	for _, c := range s.cases {
		if slices.ContainsFunc(c.runs, uses) || slices.ContainsFunc(c.control, uses) {
			s.review(c, now)
		}
	}
}

// review takes the next step of a case, and plans the one after it.
func (s *Set) review(c *inquiry, now time.Time) {
	evidence := c.sift()
	switch {
	case len(c.runs) == 0 || !s.hasPeers(c.server):
		s.close(c)
	case c.verdict.Reason != "":
		s.retest(c, now)
	default:
		s.weigh(c, evidence, now)
	}
}

// weigh compares a server with a peer. What both suffer is overload, or a fault of the director. If both are
// only late, it waits for the peer: on a busy director, all runs are late now and then.
func (s *Set) weigh(c *inquiry, evidence []*run, now time.Time) {
	var peerLimit time.Duration // beyond which the server is much slower than its peer
	for _, r := range c.control {
		if r.hasPassed() {
			peerLimit = max(peerLimit, slowFactor*r.result.Took)
		}
	}
	patience := max(c.server.Service().Observe.Patience, peerLimit)
	reason := firstFailure(evidence, patience, now)
	if reason == "" {
		s.wait(c, c.runs, patience, now)
		return
	}
	if c.peer == nil {
		s.askPeer(c, now)
	}
	isOpen := func(r *run) bool { return r.result == nil }
	endedBadly := func(r *run) bool { return !isOpen(r) && !r.hasPassed() }
	peerFailed := slices.ContainsFunc(c.control, func(r *run) bool { return r.hasFailed(patience, now) })
	onlySlow := !slices.ContainsFunc(c.runs, func(r *run) bool { return !r.wasTooSlow() })
	timedOutEarly := slices.ContainsFunc(c.runs, func(r *run) bool { return !isOpen(r) && r.result.Took < peerLimit })
	switch {
	case len(c.control) == 0:
		s.close(c)
	case onlySlow && (timedOutEarly || slices.ContainsFunc(c.control, endedBadly)):
		s.close(c)
		s.noteStrain(c.server, now)
	case peerFailed && !onlySlow:
		failed := c.peer
		c.peer, c.control = nil, nil
		s.Queue.Schedule(&c.timer, now) // to ask the next one
		s.Suspect(failed, Doubt, now)
	case slices.ContainsFunc(c.control, isOpen):
		s.wait(c, c.control, patience, now)
	case onlySlow && c.hasGrace(now):
		s.Queue.Schedule(&c.timer, c.grace)
	default:
		s.convict(c, reason, patience, now)
	}
}

// hasGrace reports whether a late run may still end, although the peer has passed. After a stall of the director, results
// come in any order. So it gets as long again as runs have lately taken, which is next to nothing on an idle director.
func (c *inquiry) hasGrace(now time.Time) bool {
	if c.grace.IsZero() {
		for _, r := range slices.Concat(c.runs, c.control) {
			c.grace = schedule.Latest(c.grace, now.Add(r.probe.took.longest()))
		}
	}
	return now.Before(c.grace)
}

// sift drops the runs that can no longer count against the server, and returns those that may count now. A server with
// sticky clients is excused for being slow, because to wait for it costs them less than to move. Its open runs stay,
// since they may still get a bad response.
func (c *inquiry) sift() (evidence []*run) {
	c.runs = slices.DeleteFunc(c.runs, (*run).isRefuted)
	if !hasStickyClients(c.server.Service().Spec) {
		return c.runs
	}
	c.runs = slices.DeleteFunc(c.runs, func(r *run) bool { return r.result != nil && r.wasTooSlow() })
	return slices.DeleteFunc(slices.Clone(c.runs), (*run).wasTooSlow)
}

func firstFailure(runs []*run, patience time.Duration, now time.Time) string {
	for _, r := range runs {
		if reason := r.failure(patience, now); reason != "" {
			return reason
		}
	}
	return ""
}

// wait plans a review for when the next of some runs is late. The end of each causes one too.
func (s *Set) wait(c *inquiry, runs []*run, patience time.Duration, now time.Time) {
	next := now.Add(maxPause)
	for _, r := range runs {
		if late := r.lateAt(patience); late.After(now) {
			next = schedule.Earliest(next, late)
		}
	}
	s.Queue.Schedule(&c.timer, next)
}

// askPeer runs the probes of a server that is not under suspicion itself, and has not just failed one.
func (s *Set) askPeer(c *inquiry, now time.Time) {
	if c.giveUp.IsZero() {
		c.giveUp = now.Add(peerSearch)
	}
	if !now.Before(c.giveUp) {
		return
	}
	hasJustFailed := func(p *probe) bool {
		return p.last != nil && now.Sub(p.last.began) < peerSearch && p.last.hasFailed(c.server.Service().Observe.Patience, now)
	}
	for _, peer := range s.Rotation(c.server) {
		if s.cases[peer] != nil || peer.State() != health.StateUp || slices.ContainsFunc(peer.Checks(), (*monitor.Monitor).IsFalling) {
			continue
		}
		probes := slices.DeleteFunc(s.probesOf(peer, now), func(p *probe) bool { return !p.proven })
		if len(probes) == 0 || slices.ContainsFunc(probes, hasJustFailed) {
			continue
		}
		c.peer = peer
		for _, p := range probes {
			if r := s.start(p, peer, now); r != nil {
				c.control = append(c.control, r)
			}
		}
		return
	}
}

func (s *Set) convict(c *inquiry, reason string, patience time.Duration, now time.Time) {
	c.runs = slices.DeleteFunc(c.runs, func(r *run) bool { return r.failure(patience, now) == "" })
	c.verdict, c.control = model.Suspension{Since: now, Reason: reason}, nil
	c.tests = 0
	s.planRetest(c, now)
	s.Changed(c.server)
	for _, r := range c.runs {
		if m := r.probe.monitor; m != nil {
			s.suspectSharers(m, now)
		}
	}
}

// suspectSharers spares the clients of a server's other services the same failures.
func (s *Set) suspectSharers(m *monitor.Monitor, now time.Time) {
	if s.spreading { // each of them would go through all others again
		return
	}
	s.spreading = true
	for _, other := range m.Servers() {
		s.Suspect(other.(*server.Server), Doubt, now)
	}
	s.spreading = false
}

// retest runs again what a suspect has failed. It does not wait for runs that hang.
func (s *Set) retest(c *inquiry, now time.Time) {
	if now.Before(c.retest) {
		return
	}
	probes := s.probesOf(c.server, now)
	c.runs = slices.DeleteFunc(c.runs, func(r *run) bool { return !slices.Contains(probes, r.probe) })
	if len(c.runs) == 0 { // the policy has other checks now
		s.close(c)
		return
	}
	for _, r := range c.runs {
		s.start(r.probe, c.server, now)
	}
	s.planRetest(c, now)
}

// planRetest counts a test of a suspect, and plans the next.
func (s *Set) planRetest(c *inquiry, now time.Time) {
	c.tests++
	c.retest = now.Add(retests.Delay(c.tests))
	s.Queue.Schedule(&c.timer, c.retest)
}
