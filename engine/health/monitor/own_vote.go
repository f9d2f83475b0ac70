package monitor

import (
	"cmp"
	"time"

	"luavs/checks/check"
	"luavs/engine/ha/cluster"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
)

// In a cluster, each director that runs a check casts a vote, up or down, and the outcome of those votes is the
// verdict. This file casts the votes of this director. The vote follows Monitor.health, which only this director's
// results determine, whereas [Monitor.State] gives priority to the verdict. The type voting describes the fields used
// here.

// plainPass is the vote of a check that passes without advice. Most monitors share this one immutable value.
var plainPass = new(cluster.Vote)

// vote updates what this director reports to its cluster, after a result has been counted. Outside a cluster it does
// nothing.
func (m *Monitor) vote(result check.Result) {
	v := m.voting
	if v == nil {
		return
	}
	isDown := m.health.State == model.StateDown
	isFailure := result.Outcome == check.Fail

	// A check that went down for lack of replies counts as silent until it is up again, or fails with a reply.
	isStillRecovering := v.isSilent && isDown && !isFailure
	v.isSilent = m.replyOf(result) == evidence.NoReply || isStillRecovering

	// The director abstains if it knows nothing about the server: the check could not run, the failure is blamed on the
	// director's own network, or the check has no state yet.
	mustAbstain := result.Outcome == check.Unknown || m.resultIgnored || m.health.State == model.StateUnknown
	supportsHealth := isDown == isFailure
	switch {
	case mustAbstain:
		v.ownVote = nil
	case supportsHealth:
		v.ownVote = m.voteFor(result)
		if !v.clusterHasVerdict {
			// The cluster has lost its verdict. The old one was kept only until this director had a result to go by.
			v.verdict = nil
		}
	default:
		// The result disagrees with the health, but rise or fall has not been reached, so the previous vote stands.
	}

	v.isOutvoted = v.clusterHasVerdict && m.contradicts(v.verdict, result)
	m.settleVerdictRequest(result)
	m.publishVote()
}

// voteFor returns the vote for a result. It returns the previous vote if only the reason differs, because each new vote
// costs a write to etcd.
func (m *Monitor) voteFor(result check.Result) *cluster.Vote {
	previous := cmp.Or(m.voting.ownVote, plainPass)
	next := cluster.Vote{
		Down:     result.Outcome == check.Fail,
		Degraded: result.Outcome == check.Degraded,
		Standby:  result.Standby,
		Orphan:   result.Orphan,
		Busy:     result.Busy,
		Contact:  result.Contact,
		RunID:    result.RunID,
		Cause:    result.Cause,
		Advice:   m.ownAdvice(),

		ServerError:      result.ServerError,
		Broken:           result.Broken,
		WithdrawnContact: result.WithdrawnContact,
	}
	if equalExceptReason(next, *previous) {
		return previous
	}

	if result.Outcome != check.Pass {
		next.Reason = m.last.Reason
	}
	return new(next)
}

func equalExceptReason(a, b cluster.Vote) bool {
	a.Reason = b.Reason
	return a == b
}

// contradicts reports whether a result is an error, or whether both the result and this director's health disagree with
// the cluster's verdict. Requiring both excludes a single stray result, and a director that is merely a few runs behind
// the others. An error counts because the others have reached a verdict, so the check can run on their machines.
func (m *Monitor) contradicts(verdict *cluster.Vote, result check.Result) bool {
	if result.Outcome == check.Unknown {
		return true
	}
	isFailure := result.Outcome == check.Fail
	return isFailure != verdict.Down && m.health.State != verdict.State()
}

// publishVote passes this director's vote to package cluster. It also passes on whether the server replies (the reach)
// and whether the vote agrees with the verdict (the standing). Summed over all checks, the reach shows if this director
// has lost part of its network, and the standing shows if its policy differs from that of the others.
func (m *Monitor) publishVote() {
	v := m.voting
	v.target.Cast(v.ownVote, m.reach())
	v.target.SetStanding(v.standing())
}

// reach classifies the network path from this director to the server.
func (m *Monitor) reach() cluster.Reach {
	v := m.voting

	// The results of this director alone have taken the check down, or are being ignored because of isolation.
	failsHere := m.health.State == model.StateDown || m.resultIgnored
	switch {
	case m.State() != model.StateUp:
		// Nobody expects replies from a server that the cluster does not consider up, so silence would prove nothing.
		return cluster.Untested
	case v.isResting:
		// Only other directors run the check.
		return cluster.Resting
	case !v.isSilent:
		return cluster.Replies
	case v.clusterHasVerdict && failsHere:
		// The other directors reach the server and this one persistently does not, which points to its own network.
		return cluster.Lost
	}

	// Replies are missing, but the server may be at fault.
	return cluster.Silent
}

// standing returns how the results of this director relate to the verdict.
func (v *voting) standing() cluster.Standing {
	switch {
	case v.isResting:
		return cluster.Unchecked
	case v.isOutvoted:
		return cluster.Outvoted
	}
	return cluster.Uncontested
}

// A verdictRequest asks for a verdict that is based on new runs, for example after an operator has resumed a server.
// This director runs the check itself until the request is settled.
type verdictRequest struct {
	since time.Time

	// failures counts this director's results since the request that did not pass although the verdict is up.
	failures int
}

// voteLag is the time that is allowed for a command to reach the other directors, and for their votes to come back.
const voteLag = 5 * time.Second

// settleVerdictRequest ends the pending request for a new verdict if a result settles it.
//
// Votes carry no timestamp, so a verdict of up may predate the request. If this director's results do not pass, the
// request therefore stays open until the others have had enough runs and enough time to change their votes.
func (m *Monitor) settleVerdictRequest(result check.Result) {
	v := m.voting

	// RunNow sets rerunRequested only if a run is in progress, so this result is from a run older than the request.
	predatesRequest := m.rerunRequested
	if v.verdictRequest == nil || predatesRequest {
		return
	}

	// The verdict may be nil, in which case its state is unknown.
	if !evidence.IsPassing(result.Outcome) && v.verdict.State() == model.StateUp {
		v.verdictRequest.failures++

		// The others need Fall runs to vote down, and run at other moments than this director, so one more is allowed.
		hadEnoughRuns := v.verdictRequest.failures > m.check.Limits.Fall
		hadEnoughTime := m.lastRun.endedAt.Sub(v.verdictRequest.since) >= voteLag
		if !hadEnoughRuns || !hadEnoughTime {
			return
		}
	}
	needsMoreResults := m.isContradicted() && !m.resultIgnored
	if !needsMoreResults {
		v.verdictRequest = nil
	}
}
