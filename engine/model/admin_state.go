package model

import (
	"cmp"
	"time"
)

// An AdminKind is the administrative state that an [AdminState] puts a server in.
type AdminKind string

const (
	// AdminDrain gives the server no new clients, and lets its connections finish.
	AdminDrain AdminKind = "drain"

	// AdminMaintenance takes the server out so that somebody can work on it. By default its connections are cut off.
	AdminMaintenance AdminKind = "maintenance"
)

// An AdminState is a drain or a maintenance of a real server. It keeps the
// server out of rotation, whatever its checks and its policy say, and it survives reloads that declare the server
// again. It lasts until the server is resumed, the mark expires, or the window or the source that set it withdraws it.
// The zero AdminState means that there is none.
type AdminState struct {
	Kind AdminKind `json:"kind"`

	// Owner identifies the admin state: a server has at most one for each owner. Unlike By, it does not name a person.
	Owner Owner `json:"owner,omitempty"`

	// Why is the reason that was given for the admin state. It may be empty.
	Why string `json:"why,omitempty"`

	// By names the operator who set the admin state, or is a value such as [BySource]. It is empty if the policy set it.
	By string `json:"by,omitempty"`

	Since time.Time `json:"since"`

	// Until is the deadline for the remaining connections. If it is zero, [Server.Drain] applies. If that is zero as
	// well, a drain has no deadline, and maintenance cuts the connections off immediately.
	//
	// A server that is removed from its service keeps the deadline that it has. If it has none, [Server.Drain] applies
	// from then on, and zero means immediately, because nobody could end the drain any more.
	Until time.Time `json:"until,omitzero"`

	// Expires is when the admin state is removed automatically. It is zero if that never happens.
	Expires time.Time `json:"expires,omitzero"`

	// Grace is how long the server may take to become healthy once the admin state is removed, as after an update.
	// Remedies, which repair failed servers automatically, leave it alone during that time.
	Grace time.Duration `json:"grace,omitempty"`

	// Sessions makes the server also wait for the clients that persistence ties to it, and not only for connections.
	Sessions bool `json:"sessions,omitempty"`

	// RollStopped says what has interrupted a roll job while it updated the server. It is empty for any other admin state.
	RollStopped string `json:"roll_stopped,omitempty"`

	// Job is the [JobOnce.ID] of the job that has set the admin state. It is empty without share, and for any other
	// author. Only the admin state's command saves it.
	Job string `json:"-"`

	// Out is when the server was deleted from the kernel's table. It is zero while the server is still there.
	Out time.Time `json:"out,omitzero"`
}

// State returns the state of a server that has the admin state, given the state according to its checks.
func (m AdminState) State(checked State) State {
	switch m.Kind {
	case AdminDrain:
		return StateDraining
	case AdminMaintenance:
		return StateMaintenance
	}
	return checked
}

// SameEffect reports whether two admin states treat the server's connections alike: they wait for the same things.
func (m AdminState) SameEffect(other AdminState) bool {
	return m.Kind == other.Kind && m.Sessions == other.Sessions && m.Until.Equal(other.Until)
}

// WhyText returns the reason that was given for the admin state, or its kind if none was given. Unlike
// [AdminState.Reason], it is meant to stand alone, without the state of the server next to it.
func (m AdminState) WhyText() string { return cmp.Or(m.Why, string(m.Kind)) }

// Reason explains why a server with the admin state is out of rotation. If its checks have it down, the explanation
// includes checkReason, so that an operator learns that resuming the server would not bring it back.
func (m AdminState) Reason(checked State, checkReason string) string {
	why := cmp.Or(m.Why, "no reason given")
	if checked == StateDown {
		return why + "; its checks say down: " + checkReason
	}
	return why
}
