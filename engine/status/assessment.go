package status

import (
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs/plan"
)

// showAssessments adds to each server how it is, and corrects its weight by what the policy made of it.
func (s *ServiceStatus) showAssessments(v *model.ServiceView) {
	members := v.Serving()
	for i, srv := range v.Servers {
		a, shown := v.Assess(srv.Destination.Addr), &s.Servers[i]
		shown.Serving, shown.Failed, shown.Standby = a.Serving, a.Failed, a.Standby
		shown.Starting, shown.Degraded, shown.Unchecked = a.Starting, a.Degraded, a.Unchecked
		shown.Primary = a.Primary
		shown.Replica = srv.Role() == model.RoleReplica
		shown.Repairing = plan.HasAddr(v.Repairing, srv.Destination.Addr)
		if !v.Leaving {
			s.noteCheckProblems(srv, a)
		}
		if member, _ := plan.Find(members, srv.Destination.Addr); member.Weight > 0 || a.Standby {
			shown.Serves = member.Weight
		}
	}
}

// StateText returns the state of the server for a person. Where "up", "down" or "draining" would mislead, it is
// "suspect", "standby", "degraded", "unchecked" or "drained". For a forced server that is dead, it is "down".
func (s ServerStatus) StateText() string {
	switch {
	case s.IsForcedButDead():
		return model.StateDown.String()
	case s.Suspect != nil:
		return "suspect"
	case s.Standby:
		return "standby"
	case s.IsDrained():
		return "drained"
	case s.State == model.StateUp && s.Degraded:
		return "degraded"
	case s.State == model.StateUp && s.Unchecked && !s.NoChecks:
		return "unchecked"
	}
	return s.State.String()
}

// IsForcedButDead reports whether the server counts as up, but does not accept connections. It is reported as down.
func (s ServerStatus) IsForcedButDead() bool { return s.Force != nil && s.Failed }

// IsDrained reports whether a drain has removed the server from the IPVS table.
func (s ServerStatus) IsDrained() bool {
	return s.State == model.StateDraining && s.AdminState != nil && !s.AdminState.Out.IsZero()
}

// StateSince returns since when the server has been as displays describe it, such as suspect, forced, degraded or at
// weight 0. All displays use it.
func (s ServerStatus) StateSince() time.Time {
	hasOlderAdminState := s.AdminState != nil && !s.AdminState.Since.IsZero() && s.AdminState.Since.Before(s.Since)
	switch {
	case s.Suspect != nil:
		return s.Suspect.Since
	case hasOlderAdminState && s.State.IsTakenOut():
		return s.AdminState.Since // A command outlasts a restart, whereas Since begins anew.
	case s.Force != nil && s.State == model.StateUp && !s.Failed:
		return s.Force.Since
	case s.IsWeightless() && s.Weight == 0 && s.WeightOverride != nil:
		return s.WeightOverride.Since
	}
	return schedule.Latest(s.Since, s.ImpairedSince)
}

// StateReason returns the texts of Why in one line. Without any, it returns Reason and WeightReason.
func (s ServerStatus) StateReason() string {
	var texts []string
	if s.Removed {
		texts = append(texts, "being removed")
	}
	for _, r := range s.Why {
		texts = append(texts, r.Text)
	}
	if len(s.Why) == 0 {
		texts = append(texts, s.Reason, s.WeightReason)
	}
	isEmpty := func(text string) bool { return text == "" }
	return strings.Join(slices.DeleteFunc(texts, isEmpty), "; ")
}

// IsWeightless reports whether the server is up, but a check or a command has taken all of its weight.
func (s ServerStatus) IsWeightless() bool {
	hasOtherCause := s.Standby || s.Starting || s.Suspect != nil
	if s.State != model.StateUp || hasOtherCause {
		return false
	}
	isOverridden := s.Weight == 0 && s.DeclaredWeight != nil
	isAdvised := s.Weight > 0 && slices.ContainsFunc(s.Checks, CheckStatus.hasAdvice)
	hasLostWeight := isOverridden || isAdvised
	return hasLostWeight && s.Serves == 0
}

func (c CheckStatus) hasAdvice() bool { return c.Advice != "" }

// AdminStates returns the drains and maintenance of all owners, beginning with the one in effect.
func (s ServerStatus) AdminStates() []model.AdminState {
	if s.AdminState == nil {
		return nil
	}
	return append([]model.AdminState{*s.AdminState}, s.OtherAdminStates...)
}
