package rotation

import (
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/ipvs"
)

// A Stage is a group of rules that run at the same point of the engine's cycle.
type Stage uint8

// The stages run in this order.
const (
	// Decide runs when the policy has made a decision.
	Decide Stage = iota

	// Admit runs whenever the members (the selected destinations) change. That also happens without a decision, for
	// example when an operator drains a server.
	Admit

	// Place runs before the kernel is updated, and computes the entry that the IPVS table should hold.
	Place

	// Arrange runs after the kernel has been updated.
	Arrange
)

// A rule is one step between the policy's decision and the kernel.
type rule struct {
	name  string
	stage Stage
	apply func(Service, Rotation) Rotation

	// explain describes what the rule has done to one address, or returns "" if the rule has left it alone. It is nil
	// for a rule that never overrides the policy.
	explain func(outcome) string

	// reason gets the text of explain in the status of a server. It is zero if the rule concerns no server, or if the
	// server's own state already says the same.
	reason reason.Reason
}

// rules lists all rules in the order in which they run. Each gets the result of the previous one, so a later rule
// overrides an earlier one. Each function says what its rule does, and why.
var rules = []rule{
	{name: "requested weight 0", stage: Decide, apply: restoreZeros, explain: explainZero},
	{name: "backup tiers", stage: Decide, apply: dropIdleBackups, explain: explainIdleBackup, reason: reason.IdleBackup},
	{name: "replacement", stage: Decide, apply: awaitReplacement, explain: explainReplacement, reason: reason.Replacement},
	{name: "weight zero", stage: Decide, apply: dropUnusableZeros, explain: explainUnusableZero, reason: reason.UnusableZero},
	{name: "sorry page", stage: Decide, apply: addSorryPage, explain: explainSorryPage},

	{name: "drains and maintenance", stage: Admit, apply: dropTakenOut, explain: explainAdminState},
	{name: "deselection", stage: Admit, apply: findDepartures, explain: explainDeparture, reason: reason.Finishing},

	{name: "suspects", stage: Place, apply: zeroSuspects, explain: explainSuspect},
	{name: "table entry", stage: Place, apply: makeEntry},
	{name: "max_change", stage: Place, apply: limitChange, explain: explainPostponed, reason: reason.Postponed},
	{name: "pace of weights", stage: Place, apply: paceWeights},
	{name: "rejected steps", stage: Place, apply: guardRemovals, explain: explainRejected, reason: reason.Rejected},

	{name: "VRRP pin", stage: Arrange, apply: pinLocalServer, explain: explainPin, reason: reason.Pinned},
	{name: "hash order", stage: Arrange, apply: allowSorting},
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

// ApplyAll runs all stages for a decision. It also returns the members after [Admit], which are those that the
// engine would store. They can differ from r.Members, because [Place] sets some weights to 0.
func ApplyAll(s Service, decision model.Decision) (r Rotation, members []ipvs.Destination) {
	r = Rotation{Members: decision.Members, Quorum: decision.Quorum}
	r = Apply(Decide, s, r)
	r = Apply(Admit, s, r)

	// The engine records the decision at this point, so the remaining stages must see it as the current one.
	s.Members = r.Members
	s.Settled = true

	r = Apply(Place, s, r)
	r = Apply(Arrange, s, r)
	return r, s.Members
}
