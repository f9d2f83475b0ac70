package rotation

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// If a server is not treated as its policy chose, the rules supply the reason. Each rule that can override the choice
// detects from a view whether it has.

// Notes are what the engine knows of a virtual server that its view does not show. They are never modified.
type Notes struct {
	// OfState has the rules that have given each server its state. It lacks the servers that are simply up.
	OfState map[netip.AddrPort]reason.List

	// NotKept is [model.Decision.NotKept] of the decision that applies.
	NotKept reason.ByServer

	// NotSuspended has the servers that passive health checks would suspend but for a limit.
	NotSuspended reason.ByServer

	// LastResorts has the servers whose drain waits until another can take over.
	LastResorts reason.ByServer

	// Lagging is the kernel's entry while new weights wait, and otherwise nil.
	Lagging *ipvs.Entry

	// ReturnsClients is true if persistence sends known clients to a destination with weight 0.
	ReturnsClients bool
}

// Reasons returns the value of [model.ServiceView.Reasons].
func (n Notes) Reasons(view *model.ServiceView) func(*model.ServerView) (ofState, ofRotation reason.List) {
	return func(srv *model.ServerView) (reason.List, reason.List) {
		return n.OfState[srv.Destination.Addr], n.ofRotation(view, srv)
	}
}

// ofRotation lists why a server gets clients or not, as far as its own state does not say so.
func (n Notes) ofRotation(view *model.ServiceView, srv *model.ServerView) reason.List {
	addr := srv.Destination.Addr
	o := outcome{Choice: view.Basis.LastGood.Choice(addr), View: view}
	if !view.Basis.Function {
		o.Choice = model.Choice{Weight: srv.Destination.Weight, Selected: srv.State == model.StateUp}
	}
	o.Addr = addr

	all := o.overrides(srv)
	if len(all) == 0 {
		all.Add(o.choiceOfPolicy(srv))
	}
	if view.IntendedWeight(addr) > 0 {
		all.Add(activeBackup(view, srv))
		all.Add(n.LastResorts[addr])
		all.Add(n.NotSuspended[addr])
		all.Add(o.threshold(srv))
		all.Add(n.delayedWeight(view, addr))
		return all
	}
	if srv.State == model.StateDown {
		all.Add(n.NotKept[addr])
	}
	isInTable := o.isMember() || o.drain() != nil
	if n.ReturnsClients && isInTable {
		all.Add(reason.Sticky)
	}
	return all
}

// overrides lists the rules that have overridden the policy for a server.
func (o outcome) overrides(srv *model.ServerView) (all reason.List) {
	add := func(cause reason.Reason, text string) {
		// The drain or maintenance of a server already says why its connections finish.
		isRepeated := cause == reason.Finishing && srv.AdminState.Kind != ""
		if text != "" && !isRepeated {
			all.Add(cause.With(text))
		}
	}
	add(reason.FailOpen, explainFailOpen(o))
	for _, rule := range rules {
		if rule.reason != reason.None {
			add(rule.reason, rule.explain(o))
		}
	}
	return all
}

// choiceOfPolicy explains a server that no rule has overridden, but that does not get clients exactly if it is up.
func (o outcome) choiceOfPolicy(srv *model.ServerView) reason.Reason {
	v := o.View
	member, _ := plan.Find(v.Members, o.Addr)
	ownWeight := 0
	if srv.State == model.StateUp {
		ownWeight = srv.Destination.Weight
	}
	isNamedStandby := plan.HasAddr(v.Standby, o.Addr) && srv.State == model.StateDown && srv.WhyDown != model.OtherRole
	isOutdated := o.State != srv.State || o.Weight != srv.Destination.Weight
	isWithheld := member.Weight == 0 && o.ReturnedWeight() > 0

	switch {
	case member.Weight == ownWeight && !isNamedStandby:
		return reason.None
	case v.Leaving:
		return reason.Leaving
	case v.Foreign:
		return reason.Foreign
	case v.Basis.Error != "":
		return reason.PolicyFails
	case !v.Settled, v.Deciding && isOutdated, isWithheld:
		return reason.Undecided
	case ownWeight == 0 && member.Weight > 0:
		return reason.Selected
	case !o.Selected || isNamedStandby:
		return reason.NotSelected
	}
	// The function has only changed the weight, which the status reports with the other adjustments.
	return reason.None
}

// activeBackup explains a server that gets clients, if it is a backup.
func activeBackup(view *model.ServiceView, srv *model.ServerView) reason.Reason {
	tier := srv.Tags.Tier()
	if tier == 0 || !view.Settled {
		return reason.None
	}
	return reason.ActiveBackup.With(fmt.Sprintf("backup of tier %d: in use, because no more preferred server is available", tier))
}

// threshold goes by the last reading of the counters, because the kernel does not report which servers it passes over.
func (o outcome) threshold(srv *model.ServerView) reason.Reason {
	member, _ := plan.Find(o.View.Members, o.Addr)
	if member.UpperThreshold == 0 || srv.Active+srv.Inactive < member.UpperThreshold {
		return reason.None
	}
	return reason.AtThreshold
}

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
