package rotation

import (
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/ipvs/plan"
)

// An outcome pairs what the policy chose for one address with the state of the virtual server after all rules have
// run. A rule compares the two to tell whether it has overridden the policy.
type outcome struct {
	model.Choice
	View *model.ServiceView
}

// isMember reports whether the address is still selected after the rules have run.
func (o outcome) isMember() bool { return plan.Has(o.View.Members, o.Addr) }

// isDropped reports whether the policy gave the address a positive weight, and a rule has removed it.
func (o outcome) isDropped() bool { return o.ReturnedWeight() > 0 && !o.isMember() }

// drain returns the drain of the address, or nil if it is not draining.
func (o outcome) drain() *model.Drain {
	compareAddr := func(d model.Drain, addr netip.AddrPort) int { return d.Destination.Addr.Compare(addr) }
	i, isDraining := slices.BinarySearchFunc(o.View.Draining, o.Addr, compareAddr)
	if !isDraining {
		return nil
	}
	return &o.View.Draining[i]
}

// Explainer returns a function that describes why an address is not treated as the policy chose. If several rules
// have overridden the choice, it describes the last one. It returns "" if none has.
func Explainer(view *model.ServiceView) func(model.Choice) string {
	return func(choice model.Choice) string {
		for _, rule := range slices.Backward(rules) {
			if rule.explain == nil {
				continue
			}
			reason := rule.explain(outcome{Choice: choice, View: view})
			if reason != "" {
				return reason
			}
		}
		return explainFailOpen(outcome{Choice: choice, View: view})
	}
}
