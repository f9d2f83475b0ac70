package status

import (
	"cmp"
	"time"

	"luavs/checks/check"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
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
