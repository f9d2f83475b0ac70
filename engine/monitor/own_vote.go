package monitor

import (
	"cmp"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/share"
)

// plainPass is the vote of a check that passes without advice. Most monitors share this one immutable value.
var plainPass = new(share.Vote)

// vote updates what this director reports to its cluster, after a result has been counted. Outside a cluster it does
// nothing.
func (m *Monitor) vote(result checks.Result) {
	v := m.voting
	if v == nil {
		return
	}
	isDown := m.health.State == health.StateDown
	isFailure := result.Outcome == checks.Fail

	isStillRecovering := v.isSilent && isDown && !isFailure
	v.isSilent = evidenceOf(result) == noReply || isStillRecovering

	// A result that contradicts the health, but has not changed it yet, leaves the vote as it is.
	mustAbstain := result.Outcome == checks.Unknown || m.resultIgnored || m.health.State == health.StateUnknown
	supportsHealth := isDown == isFailure
	switch {
	case mustAbstain:
		v.ownVote = nil
	case supportsHealth:
		v.ownVote = m.voteFor(result)
		if !v.isDecided {
			v.verdict = nil
		}
	}

	v.isOutvoted = v.isDecided && m.contradicts(v.verdict, result)
	m.updateInquiry(result)
	m.publishVote()
}

// voteFor returns the vote for a result. It returns the previous vote if only the reason differs, because each new vote
// costs a write to etcd.
func (m *Monitor) voteFor(result checks.Result) *share.Vote {
	previous := cmp.Or(m.voting.ownVote, plainPass)
	next := share.Vote{
		Down:     result.Outcome == checks.Fail,
		Degraded: result.Outcome == checks.Degraded,
		Standby:  result.Standby,
		Orphan:   result.Orphan,
		Cause:    result.Cause,
		Advice:   m.ownAdvice(),
		Reason:   previous.Reason,
	}
	if next == *previous {
		return previous
	}

	next.Reason = ""
	if result.Outcome != checks.Pass {
		next.Reason = m.last.Reason
	}
	return new(next)
}

// contradicts reports whether a result is an error, or confirms a health that differs from the cluster's verdict. It is
// false for a director that is merely a few runs behind the others, because its results agree with the verdict.
func (m *Monitor) contradicts(verdict *share.Vote, result checks.Result) bool {
	if result.Outcome == checks.Unknown {
		return true
	}
	isFailure := result.Outcome == checks.Fail
	return isFailure != verdict.Down && m.health.State != verdict.State()
}

// publishVote passes this director's vote to package share, together with the facts from which that package detects a
// director with a partial network failure or a different policy.
func (m *Monitor) publishVote() {
	v := m.voting
	v.target.Cast(v.ownVote, m.reach())
	v.target.SetStanding(v.standing())
}

// reach returns whether this director gets replies from a server that is up.
func (m *Monitor) reach() share.Reach {
	v := m.voting
	hasGivenUp := m.health.State == health.StateDown || m.resultIgnored
	switch {
	case m.State() != health.StateUp:
		return share.Untested
	case v.isResting:
		return share.Resting
	case !v.isSilent:
		return share.Replies
	case v.isDecided && hasGivenUp:
		return share.Lost
	}
	return share.Silent
}

// standing returns how the results of this director relate to the verdict.
func (v *voting) standing() share.Standing {
	switch {
	case v.isResting:
		return share.Unchecked
	case v.isOutvoted:
		return share.Outvoted
	}
	return share.Uncontested
}

// An inquiry is a request for a verdict that is based on new runs, for example after an operator has resumed a server.
// This director runs the check itself until the inquiry has ended.
type inquiry struct {
	since time.Time

	// dissents counts the results since then that did not pass although the verdict is up.
	dissents int
}

// voteLag is the time that is allowed for a command to reach the other directors, and for their votes to come back.
const voteLag = 5 * time.Second

// updateInquiry ends the inquiry if a result settles it.
//
// Votes carry no timestamp, so a verdict of up may predate the inquiry. If this director's results do not pass, the
// inquiry therefore stays open until the others have had enough runs and enough time to change their votes.
func (m *Monitor) updateInquiry(result checks.Result) {
	v := m.voting
	beganBeforeInquiry := m.rerunRequested
	if v.inquiry == nil || beganBeforeInquiry {
		return
	}

	if !isPassing(result.Outcome) && v.verdict.State() == health.StateUp {
		v.inquiry.dissents++
		hadEnoughRuns := v.inquiry.dissents > m.check.Limits.Fall
		hadEnoughTime := m.endedAt.Sub(v.inquiry.since) >= voteLag
		if !hadEnoughRuns || !hadEnoughTime {
			return
		}
	}
	needsMoreResults := m.isDeciding() && !m.resultIgnored
	if !needsMoreResults {
		v.inquiry = nil
	}
}
