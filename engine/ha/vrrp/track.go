package vrrp

import (
	"cmp"
	"fmt"
	"slices"

	"luavs/engine/model"
)

// A Tracked is the state of a check of the director itself, after rise and fall.
type Tracked struct {
	Name   string      `json:"name"`
	State  model.State `json:"state"`
	Reason string      `json:"reason,omitempty"` // of the last failure

	// Weight is added to the priority: a positive one while the check is up, a negative one while it is
	// down. Without a weight, a check that is down makes the director unfit.
	Weight int `json:"weight,omitempty"`

	// WeightAdvised is true if the results of the check supply Weight, which can then change from zero at any time.
	WeightAdvised bool `json:"-"`
}

// Failure returns a text such as "tracked check haproxy is down: no such process", or "" if the check is not down.
func (t Tracked) Failure() string {
	if !t.isDown() {
		return ""
	}
	return fmt.Sprintf("tracked check %s is down: %s", t.Name, t.Reason)
}

func (t Tracked) isDown() bool { return t.State == model.StateDown }

func (t Tracked) canChangePriority() bool { return t.Weight != 0 || t.WeightAdvised }

// currentWeight returns what the check adds to the priority now. One without a result counts as up, so that a master
// keeps its priority across a restart.
func (t Tracked) currentWeight() int {
	if t.isDown() {
		return min(t.Weight, 0)
	}
	return max(t.Weight, 0)
}

// withTracked returns the eligibility that remains after the tracked checks.
func (f eligibility) withTracked(all []Tracked, isStrict bool) eligibility {
	f.Weighted = slices.ContainsFunc(all, Tracked.canChangePriority)
	for _, t := range all {
		hasResult := t.State != model.StateUnknown
		f.Known = f.Known && hasResult
		if t.Weight != 0 {
			f.Weight += t.currentWeight()
			f.Impaired = f.Impaired || t.isDown()
			continue
		}

		f.Unfit = cmp.Or(f.Unfit, t.Failure())
		if isStrict {
			f.Barred = f.Barred || t.isDown()
			f.Unproven = f.Unproven || !hasResult
		}
	}
	return f
}

// newFailures describes the checks with a weight that have gone down. The failure of one without a weight is already
// reported as the reason why the director is ineligible.
func newFailures(before, after []Tracked) []string {
	var failures []string
	for _, t := range after {
		wasDown := slices.ContainsFunc(before, func(old Tracked) bool { return old.Name == t.Name && old.isDown() })
		if t.Weight != 0 && t.isDown() && !wasDown {
			failures = append(failures, t.Failure())
		}
	}
	return failures
}
