// Package rotation answers one question: which servers get clients, at which weight, and why?
//
// A policy's decision passes the rules below, in their order, before it reaches the kernel. The loop runs each stage
// when its time has come, luavs plan runs all of them at once, and luavs why has them explain themselves. To add a
// rule, add a row.
//
// A rule reads a [Service] and returns a changed copy of a [Rotation]. It changes nothing else: timers, drains,
// log lines and the kernel are left to the loop, which acts on the result.
package rotation

import (
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// A Stage is the rules that run at the same time.
type Stage uint8

// The stages, in their order.
const (
	Decide  Stage = iota // a decision has been made
	Admit                // the members change, by a decision or without one
	Place                // anything has changed, and the kernel is about to follow
	Arrange              // the kernel has followed
)

// A rule is one thing that can come between a decision and the kernel.
type rule struct {
	name  string
	stage Stage
	apply func(Service, Rotation) Rotation

	// explain says what the rule has done to an address; empty if nothing. It is nil for a rule that changes no weight.
	explain func(outcome) string
}

// rules are all of them. A later one overrides an earlier one.
var rules = []rule{
	{"backup tiers", Decide, dropIdleBackups, explainIdleBackup},
	{"replacement", Decide, awaitReplacement, explainReplacement},
	{"weight zero", Decide, dropUnusableZeros, explainUnusableZero},
	{"sorry page", Decide, addSorryPage, explainSorryPage},
	{"drains and maintenance", Admit, dropMarked, explainMark},
	{"deselection", Admit, findDepartures, explainDeparture},
	{"suspects", Place, zeroSuspects, explainSuspect},
	{"table entry", Place, makeEntry, nil},
	{"max_change", Place, limitChange, explainPostponed},
	{"rejected steps", Place, guardRemovals, explainRejected},
	{"VRRP pin", Arrange, pinLocalServer, explainPin},
	{"hash order", Arrange, allowSorting, nil},
}

// A Rotation is what the rules make of a decision. Its slices may be shared, and are never changed.
type Rotation struct {
	Members []ipvs.Destination // sorted by address
	Quorum  model.Quorum

	// Decide sets these.
	Tier     int                // of the backups that are needed; 0: none are
	StandIns []ipvs.Destination // members that stay against the decision, which waits for new servers

	// Admit sets this.
	Departures []Departure

	// Place sets these. An entry is [Service.Actual] if nothing is to be changed, and nil if the service is not to exist.
	Desired *ipvs.Entry      // what the kernel should hold in the end
	Entry   *ipvs.Entry      // as much of that as max_change allows now
	Step    plan.ChangeStep  // of max_change
	Guarded []netip.AddrPort // sorted; see [Rotation.MustWait]

	// Arrange sets these.
	Pin     ipvs.Destination // gets all new connections; zero: none does
	MaySort bool             // the destinations may be put in hash order now
}

// Apply runs the rules of one stage.
func Apply(stage Stage, s Service, r Rotation) Rotation {
	for _, rule := range rules {
		if rule.stage == stage {
			r = rule.apply(s, r)
		}
	}
	return r
}

// ApplyAll runs all rules for a decision. It also returns the members as the loop would store them, which are
// those after [Admit].
func ApplyAll(s Service, d model.Decision) (r Rotation, members []ipvs.Destination) {
	r = Apply(Decide, s, Rotation{Members: d.Members, Quorum: d.Quorum})
	r = Apply(Admit, s, r)
	s.Members, s.Settled = r.Members, true
	r = Apply(Place, s, r)
	return Apply(Arrange, s, r), s.Members
}

// An outcome is what a decision wanted for an address, and the view of what came of it.
type outcome struct {
	model.Choice
	View *model.ServiceView
}

// Explainer returns a function that says what the last rule that has overridden a choice did; empty if none has.
func Explainer(v *model.ServiceView) func(model.Choice) string {
	return func(c model.Choice) string {
		for _, rule := range slices.Backward(rules) {
			if rule.explain == nil {
				continue
			}
			if why := rule.explain(outcome{c, v}); why != "" {
				return why
			}
		}
		return ""
	}
}

// isDropped reports whether the address is no member although the decision gave it clients.
func (c outcome) isDropped() bool { return c.ReturnedWeight() > 0 && !plan.Has(c.View.Members, c.Addr) }
