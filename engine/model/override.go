package model

import (
	"net/netip"
	"time"
)

// An OverrideVerb says what an [Override] does: "drain", "maintenance", "weight", "add" or "force". It is empty for the
// end of a command.
type OverrideVerb string

// An Override is what an operator or a policy has set for a server. Its JSON form is both saved and sent to other
// directors, which may run other versions, so fields may be added but never renamed.
type Override struct {
	Do  OverrideVerb `json:"do"`
	By  string       `json:"by,omitempty"`
	Why string       `json:"why,omitempty"`

	// Owner is empty for a weight or an added server that a version before 0.6.0 has saved.
	Owner Owner `json:"owner,omitempty"`

	// Stamp orders commands. It is above that of every command that its director knew for the same service.
	Stamp int64 `json:"stamp,omitempty"`

	// Deadline is the time until connections are cut off, and For the time until the command expires. Zero means never.
	// Both count from the time of the record that holds the command, because the clocks of directors may differ.
	Deadline time.Duration `json:"deadline,omitempty"`
	For      time.Duration `json:"for,omitempty"`

	// Grace, Sessions, RollStopped and Job are as in [AdminState].
	Grace       time.Duration `json:"grace,omitempty"`
	Sessions    bool          `json:"sessions,omitempty"`
	RollStopped string        `json:"roll_stopped,omitempty"`
	Job         string        `json:"job,omitempty"`

	// UnlessDead limits a force to the times at which the server accepts connections.
	UnlessDead bool `json:"unless_dead,omitempty"`

	// Weight is that of an added server, or else replaces the weight Declared for as long as that is declared.
	Weight   int `json:"weight,omitempty"`
	Declared int `json:"declared,omitempty"`

	// These describe an added server; see [DynamicServer], whose AdminState is called State here.
	Name       string    `json:"name,omitempty"`
	AtOnce     bool      `json:"at_once,omitempty"`
	Tags       Tags      `json:"tags,omitempty"`
	State      AdminKind `json:"state,omitempty"`
	Failing    bool      `json:"failing,omitempty"`
	Doubt      Doubt     `json:"doubt,omitempty"`
	LastResort bool      `json:"last_resort,omitempty"`
}

// An OverrideRecord is an [Override] as one director holds it.
type OverrideRecord struct {
	Override
	Server netip.AddrPort `json:"server"`

	// Since is when the command took effect, by this director's clock.
	Since time.Time `json:"since,omitzero"`

	// Absence is set while the command waits for a server that its source has dropped.
	Absence Absence `json:"absence,omitzero"`

	// Idle is true for a shared command that does not apply here, usually because this director lacks the server.
	Idle bool `json:"idle,omitempty"`

	// Unshared is true if the command was given while this director shared nothing.
	Unshared bool `json:"unshared,omitempty"`

	// Run is zero unless code on this director has set the admin state, and has not finished.
	Run RunRecord `json:"run,omitzero"`
}

// Until returns when connections are cut off, or the zero time.
func (r *OverrideRecord) Until() time.Time { return r.after(r.Deadline) }

// Expires returns when the command ends by itself, or the zero time.
func (r *OverrideRecord) Expires() time.Time { return r.after(r.For) }

func (r *OverrideRecord) after(d time.Duration) time.Time {
	if d == 0 {
		return time.Time{}
	}
	return r.Since.Add(d)
}

// An Absence describes a server that its source has dropped.
type Absence struct {
	Name  string    `json:"name"`
	Since time.Time `json:"since"`

	// Out is the server's [AdminState.Out].
	Out time.Time `json:"out,omitzero"`
}

// SavedOverrides are the saved commands of a service. Neither the list nor its records are ever changed.
type SavedOverrides struct {
	Records []*OverrideRecord `json:"records,omitempty"`

	// Shared is true if the records have been merged with those of other directors, and every change since then has been
	// passed on.
	Shared bool `json:"shared,omitempty"`
}
