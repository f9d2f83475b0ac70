package status

import (
	"time"

	"luavs/engine/model"
	"luavs/engine/plan"
)

// showAssessments adds to each server how it is, and corrects its weight by what the policy made of it.
func (s *ServiceStatus) showAssessments(v *model.ServiceView) {
	members := v.Serving()
	for i, srv := range v.Servers {
		a, shown := v.Assess(srv.Destination.Addr), &s.Servers[i]
		shown.Serving, shown.Failed, shown.Standby = a.Serving, a.Failed, a.Standby
		shown.Starting, shown.Degraded, shown.Unchecked = a.Starting, a.Degraded, a.Unchecked
		if member, _ := plan.Find(members, srv.Destination.Addr); member.Weight > 0 || a.Standby {
			shown.Serves = member.Weight
		}
	}
}

// StateText returns the state of the server for a person, which may be "standby" or "suspect".
func (s ServerStatus) StateText() string {
	switch {
	case s.Suspect != nil:
		return "suspect"
	case s.Standby:
		return "standby"
	}
	return s.State.String()
}

// StateSince returns since when [ServerStatus.StateText] holds.
func (s ServerStatus) StateSince() time.Time {
	if s.Suspect != nil {
		return s.Suspect.Since
	}
	return s.Since
}

// StateReason returns the reason for [ServerStatus.StateText].
func (s ServerStatus) StateReason() string {
	if s.Suspect != nil {
		return s.Suspect.Reason
	}
	return s.Reason
}
