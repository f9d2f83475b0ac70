package rotation

import (
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// The files last_decision*.go record the decisions of policy functions, and derive from the last good one which servers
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
