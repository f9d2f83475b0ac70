package drain

import (
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// State says how far the removal of a destination is.
type State uint8

// The states. The zero value is InRotation: the destination is in no list.
const (
	InRotation State = iota
	Draining         // it has weight 0 until its connections end, or its deadline is reached
	Ending           // it is to be deleted; the kernel may have it still
)

// Drain is a destination that is being removed.
type Drain struct {
	model.Drain
	adminState model.AdminState // why it drains; zero: a decision or a reload
	reopenedAt time.Time        // when another program last gave it a weight meanwhile; zero: never
	reason     string           // why it ends; empty: it drains
	waited     bool             // it has been Draining, and was not Ending from the start
	due        schedule.Func    // fires at Until

	// cause is set for a drain from [List.StartGrace], until it gets another reason.
	cause Cause

	// isFailing is set by [List.SetFailing].
	isFailing bool
}

// State returns Draining or Ending.
func (d *Drain) State() State {
	if d.reason != "" {
		return Ending
	}
	return Draining
}

// Reason says why it ends; empty while it drains.
func (d *Drain) Reason() string { return d.reason }

// Cause returns why it has a grace, or [NoCause] if it is an ordinary drain.
func (d *Drain) Cause() Cause { return d.cause }

// HasWaited reports whether its connections had time to end.
func (d *Drain) HasWaited() bool { return d.waited }

// IsTakenOut reports whether it drains because of an admin state.
func (d *Drain) IsTakenOut() bool { return d.adminState.Kind != "" }
