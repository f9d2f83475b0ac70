package plan

import (
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"luavs/ipvs"
)

// A Difference is one change of an owned service that another program made.
type Difference struct {
	Addr netip.AddrPort // of the destination; zero: the service itself

	// Old is what we applied, New what was found, as plan prints them; empty: nothing.
	Old, New string

	OldWeight, NewWeight int // of a destination
}

// String returns it as a line.
func (d Difference) String() string {
	what := "the service"
	if d.Addr.IsValid() {
		what = d.Addr.String()
	}
	switch {
	case d.New == "":
		return fmt.Sprintf("%s was deleted, it had %s", what, d.Old)
	case d.Old == "":
		return fmt.Sprintf("%s was added with %s", what, d.New)
	}
	return fmt.Sprintf("%s has %s, it had %s", what, d.New, d.Old)
}

// Differences returns what other programs changed in an entry that we applied, in the order of a plan.
func Differences(applied, found *ipvs.Entry) (all []Difference) {
	for _, step := range Plan(TableOf(applied), TableOf(found)) {
		d := Difference{Addr: step.Destination.Addr}
		is, was := step.Destination, step.Was.Destination
		switch step.Op {
		case ipvs.AddService:
			d.New = describe(step.Service)
		case ipvs.SetService:
			d.Old, d.New = describe(step.Was.Service), describe(step.Service)
		case ipvs.DelService:
			d.Old = describe(step.Service)
		case ipvs.AddDestination:
			d.New, d.NewWeight = describeDestination(is), is.Weight
		case ipvs.SetDestination:
			d.Old, d.OldWeight, d.New, d.NewWeight = describeDestination(was), was.Weight, describeDestination(is), is.Weight
		case ipvs.DelDestination:
			d.Old, d.OldWeight = describeDestination(is), is.Weight
		}
		all = append(all, d)
	}
	return all
}

const (
	// RecurringCount is how many times other programs must change a service within RecurringWindow for
	// the drift to count as recurring.
	RecurringCount  = 5
	RecurringWindow = 2 * time.Minute
)

// A DriftHistory has the times at which other programs changed a service lately.
type DriftHistory []time.Time

// Record adds a drift, if there is one, and logs it unless drift recurs.
func (h DriftHistory) Record(log *slog.Logger, of string, drift []Difference, now time.Time) DriftHistory {
	h = h.Prune(now)
	if len(drift) == 0 {
		return h
	}
	wasRecurring := h.IsRecurring()
	h = append(h, now)
	switch {
	case wasRecurring:
	case h.IsRecurring():
		log.Error("service keeps being changed outside LuaVS; still restoring it, but no longer logging each change", "service", of, "times", len(h), "last", drift)
	default:
		log.Warn("service was changed outside LuaVS; restoring it", "service", of, "found", drift,
			"fix", "edit the policy instead, or stop the other program that manages IPVS")
	}
	return h
}

// Prune removes the times before the present window.
func (h DriftHistory) Prune(now time.Time) DriftHistory {
	return slices.DeleteFunc(h, func(t time.Time) bool { return now.Sub(t) > RecurringWindow })
}

// IsRecurring reports whether drift is too frequent to be a coincidence.
func (h DriftHistory) IsRecurring() bool { return len(h) >= RecurringCount }

// Problem says what to do about recurring drift; empty if there is none.
func (h DriftHistory) Problem() string {
	if !h.IsRecurring() {
		return ""
	}
	return fmt.Sprintf("changed outside LuaVS %d times in %v and restored each time; look for another program that manages IPVS, such as keepalived, ldirectord or a second LuaVS", len(h), RecurringWindow)
}
