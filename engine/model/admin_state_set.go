package model

import (
	"slices"
	"time"
)

// This file has the rules for a server that several owners drain or keep in maintenance: which admin state is in
// effect, and which admin states a resume ends.
//
// A server is out of rotation while any owner has an admin state on it.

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
