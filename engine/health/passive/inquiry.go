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
