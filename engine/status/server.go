package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"luavs/checks/check"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs/plan"
)

// ServerStatus is the state of a real server. Fields without a comment show those of the same names in [model.ServerView].
type ServerStatus struct {
	Name   string `json:"name"`
	Addr   string `json:"addr"`
	Origin string `json:"origin,omitempty"`

	// Weight is the weight that was declared, or last set by a command. Serves is the weight in rotation, after
	// checks, slow start and the policy have adjusted it.
	Weight int `json:"weight"`
	Serves int `json:"effective_weight"`

	State      model.State       `json:"state"`
	Since      time.Time         `json:"since"`
	Reason     string            `json:"reason"`
	Health     model.State       `json:"health"`
	AdminState *model.AdminState `json:"mark,omitempty"`
	Force      *Force            `json:"force,omitempty"`

	ImpairedSince time.Time `json:"impaired_since,omitzero"`

	// Why lists the rules that apply to the server: first to its state, then to its weight, then to its rotation. It is
	// empty if the server is simply up and in rotation at its declared weight.
	Why []Reason `json:"why,omitempty"`

	// Flaps counts how often the server went down recently, and Held is the end of its last hold-down.
	Flaps int       `json:"flaps,omitempty"`
	Held  time.Time `json:"held_until,omitzero"`

	Active           uint32             `json:"active_connections"`
	Inactive         uint32             `json:"inactive_connections"`
	Stats            Stats              `json:"stats,omitzero"`
	Checks           []CheckStatus      `json:"checks"`
	OtherAdminStates []model.AdminState `json:"other_marks,omitempty"`
	Returned         time.Time          `json:"returned,omitzero"`

	// ClusterDrain is the progress of the AdminState on the directors that share it, or nil without an AdminState or share.
	ClusterDrain *cluster.DrainProgress `json:"cluster_drain,omitempty"`

	// Tags are those with which the server was declared, added or listed.
	Tags map[string]any `json:"tags,omitempty"`

	// DeclaredWeight is nil unless it differs from Weight, and WeightOverride is the command that has replaced it.
	// WeightReason tells a person about that and every other adjustment of the weight.
	DeclaredWeight *int            `json:"declared_weight,omitempty"`
	WeightOverride *WeightOverride `json:"weight_override,omitempty"`
	WeightReason   string          `json:"weight_reason,omitempty"`

	// DrainSeconds shows [model.ServerView.Drain].
	DrainSeconds *float64 `json:"drain_seconds,omitempty"`

	// Sessions counts the clients that persistence ties to the server.
	Sessions uint32 `json:"sessions,omitempty"`

	// Repairing is true while the server's drain for a roll waits until a remedy has finished with it.
	Repairing bool `json:"repairing,omitempty"`

	// These show the server's [model.Assessment]. NoChecks is true if it is Unchecked because it has no checks.
	Serving   bool `json:"serving"`
	Failed    bool `json:"failed"`
	Standby   bool `json:"standby,omitempty"`
	Primary   bool `json:"primary,omitempty"`
	Starting  bool `json:"starting,omitempty"`
	Degraded  bool `json:"degraded,omitempty"`
	Unchecked bool `json:"unchecked,omitempty"`
	NoChecks  bool `json:"no_checks,omitempty"`

	// Replica is true if a check has found the server to be the replica of a database.
	Replica bool `json:"replica,omitempty"`

	// Removed is true for one of [ServiceStatus.Removed].
	Removed bool `json:"removed,omitempty"`

	InSlowStart bool `json:"in_slow_start,omitempty"`

	// Suspect is set while passive health checks give the server weight 0, which State does not show.
	Suspect *SuspectStatus `json:"suspect,omitempty"`
}

// A Force describes the command that makes a server count as up.
type Force struct {
	By      string    `json:"by,omitempty"`
	Why     string    `json:"why,omitempty"`
	Since   time.Time `json:"since"`
	Expires time.Time `json:"expires"`
}

// CheckStatus is the state of one check on a server.
type CheckStatus struct {
	Check string      `json:"check"`
	State model.State `json:"state"`

	// Port is the port that the check tests. It is zero unless that differs from the server's.
	Port uint16 `json:"port,omitempty"`

	// These describe the last run.
	Outcome string    `json:"outcome"`
	Cause   string    `json:"cause,omitempty"`
	Reason  string    `json:"reason"`
	At      time.Time `json:"at"`
	TookMS  float64   `json:"took_ms"`

	Runs   uint64 `json:"runs"`
	Errors uint64 `json:"errors"`

	// Advice is the weight that the check asks for, such as "weight 50 %".
	Advice string `json:"advice,omitempty"`

	// Last has the outcomes of the recent runs, as [model.Outcomes.String] prints them.
	Last string `json:"last,omitempty"`

	// Next is the next run of a cron check. Retrying is true while a run outside its schedule is being retried.
	Next     time.Time `json:"next,omitzero"`
	Retrying bool      `json:"retrying,omitempty"`

	// Falling is true if the check is up, but its last run has failed and counts towards fall.
	Falling bool `json:"falling,omitempty"`

	// Votes are the results of the directors that run this check for a cluster.
	Votes []model.Opinion `json:"votes,omitempty"`

	// DisplayName is the label of the check if that differs from Check.
	DisplayName string `json:"label,omitempty"`
}

// Label names the check for people. Check identifies its saved state instead, and can be harder to read.
func (c CheckStatus) Label() string { return cmp.Or(c.DisplayName, c.Check) }

// serverStatus returns what a server's own view shows. [OfService] adds what depends on its virtual server.
func serverStatus(v *model.ServerView, declaredTags model.Tags) ServerStatus {
	s := ServerStatus{
		Name:        v.Name,
		Addr:        v.Destination.Addr.String(),
		Origin:      v.Origin,
		Weight:      v.Configured,
		Serves:      v.Destination.Weight,
		State:       v.State,
		Since:       v.Since,
		Reason:      v.Reason,
		Health:      v.Health,
		Flaps:       v.Flaps,
		Held:        v.HeldUntil,
		Active:      v.Active,
		Inactive:    v.Inactive,
		Stats:       Stats(v.Stats),
		Checks:      make([]CheckStatus, len(v.Checks)),
		Returned:    v.Returned,
		Tags:        cmp.Or(v.Tags, declaredTags).Values(),
		Sessions:    v.Sessions,
		NoChecks:    len(v.Checks) == 0,
		InSlowStart: v.InSlowStart,
	}
	s.ImpairedSince = v.ImpairedSince
	if v.Declared != v.Configured {
		s.DeclaredWeight = &v.Declared
	}
	if v.Drain != nil {
		s.DrainSeconds = new(v.Drain.Seconds())
	}
	if c := v.Force; c != nil {
		s.Force = &Force{By: c.By, Why: c.Why, Since: c.Since, Expires: c.Expires()}
	}
	if v.AdminState.Kind != "" {
		s.AdminState = &v.AdminState
		s.OtherAdminStates = v.OtherAdminStates
	}
	for i, c := range v.Checks {
		s.Checks[i] = checkStatus(c)
		if c.Port != v.Destination.Addr.Port() {
			s.Checks[i].Port = c.Port
		}
	}
	return s
}

func checkStatus(c model.CheckView) CheckStatus {
	s := CheckStatus{
		Check:    c.ID,
		State:    c.State,
		Outcome:  c.Last.Outcome.String(),
		Cause:    string(c.Last.Cause),
		Reason:   c.Last.Reason,
		At:       c.At,
		TookMS:   float64(c.Last.Took) / float64(time.Millisecond),
		Runs:     c.Runs,
		Errors:   c.Errors,
		Advice:   c.Advice.String(),
		Last:     c.Recent.String(),
		Next:     c.Next,
		Retrying: c.Retrying,
		Falling:  c.State == model.StateUp && c.Streak > 0 && c.Last.Outcome == check.Fail,
	}
	if c.Votes != nil {
		s.Votes = c.Votes.Opinions()
	}
	if c.Label != c.ID {
		s.DisplayName = c.Label
	}
	return s
}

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

// SuspectStatus says why passive health checks give a server weight 0.
type SuspectStatus struct {
	Since   time.Time `json:"since"`
	Reason  string    `json:"reason"`
	Weight  int       `json:"weight"`            // that it gets back
	Lasting bool      `json:"lasting,omitempty"` // for over a minute
}

// showSuspects corrects the members and servers by the weight 0 that suspects have in the table.
func (s *ServiceStatus) showSuspects(v *model.ServiceView) {
	if len(v.Suspects) == 0 {
		return
	}
	suspects := map[string]bool{}
	for _, addr := range v.Suspects {
		suspects[addr.String()] = true
	}
	for i, m := range s.Members {
		if suspects[m.Addr] {
			s.Members[i].Weight = 0
		}
	}
	for i, srv := range v.Servers {
		if why := srv.Suspect; suspects[s.Servers[i].Addr] {
			lasting := why.IsLasting()
			s.Servers[i].Suspect = &SuspectStatus{Since: why.Since, Reason: why.Reason, Weight: s.Servers[i].Serves, Lasting: lasting}
			s.Servers[i].Serves = 0
		}
	}
}
