package model

import (
	"cmp"
	"slices"
	"time"
)

// A server is out of rotation while any owner has an admin state on it. This file says which of several admin states is
// in effect, which ones a resume ends, and when a repeated one changes nothing.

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
	// well, a drain has no deadline, and maintenance cuts the connections off immediately, unless it comes from the
	// source of a web server.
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

// An AdminStateSet has the admin states of one server, one for each owner. The first is in effect: it determines the
// state, the reason and the deadline. The commands of operators and the policy come first, from newest to oldest, then
// the admin states of service discovery, and then those of windows. An AdminStateSet never changes, so views may share
// it.
type AdminStateSet []AdminState

// InEffect returns the first admin state, or the zero AdminState.
func (s AdminStateSet) InEffect() AdminState {
	if len(s) == 0 {
		return AdminState{}
	}
	return s[0]
}

// Others returns the admin states that are not in effect.
func (s AdminStateSet) Others() []AdminState {
	if len(s) <= 1 {
		return nil
	}
	return s[1:]
}

// Of returns the admin state of an owner, or the zero AdminState.
func (s AdminStateSet) Of(owner Owner) AdminState {
	for _, m := range s {
		if m.Owner == owner {
			return m
		}
	}
	return AdminState{}
}

// With returns the set with m in place of its owner's admin state. If m has no kind, that admin state ends.
func (s AdminStateSet) With(m AdminState) AdminStateSet {
	rest := s.Without(func(o Owner) bool { return o == m.Owner })
	m.Out = s.InEffect().Out
	switch {
	case m.Kind == "":
		return rest
	case isWindow(m.Owner):
		return append(rest, m)
	case isDiscovery(m.Owner):
		return slices.Insert(rest, len(rest.Without(isWindow)), m)
	}
	return slices.Insert(rest, 0, m)
}

// Without returns the set without the admin states of some owners.
func (s AdminStateSet) Without(ends func(Owner) bool) AdminStateSet {
	return slices.DeleteFunc(slices.Clone(s), func(m AdminState) bool { return ends(m.Owner) })
}

// Drained returns the set of a server that has left the kernel's table.
func (s AdminStateSet) Drained(at time.Time) AdminStateSet {
	drained := slices.Clone(s)
	for i := range drained {
		drained[i].Out = at
	}
	return drained
}

// ResumedByOperator returns what luavs resume leaves. It ends all commands or, if there are none, the admin state of
// the source. It never ends that of a window or a closure.
func (s AdminStateSet) ResumedByOperator() AdminStateSet {
	return s.withoutFirstOf(isCommand, isSource)
}

// Resumed returns what a resume of the policy leaves.
func (s AdminStateSet) Resumed(r Resumption) AdminStateSet {
	switch {
	case r.Owner != "":
		return s.With(AdminState{Owner: r.Owner})
	case r.All:
		return s.ResumedByOperator()
	case r.OwnOnly:
		return s.Without(isPolicy)
	}
	return s.ResumedByPolicy()
}

// ResumedByPolicy returns what a bare rs:resume() leaves in luavs eval, or in a handler of an event about that server.
// It ends the policy's own admin states. If there are none, it acts as luavs resume, except on named owners.
func (s AdminStateSet) ResumedByPolicy() AdminStateSet {
	return s.withoutFirstOf(isPolicy, isUnnamedCommand, isSource)
}

// withoutFirstOf ends the admin states of the first group of owners that has any.
func (s AdminStateSet) withoutFirstOf(groups ...func(Owner) bool) AdminStateSet {
	for _, group := range groups {
		if rest := s.Without(group); len(rest) < len(s) {
			return rest
		}
	}
	return s
}

func isCommand(o Owner) bool        { return !o.IsDerived() && o.Kind() != OwnerClosure }
func isUnnamedCommand(o Owner) bool { return isCommand(o) && o == o.Kind() }
func isWindow(o Owner) bool         { return o.Kind() == OwnerWindow }
func isSource(o Owner) bool         { return o == OwnerSource }
func isDiscovery(o Owner) bool      { return isSource(o) || o == OwnerSerf }

// isPolicy includes remedies, because a policy may drain in a remedy and resume in a handler, or the reverse.
func isPolicy(o Owner) bool { return o == OwnerPolicy || o == OwnerRemedy }

// deliveryTime is how much later than its deadline was computed an admin state may begin: it travels to the loop first,
// and perhaps to another director.
const deliveryTime = time.Second

// Continuing returns a new admin state as it applies to a server that has this set. Where m has no deadline or does
// not wait for sessions, it inherits that from an existing admin state of the same kind.
func (s AdminStateSet) Continuing(m AdminState, now time.Time) AdminState {
	own := s.Of(m.Owner)
	m.Since = now
	// Repeating a command does not restart the admin state.
	if own.Kind == m.Kind {
		m.Since = own.Since
	}
	if old := cmp.Or(own, s.InEffect()); old.Kind == m.Kind {
		m.Until = cmp.Or(m.Until, old.Until)
		m.Sessions = m.Sessions || old.Sessions
	}
	return m
}

// Renewed returns the admin state that results when a policy sets next on a server that has this set, and whether that
// changes anything. A job repeats its call at every run, so a deadline moves back only if it is longer than the one
// that the owner's admin state was given.
func (s AdminStateSet) Renewed(next AdminState, now time.Time) (m AdminState, isChange bool) {
	own := s.Of(next.Owner)
	if own.Kind != next.Kind {
		return next, true
	}
	if next.Until.IsZero() || repeatsDeadline(own, next.Until, now) {
		next.Until = own.Until
	}
	hasSameTimes := next.Until.Equal(own.Until) && next.Expires.Equal(own.Expires) && next.Grace == own.Grace
	gainsSessions := next.Sessions && !own.Sessions
	hasSameReasons := next.Why == own.Why && next.RollStopped == own.RollStopped
	return next, !hasSameTimes || gainsSessions || !hasSameReasons
}

// repeatsDeadline reports whether a deadline is later than that of an admin state only because time has passed.
func repeatsDeadline(m AdminState, deadline, now time.Time) bool {
	if m.Until.IsZero() || deadline.Before(m.Until) {
		return false
	}
	requested, granted := deadline.Sub(now), m.Until.Sub(m.Since)
	return requested <= granted+deliveryTime
}
