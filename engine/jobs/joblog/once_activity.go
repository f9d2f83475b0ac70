package joblog

import (
	"strings"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// An activity is what one director does with a job. Only that director writes it, so unlike a claim it replaces nothing
// of the others. It is replicated, so fields are never renamed.
type activity struct {
	// IsBusy is true during a run. HasTasks is true if a task or a timer was left when the last run ended.
	IsBusy   bool `json:"busy,omitempty"`
	HasTasks bool `json:"tasks,omitempty"`

	// Succeeded is when the last successful run began, which may be a manual one.
	Succeeded time.Time `json:"succeeded,omitzero"`
}

// activitiesOf returns what the directors do with the job that has an ID, by their names.
func activitiesOf(group *cluster.Group, job string) cluster.Board[activity] {
	return cluster.Board[activity]{Group: group, Topic: job, TTL: claimTTL}
}

// announce changes the activity of this director. Any goroutine may call it.
func (d *JobClaim) announce(change func(*activity)) {
	d.announcing.Lock()
	defer d.announcing.Unlock()
	board := activitiesOf(d.group, d.ID())
	own, _ := board.Get(d.group.Name)
	change(&own.Value)
	board.Put(d.group.Name, own.Value)
}

// HasGroup reports whether the job has the option, and the director shares its state. The receiver may be nil.
func (d *JobClaim) HasGroup() bool { return d != nil && d.group.IsDeclared() }

// IsShared reports whether this director takes turns with others that it can tell about the job. The receiver may be nil.
func (d *JobClaim) IsShared() bool { return d.HasGroup() && !d.Leadership().IsAlone }

// BusyDirector names another director that is running the job, or returns "". The receiver may be nil.
func (d *JobClaim) BusyDirector() string {
	if !d.IsShared() {
		return ""
	}
	for director, a := range activitiesOf(d.group, d.ID()).All() {
		if director != d.group.Name && a.Value.IsBusy && cluster.IsLeaseHeld(a.At) {
			return director
		}
	}
	return ""
}

// LastSuccessElsewhere returns when the last run began that has succeeded on another director, or the zero time. A time
// in the future comes from a wrong clock, and is ignored. The receiver may be nil.
func (d *JobClaim) LastSuccessElsewhere() (begun time.Time) {
	if !d.IsShared() {
		return begun
	}
	for director, a := range activitiesOf(d.group, d.ID()).All() {
		if director != d.group.Name && a.Value.Succeeded.Before(time.Now()) {
			begun = schedule.Latest(begun, a.Value.Succeeded)
		}
	}
	return begun
}

// Perform calls run, and returns its error. It keeps the other directors from beginning the job meanwhile, and tells them
// the result. Any goroutine may call it, and the receiver may be nil.
func (d *JobClaim) Perform(run func() error) error {
	if !d.IsShared() {
		return run()
	}
	begun := time.Now()
	renew := func() { d.announce(func(a *activity) { a.IsBusy = true }) }
	stop := cluster.KeepLease(renew)
	err := run()
	stop()

	hasTasks := d.HasTasks != nil && d.HasTasks()
	d.announce(func(a *activity) {
		a.IsBusy, a.HasTasks = false, hasTasks
		if err == nil {
			a.Succeeded = begun
		}
	})
	return err
}

// MayInherit reports whether the job with an ID has set an admin state on another director, which has said that its
// work is over. No lease applies here, because one that has fallen silent during a run may still be at work on the
// server. The group and the admin state may be nil, and the ID empty.
func MayInherit(group *cluster.Group, job string, mark *model.OverrideRecord) bool {
	if group == nil || mark == nil || job == "" || mark.Job != job {
		return false
	}
	director := strings.TrimPrefix(mark.By, model.ByPolicyOn)
	a, isKnown := activitiesOf(group, job).Get(director)
	return isKnown && director != group.Name && !a.Value.IsBusy && !a.Value.HasTasks
}
