package model

import (
	"slices"

	"luavs/checks/check"
)

// A Role is the part that a database server has in replication.
type Role uint8

// NoRole stands for a check that accepts any role, and for a server whose role is not known.
const (
	NoRole Role = iota
	RolePrimary
	RoleReplica
)

// A StandbyRun is the run of a server in which a check has last found it to be a standby. It is zero if there is none,
// or if the server is known to have restarted since.
type StandbyRun struct {
	Seen bool        `json:"seen,omitempty"`
	ID   check.RunID `json:"id,omitempty"`

	// MayHaveEnded is true if the check has failed since the run was last seen.
	MayHaveEnded bool `json:"may_have_ended,omitempty"`
}

// Role returns the role that the server's checks have found.
func (v *ServerView) Role() Role {
	for _, c := range v.Checks {
		if role := c.foundRole(v.Doubt); role != NoRole {
			return role
		}
	}
	return NoRole
}

// ClaimsPrimary reports whether the server has passed the last run of a check that only a primary passes.
func (v *ServerView) ClaimsPrimary() bool {
	return slices.ContainsFunc(v.Checks, func(c CheckView) bool { return c.Role == RolePrimary && c.hasPassed() })
}

func (c CheckView) hasPassed() bool {
	return c.Last.Outcome == check.Pass || c.Last.Outcome == check.Degraded
}

// foundRole returns the role that the server has last named. A failure that has not taken the check down leaves it
// unchanged, and so does being full.
func (c CheckView) foundRole(doubt Doubt) Role {
	switch {
	case c.Role == NoRole:
		return NoRole
	case c.Last.Orphan, c.Last.Standby && c.Role == RolePrimary:
		return RoleReplica
	case c.Last.Standby:
		return RolePrimary
	case c.hasPassed(), c.State == StateUp, c.Last.Busy && doubt == DoubtBusy:
		return c.Role
	}
	return NoRole
}
