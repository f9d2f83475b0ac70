package once

import (
	"context"
	"encoding/json"
	"time"

	"luavs/engine/schedule"
)

const (
	// maxSkew is how far a claim may lie in the future. A later one was made with a wrong clock, and is ignored.
	maxSkew = 10 * time.Minute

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
func (d *Duty) lastClaim() (last claim, isOwn bool) {
	record, _ := d.Group.Values.Get(d.Key)
	err := json.Unmarshal(record.Value, &last)
	if err != nil || time.Until(last.Until) > maxSkew {
		return claim{}, false
	}
	return last, record.By == d.Group.Name
}

func (d *Duty) publish(c claim) {
	text, _ := json.Marshal(c) // it cannot fail for times of this era
	d.Group.Values.Put(d.Key, text, claimTTL)
}

// ClaimRun tells the other directors that this one begins the run that is due, and reports whether it may. It waits
// until they have the claim, so that a crash during the run cannot make them repeat it. A master gives up on a peer after
// two seconds, because that may be dead, but a leader needs etcd. Any goroutine may call it.
func (d *Duty) ClaimRun(ctx context.Context, due time.Time) (mayBegin bool) {
	if !d.Group.IsDeclared() {
		return true
	}
	now := time.Now()
	d.publish(claim{Until: schedule.Latest(due, now), Begun: now})
	isSent := d.Group.Values.Sync(ctx)
	return isSent || !d.Group.Elects()
}

// ClaimSkipped keeps a director that has not seen a pause from making up the runs that were skipped for it.
func (d *Duty) ClaimSkipped(due, now time.Time) {
	charge := d.Charge()
	if d.Group.IsDeclared() && charge.IsHere && !charge.IsAlone {
		last, _ := d.lastClaim()
		d.publish(claim{Until: schedule.Latest(due, now), Begun: last.Begun})
	}
}
