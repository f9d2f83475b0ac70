package model

import (
	"strings"

	"luavs/engine/journal"
)

// An Owner is who keeps a server out of rotation with a [Mark]. Each owner has at most one mark on a
// server, and the server is out until all marks have ended. Its text is a kind, and optionally a space and a name.
type Owner string

// The kinds of owners.
const (
	OwnerOperator Owner = "operator"
	OwnerPolicy   Owner = "policy"
	OwnerRemedy   Owner = "remedy"
	OwnerSerf     Owner = "serf" // the Serf event pause
	OwnerSource   Owner = "source"
	OwnerWindow   Owner = "window"
)

// The names of the operators that own the drains of luavs roll.
const (
	RunningRollPrefix = "roll-"        // followed by random text
	StoppedRoll       = "stopped-roll" // has the servers that a roll has left out of rotation
)

// The values of [Mark.By] that do not name an operator.
const (
	BySource   = journal.BySource
	BySerf     = journal.BySerf
	ByPolicyOn = journal.ByPolicyOn // followed by the name of a director
)

// MaxOwnerName is the length limit for the name of an owner, in bytes.
const MaxOwnerName = 64

// Named returns a separate owner of the same kind, such as "window backup".
func (o Owner) Named(name string) Owner { return o.Kind() + " " + Owner(name) }

// Kind returns the owner without its name.
func (o Owner) Kind() Owner {
	kind, _, _ := strings.Cut(string(o), " ")
	return Owner(kind)
}

// Name returns the owner without its kind.
func (o Owner) Name() string {
	_, name, _ := strings.Cut(string(o), " ")
	return name
}

// IsRunningRoll reports whether the owner is a luavs roll that has not said that it has stopped.
func (o Owner) IsRunningRoll() bool {
	return o.Kind() == OwnerOperator && strings.HasPrefix(o.Name(), RunningRollPrefix)
}

// IsDerived reports whether each director derives the marks of this owner from its own policy. Such marks
// are not replicated. All others are set by a command.
func (o Owner) IsDerived() bool { return o.Kind() == OwnerSource || o.Kind() == OwnerWindow }

// OwnerBy returns the owner that a value of [Mark.By] implies. Versions before 0.3.0 record no owner.
func OwnerBy(by string) Owner {
	switch {
	case by == "", strings.HasPrefix(by, ByPolicyOn):
		return OwnerPolicy
	case by == BySource:
		return OwnerSource
	case by == BySerf:
		return OwnerSerf
	}
	return OwnerOperator
}

// Owners returns who keeps the server out of rotation.
func (v *ServerView) Owners() []Owner {
	if v.Mark.Kind == "" {
		return nil
	}
	owners := []Owner{v.Mark.Owner}
	for _, m := range v.OtherMarks {
		owners = append(owners, m.Owner)
	}
	return owners
}
