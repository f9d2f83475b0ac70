package monitor

import (
	"cmp"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/schedule"
	"luavs/engine/share"
)

// voting is what a monitor has beside its own health while directors share their checks.
type voting struct {
	target *share.Target
	own    *share.Vote // nil: it has no result that supports its health

	// agreed takes the place of its health. When the votes stop deciding, it stays until the check itself has
	// come to a verdict.
	agreed  *share.Vote
	decided bool

	spared  bool // other directors run the check
	resting bool // so it is not due
	silent  bool // it got no reply, and has not recovered from that
	behind  bool // a verdict came before its servers were ready

	outvoted bool // a result has contradicted agreed, or was an error

	inquiry *inquiry // nil: nobody is waiting for a new verdict
}

// An inquiry is a request for a verdict by new runs. The check does not rest until it is answered.
type inquiry struct {
	since   time.Time
	dissent int // results since then that did not pass, although the votes say up
}

// voteLag is the time that a command is given to reach the other directors, and their votes to come back.
const voteLag = 5 * time.Second

// rest is when a resting monitor is due. It stays in the queue, because one that is not there is running.
const rest = 24 * time.Hour

// UseGroup shares the checks with other directors. Nil ends that, and the verdicts stay.
func (s *Set) UseGroup(g *share.Group) {
	s.voter = nil
	if g != nil {
		s.voter = g.NewVoter()
	}
	for _, m := range s.all {
		s.updateTarget(m, time.Now())
	}
}

// Voted returns a channel that receives when there are verdicts to collect.
func (s *Set) Voted() <-chan struct{} { return s.voter.Ready() }

// CollectVerdicts handles the verdicts of the directors.
func (s *Set) CollectVerdicts() {
	now := time.Now()
	for _, t := range s.voter.Changed() {
		if m := t.Owner.(*Monitor); m.sharedTarget() == t {
			s.followVerdict(m, now)
		}
	}
}

func (m *Monitor) sharedTarget() *share.Target {
	if m.voting == nil {
		return nil
	}
	return m.voting.target
}

func (m *Monitor) agreed() *share.Vote {
	if m.voting == nil {
		return nil
	}
	return m.voting.agreed
}

// updateTarget gives a monitor the target that it has by its declaration, or none.
func (s *Set) updateTarget(m *Monitor, now time.Time) {
	id, wanted := uint64(0), s.voter != nil && !m.stopped && !m.check.Private && !m.staysOnDirector()
	if wanted {
		id = m.targetID()
	}
	if old := m.sharedTarget(); old != nil && (old.ID() != id || old.Fingerprint() != m.check.Fingerprint) {
		old.Remove()
		s.goOnFrom(m, m.agreed(), now)
		m.voting = nil
	}
	if wanted && m.voting == nil {
		m.voting = &voting{target: s.voter.AddWithFingerprint(id, m.check.Fingerprint, m.targetAddr(), m)}
	}
}

// goOnFrom has a monitor run soon, and start from a verdict if there is one.
func (s *Set) goOnFrom(m *Monitor, agreed *share.Vote, now time.Time) {
	if agreed != nil && agreed.State() != m.health.State {
		s.adopt(m, agreed)
	}
	s.wake(m, now)
}

func (s *Set) followVerdict(m *Monitor, now time.Time) {
	v, next := m.voting, m.voting.target.Verdict()
	v.behind = !m.ready()
	if v.behind {
		return
	}
	if v.resting && !next.Spared || v.decided && next.Vote == nil || next.Observer && v.own == nil {
		s.wake(m, now)
	}
	v.decided, v.spared = next.Vote != nil, next.Spared
	if v.outvoted && next.Vote.State() != v.agreed.State() {
		v.outvoted = false
		m.cast()
	}
	if !v.decided || v.agreed != nil && *v.agreed == *next.Vote {
		return
	}
	first := !m.answered
	v.agreed, m.answered = next.Vote, true
	if first || v.resting {
		s.adopt(m, v.agreed)
		m.at, m.took = now, 0
	}
	m.cast()
	for _, srv := range m.servers {
		s.owner.Checked(Checked{Server: srv, At: now, First: first, Counted: true})
	}
}

// adopt makes a verdict the monitor's own health.
func (s *Set) adopt(m *Monitor, agreed *share.Vote) {
	m.health, m.last = health.Health{State: agreed.State()}, s.results.intern(resultOf(agreed))
	m.outage, m.resultIgnored = nil, false
	m.setAdvice(agreed.Advice)
}

func (s *Set) wake(m *Monitor, now time.Time) {
	if m.voting != nil {
		m.voting.resting = false
	}
	if m.due.Taken() {
		s.Queue.Schedule(m, schedule.Earliest(s.Queue.When(m), m.schedule().First(now)))
	}
}

// rests reports whether a run that is due is left to other directors. An isolated director runs all checks:
// its share may just be the servers that are gone.
func (s *Set) rests(m *Monitor, now time.Time) bool {
	v := m.voting
	if v.behind {
		s.followVerdict(m, now)
	}
	v.resting = v.spared && v.inquiry == nil && s.isolation.since.IsZero()
	if v.resting {
		s.adopt(m, v.agreed)
		v.own, v.silent, v.outvoted, m.scheduledAt = nil, false, false, time.Time{}
		m.cast()
		s.Queue.Schedule(m, now.Add(rest))
	}
	return v.resting
}

// vote updates the vote of a monitor after a result was counted.
func (m *Monitor) vote(r checks.Result) {
	v, down := m.voting, m.health.State == health.StateDown
	v.silent = evidenceOf(r) == noReply || v.silent && down && r.Outcome != checks.Fail
	switch {
	case r.Outcome == checks.Unknown || m.resultIgnored || m.health.State == health.StateUnknown:
		v.own = nil
	case down == (r.Outcome == checks.Fail):
		v.own = m.nextVote(r)
		if !v.decided {
			v.agreed = nil
		}
	}
	v.outvoted = v.decided && m.contradicts(v.agreed, r)
	m.updateInquiry(r)
	m.cast()
}

// updateInquiry ends the inquiry if a result answers it. Votes do not say how old they are. So those for up count
// against this director's own results only when the others have had the runs and the time to change them.
func (m *Monitor) updateInquiry(r checks.Result) {
	v := m.voting
	if v.inquiry == nil || m.rerun { // that run began too early
		return
	}
	isOpen := m.isDeciding() && !m.resultIgnored
	if passed := r.Outcome == checks.Pass || r.Outcome == checks.Degraded; !passed && v.agreed.State() == health.StateUp {
		v.inquiry.dissent++
		isOpen = isOpen || v.inquiry.dissent <= m.check.Limits.Fall || m.at.Sub(v.inquiry.since) < voteLag
	}
	if !isOpen {
		v.inquiry = nil
	}
}

// contradicts reports whether a result is an error, or confirms a health that differs from the verdict. A
// director that merely follows the others a moment later has no such result.
func (m *Monitor) contradicts(agreed *share.Vote, r checks.Result) bool {
	fails := r.Outcome == checks.Fail
	return r.Outcome == checks.Unknown || fails != agreed.Down && m.health.State != agreed.State()
}

var plainPass = new(share.Vote)

// nextVote returns the vote for a result. Another reason alone is not worth a write.
func (m *Monitor) nextVote(r checks.Result) *share.Vote {
	next := share.Vote{
		Down: r.Outcome == checks.Fail, Degraded: r.Outcome == checks.Degraded, Standby: r.Standby, Orphan: r.Orphan,
		Cause: r.Cause, Advice: m.ownAdvice(),
	}
	last := cmp.Or(m.voting.own, plainPass)
	next.Reason = last.Reason
	if next == *last {
		return last
	}
	next.Reason = ""
	if r.Outcome != checks.Pass {
		next.Reason = m.last.Reason
	}
	return new(next)
}

func (m *Monitor) cast() {
	v, reach := m.voting, share.Untested
	switch {
	case m.State() != health.StateUp:
	case v.resting:
		reach = share.Resting
	case !v.silent:
		reach = share.Replies
	case v.decided && (m.health.State == health.StateDown || m.resultIgnored):
		reach = share.Lost
	default:
		reach = share.Silent
	}
	v.target.Cast(v.own, reach)
	v.target.SetStanding(v.standing())
}

func (v *voting) standing() share.Standing {
	switch {
	case v.resting:
		return share.Unchecked
	case v.outvoted:
		return share.Outvoted
	}
	return share.Uncontested
}

func resultOf(v *share.Vote) checks.Result {
	r := checks.Result{Outcome: checks.Pass, Standby: v.Standby, Orphan: v.Orphan, Cause: v.Cause, Advice: v.Advice, Reason: cmp.Or(v.Reason, "by the votes of other directors")}
	if v.Down {
		r.Outcome = checks.Fail
	} else if v.Degraded {
		r.Outcome = checks.Degraded
	}
	return r
}
