package joblog

import (
	"context"
	"encoding/json"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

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
	record, _ := d.group.Values.Get(d.claimKey())
	err := json.Unmarshal(record.Value, &last)
	if err != nil || time.Until(last.Until) > maxSkew {
		return claim{}, false
	}
	return last, record.By == d.group.Name
}

func (d *JobClaim) publish(c claim) {
	text, _ := json.Marshal(c) // it cannot fail for times of this era
	d.group.Values.Put(d.claimKey(), text, claimTTL)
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

// claimKey names the shared record of the job's last claimed run.
func (d *JobClaim) claimKey() cluster.Key {
	topic, name := d.Key()
	return cluster.Key{Topic: topic, Name: name}
}
