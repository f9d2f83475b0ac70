package drain

import (
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// Removal is what decides how a destination is removed.
type Removal struct {
	Spec       ipvs.Service
	InKernel   bool             // the kernel has the destination
	Health     model.State      // unknown if it is not declared, or drains already: a drain does not end when its server goes down
	AdminState model.AdminState // zero: a decision or a reload removes it
	Drain      time.Duration    // how long its connections may stay; zero: it is removed at once
}

// Deadline returns when the remaining connections are cut off; the zero time is never. If that is now,
// atOnce says why.
func (r Removal) Deadline(now time.Time) (until time.Time, atOnce string) {
	keepsSessions := r.AdminState.Sessions && r.Spec.Persistence > 0
	switch {
	case !r.InKernel:
		return now, "it was already out of rotation"
	case r.Health == model.StateDown:
		return now, "it is down"
	case !model.Drains(r.Spec) && !keepsSessions:
		return now, "this service has no connections to drain"
	case r.AdminState.Until.After(now):
		return r.AdminState.Until, ""
	case !r.AdminState.Until.IsZero():
		return now, "deadline reached"
	case r.Drain > 0:
		return now.Add(r.Drain), ""
	case r.AdminState.Kind == model.AdminDrain, keepsSessions:
		return time.Time{}, ""
	}
	return now, "removed immediately, because the virtual server sets no drain time"
}
