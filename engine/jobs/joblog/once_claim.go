package joblog

import (
	"context"
	"slices"
	"sync"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// This file decides which director begins a run of a job with once = true.
//
// Every director keeps the job's schedule. The one in charge claims a run in the shared records before it begins, and
// the others keep that run due until they see the claim. Whoever takes over can therefore make it up. A director that
// may have missed a claim never does so, because a reported loss does less harm than a second run.
//
// Each director also says what it does with the job, in a record of its own. That keeps runs on different directors
// from overlapping, and brings their results to the others.

const (
	// TurnPoll is how often to call [JobClaim.Decide] for a run that has to wait.
	TurnPoll = time.Second

	// failoverTime covers a takeover from a dead master, and the first contact after a director's return.
	failoverTime = 15 * time.Second

	// maxSilence is how long before a takeover a dead master was last heard. Quiet peers speak every ten seconds.
	maxSilence = failoverTime + 10*time.Second
)

// A JobClaim is one director's view of one job. It belongs to the loop of the job's policy.
type JobClaim struct {
	*model.JobOnce
	schedule schedule.Schedule

	// group may be nil.
	group *cluster.Group

	// offlineAt is when this director last could not hear the others.
	offlineAt time.Time

	// announcing serialises the changes of this director's activity.
	announcing sync.Mutex
}

// NewJobClaim returns nil unless a job has the option.
func NewJobClaim(job model.Job, group *cluster.Group) *JobClaim {
	if job.Tracking.Once == nil {
		return nil
	}
	d := &JobClaim{JobOnce: job.Tracking.Once, schedule: job.Schedule, group: group}
	// A cluster then has a leader by the time that a run is due or requested.
	d.Leadership()
	return d
}

// A DueRun is the first scheduled run that is not accounted for. Later ones may be due too.
type DueRun struct {
	// Start is Due with this director's jitter.
	Due, Start time.Time

	// Cutoff is the time before which runs are too old to be made up. IsTooLate is true if all due runs are.
	Cutoff    time.Time
	IsTooLate bool

	// AbsentUntil is zero unless this director did not have the job when the run was due, as during a restart.
	AbsentUntil time.Time
}

// An TurnAction says what to do with a [DueRun].
type TurnAction uint8

// The actions.
const (
	TurnWait  TurnAction = iota
	TurnBegin            // this director claims and runs it
	TurnAlone            // there is no election, so the option has no effect
	TurnLeave            // another director has dealt with it
	TurnMiss             // nobody is known to have begun it, and nobody will
)

// A Turn is the result of [JobClaim.Decide].
type Turn struct {
	Action TurnAction

	// Until is the time up to which runs are left or missed.
	Until time.Time

	// Begun is when another director last began a run, for Leave. Reason is for Miss.
	Begun  time.Time
	Reason string

	// AwaitsResult is true for Leave if a success of that run will show in [JobClaim.LastSuccessElsewhere].
	AwaitsResult bool
}

// Standby says why this director is not in charge of the job. It is empty if it is.
func (d *JobClaim) Standby() string {
	lead := d.Leadership()
	switch {
	case lead.IsHere:
		return ""
	case lead.Other != "":
		return lead.Other + " is in charge"
	}
	return "no director is known to be in charge"
}

// Decide says what becomes of a run that is due.
func (d *JobClaim) Decide(run DueRun, now time.Time) Turn {
	lead := d.Leadership()
	if lead.IsAlone {
		return Turn{Action: TurnAlone}
	}
	if lead.Since.After(now) {
		lead.Since = time.Time{} // the clock was set back
	}
	d.offlineAt = schedule.Latest(d.offlineAt, run.AbsentUntil)
	if lead.IsOffline {
		d.offlineAt = now
	}

	var group *cluster.Status
	if d.group != nil {
		group = d.group.Status()
	}
	if group == nil {
		return d.decideWithoutClaims(run, lead, now)
	}
	return d.decideByClaims(run, lead, group.Peers, now)
}

// decideByClaims gives a run to the director in charge, if that can be sure that no other has begun it.
func (d *JobClaim) decideByClaims(run DueRun, lead model.Leadership, peers []cluster.Peer, now time.Time) Turn {
	if last, isTaken := d.claimOfOther(run.Due); isTaken {
		return Turn{Action: TurnLeave, Until: last.Until, Begun: last.Begun, AwaitsResult: true}
	}
	if d.BusyDirector() != "" {
		return Turn{Action: TurnWait} // that director is about to claim the run as skipped
	}

	hasAllClaims := d.hasAllClaims(run, lead, peers, now)
	isKnownToBeOpen := hasAllClaims || d.wasInChargeWhenDue(run, lead, now)
	mayHearOfClaim := lead.Other != "" && !hasAllClaims
	switch {
	case lead.IsHere && isKnownToBeOpen && !run.IsTooLate:
		return Turn{Action: TurnBegin}
	case !run.Start.Before(run.Cutoff), mayHearOfClaim, d.isSettling(lead, now):
		return Turn{Action: TurnWait}
	case hasAllClaims:
		return Turn{Action: TurnMiss, Until: run.Cutoff, Reason: "no director began it in time"}
	}
	return Turn{Action: TurnMiss, Until: run.Cutoff, Reason: "the other director cannot be asked whether it began it"}
}

// hasAllClaims reports whether this director has heard each peer for as long as that could begin the run. A master that
// has died just before the run could claim nothing, whereas one that fell silent long ago may have kept running the job.
func (d *JobClaim) hasAllClaims(run DueRun, lead model.Leadership, peers []cluster.Peer, now time.Time) bool {
	lastChance := now
	if lead.IsHere {
		lastChance = lead.Since
	}
	mayHaveClaimed := func(p cluster.Peer) bool {
		wasSilentForLong := lastChance.Sub(p.Heard) > maxSilence
		hadTimeUnheard := lastChance.Sub(schedule.Latest(run.Start, p.Heard)) > failoverTime
		// After a short loss of the link, a peer still seems to agree, although it may have taken over meanwhile.
		isUnheardSinceReturn := p.Heard.Before(d.offlineAt)
		return wasSilentForLong || hadTimeUnheard || isUnheardSinceReturn
	}
	return !lead.IsOffline && !slices.ContainsFunc(peers, mayHaveClaimed)
}

// decideWithoutClaims is for a director without share. It gives a run to the one that was in charge when it was due.
func (d *JobClaim) decideWithoutClaims(run DueRun, lead model.Leadership, now time.Time) Turn {
	switch {
	case lead.Other != "":
		return Turn{Action: TurnLeave, Until: schedule.Latest(run.Due, now), Begun: run.Due}
	case d.wasInChargeWhenDue(run, lead, now) && !run.IsTooLate:
		return Turn{Action: TurnBegin}
	case d.isSettling(lead, now), !lead.IsHere && !run.Start.Before(run.Cutoff):
		return Turn{Action: TurnWait}
	}
	return Turn{Action: TurnMiss, Until: schedule.Latest(run.Due, now), Reason: "this director did not begin it, and cannot tell whether another did"}
}

// wasInChargeWhenDue reports whether the latest due run can only have been this director's.
func (d *JobClaim) wasInChargeWhenDue(run DueRun, lead model.Leadership, now time.Time) bool {
	if !lead.IsHere {
		return false
	}
	return lead.Since.Before(run.Due) || !d.schedule.Next(lead.Since.Local()).After(now)
}

// isSettling reports whether this director has only just returned or changed its role. It may then still learn that
// another has begun the run.
func (d *JobClaim) isSettling(lead model.Leadership, now time.Time) bool {
	return now.Sub(schedule.Latest(d.offlineAt, lead.Since)) < failoverTime
}

const (
	// maxSkew is how far a claim may lie in the future. A later one was made with a wrong clock, and is ignored.
	maxSkew = 10 * time.Minute

	// peerTimeout covers both messages of a claim, so that a silent peer does not hold up the second one too.
	peerTimeout = 2 * time.Second

	// claimTTL removes the claims of deleted jobs. It is longer than the interval of a yearly job.
	claimTTL = 400 * 24 * time.Hour
)

// A claim tells the other directors which runs they must leave alone. It is replicated, so fields are never renamed.
type claim struct {
	// Until is the time up to which all runs were begun, or skipped on purpose.
	Until time.Time `json:"until"`

	// Begun is when the last run began.
	Begun time.Time `json:"begun,omitzero"`
}

// lastClaim returns the zero claim if there is none, or if it cannot be read.
func (d *JobClaim) lastClaim() (last claim, isOwn bool) {
	board, name := d.claims()
	entry, _ := board.Get(name)
	if time.Until(entry.Value.Until) > maxSkew {
		return claim{}, false
	}
	return entry.Value, entry.By == d.group.Name
}

func (d *JobClaim) publish(c claim) {
	board, name := d.claims()
	board.Put(name, c)
}

// ClaimRun tells the other directors that this one begins the run that is due, and reports whether it may. It waits
// until they have the claim, so that a crash during the run cannot make them repeat it. A master gives up on a peer after
// two seconds, because that may be dead, but a leader needs etcd. Any goroutine may call it.
func (d *JobClaim) ClaimRun(ctx context.Context, due time.Time) (mayBegin bool) {
	if !d.group.IsDeclared() {
		return true
	}
	needsAnswers := d.group.Elects()
	if !needsAnswers {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, peerTimeout)
		defer cancel()
	}

	// A claim cannot be taken back, and replaces that of another director. The answer to the unchanged activity brings
	// any such claim, and leaves time to notice a failover, as after a stall or a flap of the link.
	lead := d.Leadership()
	now := time.Now()
	d.announce(func(*activity) {})
	isAnswered := d.group.Values.Sync(ctx)
	if needsAnswers && !isAnswered {
		return false
	}
	if _, isTaken := d.claimOfOther(due); isTaken || !d.hasKept(lead) {
		return false
	}

	d.publish(claim{Until: schedule.Latest(due, now), Begun: now})
	isAnswered = d.group.Values.Sync(ctx)
	return isAnswered || !needsAnswers
}

// claimOfOther returns the last claim, and whether another director has dealt with a run by it. If this director has
// claimed a run that is still due, a reload or a crash has come before its start.
func (d *JobClaim) claimOfOther(due time.Time) (last claim, isTaken bool) {
	last, isOwn := d.lastClaim()
	return last, !isOwn && !last.Until.Before(due)
}

// hasKept reports whether this director was in charge at an earlier moment, and has been ever since.
func (d *JobClaim) hasKept(earlier model.Leadership) bool {
	lead := d.Leadership()
	return earlier.IsHere && lead.IsHere && lead.Since.Equal(earlier.Since) && lead.IsOffline == earlier.IsOffline
}

// ClaimSkipped keeps the other directors from making up the runs that this one skips, for a pause or a run in progress.
func (d *JobClaim) ClaimSkipped(due, now time.Time) {
	if d.IsShared() {
		last, _ := d.lastClaim()
		d.publish(claim{Until: schedule.Latest(due, now), Begun: last.Begun})
	}
}

// claims returns where the job's last claimed run is. Every director writes the same entry.
func (d *JobClaim) claims() (board cluster.Board[claim], name string) {
	topic, name := d.Key()
	return cluster.Board[claim]{Group: d.group, Topic: topic, TTL: claimTTL}, name
}
