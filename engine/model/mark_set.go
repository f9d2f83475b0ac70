package model

import (
	"slices"
	"time"
)

// A MarkSet has the marks of one server, one for each owner. The first is in effect: it determines the state,
// the reason and the deadline. The commands of operators and the policy come first, from newest to oldest,
// then the marks of service discovery, and then those of windows.
// A MarkSet never changes, so views may share it.
type MarkSet []Mark

// InEffect returns the first mark, or the zero Mark.
func (s MarkSet) InEffect() Mark {
	if len(s) == 0 {
		return Mark{}
	}
	return s[0]
}

// Others returns the marks that are not in effect.
func (s MarkSet) Others() []Mark {
	if len(s) <= 1 {
		return nil
	}
	return s[1:]
}

// Of returns the mark of an owner, or the zero Mark.
func (s MarkSet) Of(owner Owner) Mark {
	for _, m := range s {
		if m.Owner == owner {
			return m
		}
	}
	return Mark{}
}

// With returns the set with m in place of its owner's mark. If m has no kind, that mark ends.
func (s MarkSet) With(m Mark) MarkSet {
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

// Without returns the set without the marks of some owners.
func (s MarkSet) Without(ends func(Owner) bool) MarkSet {
	return slices.DeleteFunc(slices.Clone(s), func(m Mark) bool { return ends(m.Owner) })
}

// Drained returns the set of a server that has left the kernel's table.
func (s MarkSet) Drained(at time.Time) MarkSet {
	drained := slices.Clone(s)
	for i := range drained {
		drained[i].Out = at
	}
	return drained
}

// ResumedByOperator returns what luavs resume leaves. It ends all commands or, if there are none, the
// mark of the source. It never ends that of a window or a closure.
func (s MarkSet) ResumedByOperator() MarkSet { return s.withoutFirstOf(isCommand, isSource) }

// Resumed returns what a resume of the policy leaves.
func (s MarkSet) Resumed(r Resumption) MarkSet {
	switch {
	case r.Owner != "":
		return s.With(Mark{Owner: r.Owner})
	case r.All:
		return s.ResumedByOperator()
	case r.OwnOnly:
		return s.Without(isPolicy)
	}
	return s.ResumedByPolicy()
}

// ResumedByPolicy returns what a bare rs:resume() leaves in luavs eval, or in a handler of an event about that server.
// It ends the policy's own marks. If there are none, it acts as luavs resume, except on named owners.
func (s MarkSet) ResumedByPolicy() MarkSet {
	return s.withoutFirstOf(isPolicy, isUnnamedCommand, isSource)
}

// withoutFirstOf ends the marks of the first group of owners that has any.
func (s MarkSet) withoutFirstOf(groups ...func(Owner) bool) MarkSet {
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
