package vrrp

import (
	"cmp"
	"fmt"

	"luavs/engine/health"
)

// A Tracked is the state of a check of the director itself, after rise and fall.
type Tracked struct {
	Name   string       `json:"name"`
	State  health.State `json:"state"`
	Reason string       `json:"reason,omitempty"` // of the last failure

	// Weight is added to the priority: a positive one while the check is up, a negative one while it is
	// down. Without a weight, a check that is down makes the director unfit.
	Weight int `json:"weight,omitempty"`
}

// Failure returns a text such as "tracked check haproxy is down: no such process", or "" if the check is not down.
func (t Tracked) Failure() string {
	if t.State != health.StateDown {
		return ""
	}
	return fmt.Sprintf("tracked check %s is down: %s", t.Name, t.Reason)
}

// withTracked returns the fitness that remains after the tracked checks. One without a result counts as up,
// so a master that restarts keeps its priority.
func (f fitness) withTracked(all []Tracked, strict bool) fitness {
	f.Weighted = len(all) > 0 // a file can supply a weight at any time
	for _, t := range all {
		isDown := t.State == health.StateDown
		f.Known = f.Known && t.State != health.StateUnknown
		f.Impaired = f.Impaired || t.Weight != 0 && isDown
		switch {
		case t.Weight == 0:
			f.Unfit = cmp.Or(f.Unfit, t.Failure())
			f.Barred = f.Barred || strict && isDown
			f.Unproven = f.Unproven || strict && t.State == health.StateUnknown
		case t.Weight > 0 && !isDown, t.Weight < 0 && isDown:
			f.Weight += t.Weight
		}
	}
	return f
}
