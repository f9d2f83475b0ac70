package rotation

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// This file records the decisions of policy functions, and derives from the last good one which servers
// get clients while the function fails.
//
// A healthy server that the function passed over gets no clients.

// RecordDecision returns the record of a decision that was made for a view. Before is the previous record, or nil.
func RecordDecision(before *model.DecisionRecord, v *model.ServiceView, d model.Decision, at time.Time) *model.DecisionRecord {
	r := &model.DecisionRecord{At: at, Quorum: d.Quorum, Problem: d.Problem, Choices: choices(v, d.Members), Floor: d.Floor}
	for i := range r.Choices {
		c := &r.Choices[i]
		if c.Guest {
			continue
		}
		srv := v.Server(c.Addr)
		c.State = srv.State
		hasOtherRole := c.State == model.StateDown && srv.WhyDown == model.OtherRole
		isStandby := hasOtherRole || slices.Contains(d.Standby, c.Addr)
		isUsable := c.State == model.StateUp && c.Weight > 0
		available := isUsable || isStandby
		if c.ReturnedWeight() == 0 {
			c.PassedOver = available || before.Choice(c.Addr).PassedOver
		}
	}
	return r
}

// AssumeDecision returns a record for a function that has never succeeded, as if it had selected these members.
func AssumeDecision(v *model.ServiceView, members []ipvs.Destination) *model.DecisionRecord {
	r := &model.DecisionRecord{Quorum: v.Quorum, Choices: choices(v, members)}
	for i, c := range r.Choices {
		r.Choices[i].PassedOver = !c.Guest && c.ReturnedWeight() == 0 && v.Server(c.Addr).PassedOver
	}
	return r
}

// choices returns an entry for each server and each member, by address.
func choices(v *model.ServiceView, members []ipvs.Destination) []model.Choice {
	all := make([]model.Choice, 0, len(v.Servers))
	for _, srv := range v.Servers {
		member, selected := plan.Find(members, srv.Destination.Addr)
		c := model.Choice{Addr: srv.Destination.Addr, Weight: srv.Destination.Weight, Selected: selected}
		if member != srv.Destination {
			c.Settings = member
		}
		all = append(all, c)
	}
	for _, member := range members {
		if v.Server(member.Addr) == nil {
			all = append(all, model.Choice{Addr: member.Addr, Guest: true, Selected: true, Settings: member})
		}
	}
	slices.SortFunc(all, func(a, b model.Choice) int { return a.Addr.Compare(b.Addr) })
	return all
}

// Fallback returns the decision for a service whose policy function fails. It stays as close to the last good decision
// as the present health of the servers allows, and is the first of these that can serve clients:
//
//  1. the selected servers that are still healthy, together with the undeclared addresses;
//  2. substitutes, which are servers that have come up or were added since;
//  3. the undeclared addresses, and the servers that were selected although down;
//  4. the sorry servers.
//
// An undeclared address (a guest in the record) is one that the function has returned although it is no server of the
// service. It has no checks, so its health is unknown. A function selects a server that it knows to be down when it fails
// open, because too few are up. Both kinds may be dead, so substitutes take precedence.
func Fallback(last *model.DecisionRecord, v *model.ServiceView, sorry []ipvs.Destination) model.Decision {
	var healthy, undeclared, selectedWhileDown []ipvs.Destination
	for _, c := range last.Choices {
		switch srv := v.Server(c.Addr); {
		case !c.Selected:
		case srv == nil && c.Guest:
			undeclared = append(undeclared, c.Settings)
		case srv == nil: // The server has been removed.
		case canServe(v, srv):
			healthy = append(healthy, destination(c, srv))
		case srv.State == model.StateDown && c.IsGuarded() && !srv.WasStandby:
			// The server was down when the function gave it clients. One that has been a standby must not get writes.
			selectedWhileDown = append(selectedWhileDown, destination(c, srv))
		}
	}
	kept := plan.Union(healthy, undeclared)
	if Serves(healthy) {
		return model.Decision{Members: kept, Quorum: last.Quorum}
	}
	if others := substitutes(last, v); Serves(others) {
		return model.Decision{Members: plan.Union(others, healthy), Quorum: ifReported(last, model.QuorumGained)}
	}
	kept = plan.Union(kept, selectedWhileDown)
	if Serves(kept) {
		return model.Decision{Members: kept, Quorum: last.Quorum}
	}
	return model.Decision{Members: plan.Union(usable(v, sorry), kept), Quorum: ifReported(last, model.QuorumLost)}
}

// Serves reports whether any of the members gets clients.
func Serves(members []ipvs.Destination) bool {
	return slices.ContainsFunc(members, func(d ipvs.Destination) bool { return d.Weight > 0 })
}

// canServe reports whether a server is up, or of unknown health and in rotation.
func canServe(v *model.ServiceView, srv *model.ServerView) bool {
	if srv.State == model.StateUnknown {
		return plan.Has(v.Members, srv.Destination.Addr)
	}
	return srv.State == model.StateUp
}

// destination returns a selected server with the settings that the function gave it, or else its present
// ones. If its own weight has become 0 since, it gets no clients either way.
func destination(c model.Choice, srv *model.ServerView) ipvs.Destination {
	d := cmp.Or(c.Settings, srv.Destination)
	if c.Weight > 0 && srv.Destination.Weight == 0 {
		d.Weight = 0
	}
	return d
}

// substitutes returns the servers that are up, and may take the place of those that the function has selected.
//
// A server is passed over if the function gave it no clients the last time that it was available, as happens to a replica
// or an idle canary. Such a server is never a substitute. It also shows that the function wants more than health, and
// might reject the other servers too. There are then no substitutes, unless all selected servers have been removed, so
// that the last decision says nothing about the present ones.
func substitutes(last *model.DecisionRecord, v *model.ServiceView) (all []ipvs.Destination) {
	var somePassedOver, someSelectedAreGone, someSelectedRemain bool
	for _, c := range last.Choices {
		isListed := v.Server(c.Addr) != nil
		if c.PassedOver && isListed {
			somePassedOver = true
		}
		wasSelectedServer := c.ReturnedWeight() > 0 && !c.Guest
		if wasSelectedServer {
			someSelectedAreGone = someSelectedAreGone || !isListed
			someSelectedRemain = someSelectedRemain || isListed
		}
	}
	allSelectedAreGone := someSelectedAreGone && !someSelectedRemain
	if somePassedOver && !allSelectedAreGone {
		return nil
	}
	for _, srv := range v.Up() {
		if !last.Choice(srv.Destination.Addr).PassedOver {
			all = append(all, srv.Destination)
		}
	}
	return plan.SortMembers(all)
}

// usable returns the sorry servers by address, each once, without those that are checked and not up.
func usable(v *model.ServiceView, sorry []ipvs.Destination) (all []ipvs.Destination) {
	for _, d := range sorry {
		if srv := v.Server(d.Addr); srv == nil || canServe(v, srv) {
			all = plan.Union(all, []ipvs.Destination{d})
		}
	}
	return all
}

// ifReported returns a state of the quorum, or none if the function does not report one.
func ifReported(last *model.DecisionRecord, q model.Quorum) model.Quorum {
	if last.Quorum == "" {
		return ""
	}
	return q
}
