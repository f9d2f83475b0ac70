// Package once decides which director begins a run of a job with once = true.
//
// Every director keeps the job's schedule. The one in charge claims a run in the shared records before it begins, and
// the others keep that run due until they see the claim. Whoever takes over can therefore make it up. A director that
// may have missed a claim never does so, because a reported loss does less harm than a second run.
package once

import (
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/schedule"
	"luavs/engine/share"
)

const (
	// Poll is how often to call [Duty.Decide] for a run that has to wait.
	Poll = time.Second

	// failoverTime covers a takeover from a dead master, and the first contact after a director's return.
	failoverTime = 15 * time.Second

	// maxSilence is how long before a takeover a dead master was last heard. Quiet peers speak every ten seconds.
	maxSilence = failoverTime + 10*time.Second
)

// firstWithClaims is the first release that claims runs.
var firstWithClaims = share.Release{Major: 0, Minor: 16}

// A Duty is one director's view of one job. It belongs to the loop of the job's policy.
type Duty struct {
	*model.JobOnce
	schedule model.Schedule

	// inTouchAt is when this director last had the claims of all others, and offlineAt when it last could not hear them.
	inTouchAt, offlineAt time.Time
}

// NewDuty returns nil unless a job has the option.
func NewDuty(job model.Job) *Duty {
	if job.Tracking.Once == nil {
		return nil
	}
	d := &Duty{JobOnce: job.Tracking.Once, schedule: job.Schedule}
	// A cluster then has a leader by the time that a run is due or requested.
	d.Charge()
	return d
}

// A Run is the first scheduled run that is not accounted for. Later ones may be due too.
type Run struct {
	// Start is Due with this director's jitter.
	Due, Start time.Time

	// Cutoff is the time before which runs are too old to be made up. IsTooLate is true if all due runs are.
	Cutoff    time.Time
	IsTooLate bool

	// AbsentUntil is zero unless this director did not have the job when the run was due, as during a restart.
	AbsentUntil time.Time
}

// An Action says what to do with a [Run].
type Action uint8

// The actions.
const (
	Wait  Action = iota
	Begin        // this director claims and runs it
	Alone        // there is no election, so the option has no effect
	Leave        // another director has dealt with it
	Miss         // nobody is known to have begun it, and nobody will
)

// A Turn is the result of [Duty.Decide].
type Turn struct {
	Action Action

	// Until is the time up to which runs are left or missed.
	Until time.Time

	// Begun is when another director last began a run, for Leave. Reason is for Miss.
	Begun  time.Time
	Reason string
}

// Standby says why this director does not run the job. It is empty if it does.
func (d *Duty) Standby() string {
	charge := d.Charge()
	switch {
	case charge.IsHere:
		return ""
	case charge.Other != "":
		return charge.Other + " is in charge"
	}
	return "no director is known to be in charge"
}

// Decide says what becomes of a run that is due.
func (d *Duty) Decide(run Run, now time.Time) Turn {
	charge := d.Charge()
	if charge.IsAlone {
		return Turn{Action: Alone}
	}
	if charge.Since.After(now) {
		charge.Since = time.Time{} // the clock was set back
	}
	d.offlineAt = schedule.Latest(d.offlineAt, run.AbsentUntil)
	if charge.IsOffline {
		d.offlineAt = now
	}

	var group *share.Status
	if d.Group != nil {
		group = d.Group.Status()
	}
	if group == nil || len(group.OlderThan(firstWithClaims)) > 0 {
		return d.decideWithoutClaims(run, charge, now)
	}
	isAway := func(p share.Peer) bool { return p.State != share.PeerAgrees && p.State != share.PeerBehind }
	// After a short loss of the link, a peer still seems to agree, although it may have taken over meanwhile.
	isUnheard := func(p share.Peer) bool { return isAway(p) || p.Heard.Before(d.offlineAt) }
	if !slices.ContainsFunc(group.Peers, isUnheard) && !charge.IsOffline {
		d.inTouchAt = now
	}
	// A master that has died just before the run could claim nothing, so the start counts as a contact. That does not hold
	// for a peer that fell silent long before the run or the takeover, because it may have kept running the job.
	mayHaveClaimed := func(p share.Peer) bool {
		return isAway(p) && schedule.Latest(run.Due, charge.Since).Sub(p.Heard) > maxSilence
	}
	contact := d.inTouchAt
	if !slices.ContainsFunc(group.Peers, mayHaveClaimed) {
		contact = schedule.Latest(run.Start, contact)
	}
	return d.decideByClaims(run, charge, contact, now)
}

// decideByClaims decides for a director that had the claims of all others at the time contact.
func (d *Duty) decideByClaims(run Run, charge model.Charge, contact, now time.Time) Turn {
	// If this director has claimed a run that is still due, a reload or a crash has come before its start.
	last, isOwn := d.lastClaim()
	if !isOwn && !last.Until.Before(run.Due) {
		return Turn{Action: Leave, Until: last.Until, Begun: last.Begun}
	}

	hasAllClaims := contact.After(d.offlineAt) && now.Sub(contact) <= failoverTime
	isKnownToBeOpen := hasAllClaims || d.wasInChargeWhenDue(run, charge, now)
	mayHearOfClaim := charge.Other != "" && !hasAllClaims
	switch {
	case charge.IsHere && isKnownToBeOpen && !run.IsTooLate:
		return Turn{Action: Begin}
	case !run.Start.Before(run.Cutoff), mayHearOfClaim, d.isSettling(charge, now):
		return Turn{Action: Wait}
	case hasAllClaims:
		return Turn{Action: Miss, Until: run.Cutoff, Reason: "no director began it in time"}
	}
	return Turn{Action: Miss, Until: run.Cutoff, Reason: "the other director cannot be asked whether it began it"}
}

// decideWithoutClaims gives a run to the director that was in charge when it was due.
func (d *Duty) decideWithoutClaims(run Run, charge model.Charge, now time.Time) Turn {
	switch {
	case charge.Other != "":
		return Turn{Action: Leave, Until: schedule.Latest(run.Due, now), Begun: run.Due}
	case d.wasInChargeWhenDue(run, charge, now) && !run.IsTooLate:
		return Turn{Action: Begin}
	case d.isSettling(charge, now), !charge.IsHere && !run.Start.Before(run.Cutoff):
		return Turn{Action: Wait}
	}
	return Turn{Action: Miss, Until: schedule.Latest(run.Due, now), Reason: "this director did not begin it, and cannot tell whether another did"}
}

// wasInChargeWhenDue reports whether the latest due run can only have been this director's.
func (d *Duty) wasInChargeWhenDue(run Run, charge model.Charge, now time.Time) bool {
	if !charge.IsHere {
		return false
	}
	return charge.Since.Before(run.Due) || !d.schedule.Next(charge.Since.Local()).After(now)
}

// isSettling reports whether this director has only just returned or changed its role. It may then still learn that
// another has begun the run.
func (d *Duty) isSettling(charge model.Charge, now time.Time) bool {
	return now.Sub(schedule.Latest(d.offlineAt, charge.Since)) < failoverTime
}
