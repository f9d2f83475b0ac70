package monitor

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/ha/cluster"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/secret"
)

// In a cluster, a few directors run each check and vote on its state. Package share counts the votes, and the outcome
// is called the verdict. This file applies verdicts to monitors, and own_vote.go casts the votes of this director.

// voting is the additional state of a monitor in a cluster.
//
// A monitor either runs its check and votes, or rests. Package share sets isSpared when enough other directors run the
// check. The monitor starts to rest when its next run is due, and then only copies the verdict until [Set.wake] ends
// the rest. The fields isSilent and isOutvoted describe its own results, and are false while it rests.
type voting struct {
	// target represents the check in package cluster.
	target *cluster.Target

	// ownVote is the vote of this director. It is nil while no result supports the monitor's health.
	ownVote *cluster.Vote

	// verdict overrides the monitor's health unless it is nil. If the cluster no longer has a verdict, the last one
	// stays until a result of this director can replace it.
	verdict *cluster.Vote

	// votedDownAt is when the verdict last changed from up to down although the last result here was a pass.
	votedDownAt time.Time

	// clusterHasVerdict is true while the cluster has a verdict.
	clusterHasVerdict bool

	// isSpared is true if enough other directors run the check, so that this one need not.
	isSpared bool

	// isResting is true once this director has stopped running the check because it is spared.
	isResting bool

	// restsAfterPass is true if the last run before the rest has passed, and no new verdict has arrived since.
	restsAfterPass bool

	// isSilent is true if a run got no reply and the check has not recovered since.
	isSilent bool

	// hasPendingVerdict is true if a verdict arrived before any of the monitor's servers was ready for it.
	hasPendingVerdict bool

	// isOutvoted is true if the last result contradicted the verdict or was an error.
	isOutvoted bool

	// verdictRequest is nil unless a caller of [Monitor.RunNow] is waiting for a fresh verdict.
	verdictRequest *verdictRequest
}

// restInterval is how far ahead a resting monitor is scheduled. It cannot leave the queue, because a monitor that is
// not in the queue is taken to be running.
const restInterval = 24 * time.Hour

// UseGroup shares the checks with the other directors of a group. A nil group ends the sharing, and each monitor then
// continues from its last verdict.
func (s *Set) UseGroup(group *cluster.Group) {
	s.useVoter(nil)
	if group != nil {
		s.useVoter(group.NewVoter())
	}
}

// useVoter makes all monitors join their votes, or with nil leave them. It moves none from one voter to another.
func (s *Set) useVoter(voter *cluster.Voter) {
	s.voter = voter
	for _, m := range s.all {
		s.updateVoting(m, time.Now())
	}
}

// Voted returns a channel that receives a value when [Set.CollectVerdicts] has verdicts to apply.
func (s *Set) Voted() <-chan struct{} { return s.voter.Ready() }

// CollectVerdicts applies the verdicts that have changed.
func (s *Set) CollectVerdicts() {
	now := time.Now()
	for _, target := range s.voter.Changed() {
		// A reload may have given the monitor another target since the verdict changed.
		m := target.Owner.(*Monitor)
		if m.votingTarget() == target {
			s.applyVerdict(m, now)
		}
	}
}

// votingTarget returns nil if no cluster votes on the check.
func (m *Monitor) votingTarget() *cluster.Target {
	if m.voting == nil {
		return nil
	}
	return m.voting.target
}

// votes returns nil if the directors do not vote on the check.
func (m *Monitor) votes() model.Votes {
	if m.voting == nil {
		return nil
	}
	return m.voting.target
}

// isResting reports whether this director currently leaves the check to the others.
func (m *Monitor) isResting() bool { return m.voting != nil && m.voting.isResting }

// updateVoting makes a monitor join, leave or change its vote, according to the current declaration of its check.
func (s *Set) updateVoting(m *Monitor, now time.Time) {
	shouldVote := s.voter != nil && !m.stopped && !m.check.Private && !m.isLocalByKind()
	var id uint64
	if shouldVote {
		id = m.targetID()
	}

	if old := m.votingTarget(); old != nil {
		isUnchanged := old.ID() == id && old.Fingerprint() == m.check.Fingerprint
		if isUnchanged {
			return
		}
		old.Remove()
		s.resumeFromVerdict(m, m.verdict(), now)
		m.voting = nil
	}
	if shouldVote {
		target := s.voter.AddWithFingerprint(id, m.check.Fingerprint, m.targetAddr(), m)
		m.voting = &voting{target: target}
	}
}

// resumeFromVerdict makes a monitor that has left a vote run soon. Until then it has the state of the last verdict,
// which may be nil.
func (s *Set) resumeFromVerdict(m *Monitor, verdict *cluster.Vote, now time.Time) {
	if verdict != nil && verdict.State() != m.health.State {
		s.adoptVerdict(m, verdict)
	}
	s.wake(m, now)
}

// applyVerdict brings a monitor up to date with the cluster, and notifies the owner of a new verdict.
func (s *Set) applyVerdict(m *Monitor, now time.Time) {
	v := m.voting
	latest := v.target.Verdict()
	v.hasPendingVerdict = !m.hasReadyServer()
	if v.hasPendingVerdict {
		return
	}

	if v.needsRun(latest) {
		s.wake(m, now)
	}
	v.clusterHasVerdict = latest.Vote != nil
	v.isSpared = latest.Spared

	// The director was outvoted by the previous verdict, which says nothing about a different one.
	if v.isOutvoted && latest.Vote.State() != v.verdict.State() {
		v.isOutvoted = false
		m.publishVote()
	}
	if !v.clusterHasVerdict {
		return
	}
	if v.verdict != nil && *v.verdict == *latest.Vote {
		return
	}

	isFirst := !m.hasResult
	m.hasResult = true
	hasFallen := v.verdict.State() == model.StateUp && latest.Vote.Down
	if hasFallen && !v.isResting && evidence.IsPassing(m.ownResult().Outcome) {
		v.votedDownAt = now
	}
	if hasFallen && v.isResting {
		// Votes carry no times, so the last pass of the other directors follows from their schedule.
		m.ensureFailures().lastWell = now.Add(-m.TimeToFall())
	}
	v.verdict = latest.Vote
	v.restsAfterPass = false

	// Without a run ID, a late verdict could hide a failure that this director has seen since.
	replacesResult := isFirst || v.isResting
	if replacesResult || v.verdict.RunID != check.NoRunID {
		m.trackStandbyRun(resultOf(v.verdict))
	}
	if replacesResult {
		// The monitor has no current result of its own, so the verdict takes the place of one.
		s.adoptVerdict(m, v.verdict)
		m.lastRun = runTimes{endedAt: now}
	}
	m.publishVote()
	s.notifyOwner(m, Checked{At: now, First: isFirst, Counted: true})
}

// needsRun reports whether a change in the cluster calls for a result from this director soon.
func (v *voting) needsRun(latest cluster.Verdict) bool {
	isNoLongerSpared := v.isResting && !latest.Spared
	hasLostVerdict := v.clusterHasVerdict && latest.Vote == nil
	owesVote := latest.Observer && v.ownVote == nil
	return isNoLongerSpared || hasLostVerdict || owesVote
}

// adoptVerdict makes a verdict the monitor's own health, result and advice. Votes carry no memory, so that stays.
func (s *Set) adoptVerdict(m *Monitor, verdict *cluster.Vote) {
	m.health = model.Health{State: verdict.State()}
	result := resultOf(verdict)
	result.Memory = m.ownResult().Memory
	m.last = s.results.intern(result)
	m.outage = nil
	m.resultIgnored = false
	m.setAdvice(verdict.Advice)
}

// wake makes a monitor run soon, unless it is running already. The runs of many monitors are spread as at startup.
func (s *Set) wake(m *Monitor, now time.Time) {
	if m.voting != nil {
		m.voting.isResting = false
	}
	if m.isQueued() {
		soon := m.schedule().First(now)
		s.Queue.Schedule(m, schedule.Earliest(s.Queue.When(m), soon))
	}
}

// leaveToOtherDirectors skips a run that the cluster does not need, and reports whether it did. An isolated director
// skips none, because any reply would end its isolation.
func (s *Set) leaveToOtherDirectors(m *Monitor, now time.Time) bool {
	v := m.voting
	if v == nil {
		return false
	}
	if v.hasPendingVerdict {
		s.applyVerdict(m, now)
	}

	// What an agent has said stays valid while it is unreachable, so each director must have heard it.
	_, asksAgent := m.check.Probe.(checks.Agent)
	isNeeded := asksAgent || v.verdictRequest != nil || s.isolation.isHolding()
	v.isResting = v.isSpared && !isNeeded
	if !v.isResting {
		return false
	}

	// A resting monitor takes over the verdict and withdraws its own vote, which no further run would keep current.
	v.restsAfterPass = evidence.IsPassing(m.ownResult().Outcome)
	s.adoptVerdict(m, v.verdict)
	v.ownVote = nil
	v.isSilent = false
	v.isOutvoted = false
	m.publishVote()

	m.scheduledAt = time.Time{}
	s.Queue.Schedule(m, now.Add(restInterval))
	return true
}

// resultOf returns the check result that a verdict stands for.
func resultOf(verdict *cluster.Vote) check.Result {
	outcome := check.Pass
	switch {
	case verdict.Down:
		outcome = check.Fail
	case verdict.Degraded:
		outcome = check.Degraded
	}
	return check.Result{
		Outcome: outcome,
		Standby: verdict.Standby,
		Orphan:  verdict.Orphan,
		Busy:    verdict.Busy,
		Contact: verdict.Contact,
		RunID:   verdict.RunID,
		Cause:   verdict.Cause,
		Advice:  verdict.Advice,
		Reason:  cmp.Or(verdict.Reason, "by the votes of other directors"),

		ServerError:      verdict.ServerError,
		Broken:           verdict.Broken,
		WithdrawnContact: verdict.WithdrawnContact,
	}
}

// targetID returns the number under which the directors of a cluster vote on this check. The text that is hashed must
// stay the same across releases, or directors with different versions would no longer vote together.
//
// The text contains neither secrets nor code, which the check's Fingerprint covers. A check that has secrets, or that
// depends on more than an address, is identified by its position in its virtual server instead.
func (m *Monitor) targetID() uint64 {
	check := m.check
	publicID := secret.WithoutMarks(check.ID)
	interval, _ := check.Schedule.(schedule.Every)
	// Every default timeout counts as the short one, so that directors vote together whichever default their release has.
	timeout := check.Impatient().Timeout
	identity := fmt.Sprintf("%v %s %d %d %d %d %v %v", check.Target(m.addr()), publicID, interval, timeout,
		check.Limits.Rise, check.Limits.Fall, check.Limits.Causes, check.Degraded)

	hasSecrets := publicID != check.ID
	if hasSecrets || !check.Shared {
		identity += m.declaredPosition()
	}
	if window := check.Gate.During; window != nil {
		identity += " during " + window.Name
	}
	if window := check.Gate.Except; window != nil {
		identity += " except " + window.Name
	}

	// A loopback address is a different server on each director. The director's other addresses are left out, because
	// they mean the same server to all directors.
	var noLocalAddrs map[netip.Addr]bool
	if m.isLocal(noLocalAddrs) {
		identity += networkNamespaceID()
	}
	return cluster.Hash(identity)
}

// declaredPosition returns the part of an identity that names the virtual server, the real server and the index among
// that server's checks. It returns "" if the check was declared by a server that has since been removed.
func (m *Monitor) declaredPosition() string {
	server := m.servers[0]
	declared := server.Declared().Checks
	for i := range declared {
		if &declared[i] == m.check {
			return fmt.Sprintf(" %v %v %d", server.Service().Spec.ServiceKey, m.addr(), i)
		}
	}
	return ""
}

// networkNamespaceID returns a string that is equal only for daemons that share a loopback interface. If /proc cannot
// be read, the string is random, so that the daemon shares its local checks with nobody.
var networkNamespaceID = sync.OnceValue(func() string {
	boot := BootID()
	namespace, _ := os.Readlink("/proc/self/ns/net")
	if boot == "" || namespace == "" {
		return rand.Text()
	}
	return boot + "\n" + namespace
})

// BootID returns a string that changes when the machine reboots. It is empty if /proc cannot be read.
func BootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}
