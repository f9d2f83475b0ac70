package operator

import (
	"math"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// A Command is a [request.Submission] with the methods that interpret it. Most of them need a valid one.
type Command struct{ request.Submission }

// A handling says which servers a verb is for, and which of their settings it changes.
type handling struct {
	scope verbScope
	sets  override.Setting
}

// handlings has each of [request.Verbs]. The rows have no field names, so that one with a missing column does not
// compile.
var handlings = map[string]handling{
	request.DoDrain:       {everyMatch, override.AdminStates},
	request.DoMaintenance: {everyMatch, override.AdminStates},
	request.DoResume:      {resumableMatches, override.AdminStates},
	request.DoWeight:      {oneAddress, override.Weight},
	request.DoForce:       {everyMatch, override.Force},
	request.DoAdd:         {newAddress, override.Membership},
	request.DoRemove:      {oneAddress, override.Membership},
	request.DoClose:       {wholeService, override.AdminStates},
	request.DoReopen:      {wholeService, override.AdminStates},
}

// A verbScope says which of the servers that [request.Command.Server] matches a command is for.
type verbScope int

const (
	// oneAddress makes it an error to match several addresses, unless [request.Command.All] is set.
	oneAddress verbScope = iota
	// everyMatch selects all matches, such as all ports of a machine.
	everyMatch
	// resumableMatches selects the matches that are drained, in maintenance or forced.
	resumableMatches
	// newAddress selects an address in one service, which need not be a server yet.
	newAddress
	// wholeService selects no server, but each virtual server that [request.Command.Service] names.
	wholeService
)

// Sets returns the setting that the command changes.
func (c Command) Sets() override.Setting { return handlings[c.Do].sets }

// IsForWholeService reports whether the targets of the command are virtual servers.
func (c Command) IsForWholeService() bool { return handlings[c.Do].scope == wholeService }

// IsLease reports whether this is the command with which "luavs roll" changes its lease. A lease is for a service and
// changes no server, so it has no row in handlings and no entry in the event history.
func (c Command) IsLease() bool {
	do := override.LeaseVerb(c.Do)
	return do == override.DoAcquire || do == override.DoRelease
}

// owner returns the owner of the admin state that the command sets or ends.
func (c Command) owner() model.Owner {
	if c.Owner == "" {
		return model.OwnerOperator
	}
	return model.OwnerOperator.Named(c.Owner)
}

// Author returns who gives the command, and why.
func (c Command) Author() override.Author {
	return override.Author{Owner: c.owner(), By: c.By, Why: textfmt.OneLine(c.Why)}
}

// AdminState returns the drain or maintenance that a valid command requests.
func (c Command) AdminState(now time.Time) model.AdminState {
	m := model.AdminState{
		Kind: model.AdminKind(c.Do), Owner: c.owner(), Why: textfmt.OneLine(c.Why), By: c.By, Sessions: c.Sessions,
	}
	if d, err := schedule.ParseDuration(c.Deadline); err == nil {
		m.Until = now.Add(d)
	}
	if d, err := schedule.ParseDuration(c.For); err == nil {
		m.Expires = now.Add(d)
	}
	if d, err := schedule.ParseDuration(c.Grace); err == nil {
		m.Grace = d
	}
	return m
}

// AdminStateOn returns the drain or maintenance that a valid command gives a server that has some already. An amendment
// returns one without a kind unless there is exactly one to amend.
func (c Command) AdminStateOn(all model.AdminStateSet, now time.Time) model.AdminState {
	asked := c.AdminState(now)
	if c.Amends == nil {
		return asked
	}
	chosen := all.Without(func(o model.Owner) bool {
		return o.Kind() != model.OwnerOperator || !slices.Contains(c.Amends.Owners, o)
	})
	if len(chosen) != 1 {
		return model.AdminState{}
	}
	m := chosen[0]
	m.Until = asked.Until
	if c.Amends.Kind {
		m.Kind, m.By = asked.Kind, asked.By
	}
	if c.Amends.Why {
		m.Why, m.By = asked.Why, asked.By
	}
	if c.Amends.For {
		m.Expires = asked.Expires
	}
	return m
}

// Closure returns the admin state that a valid close requests. It counts from now even if it is repeated, because that
// shows that it was not forgotten.
func (c Command) Closure(now time.Time) model.AdminState {
	m := c.AdminState(now)
	m.Kind, m.Owner, m.Since = model.AdminMaintenance, model.OwnerClosure, now
	return m
}

// Reserve returns how many servers of a service a valid command must leave in rotation.
func (c Command) Reserve(decl *model.Service) model.Reserve {
	if keep, err := model.ParseReserve(c.Keep); err == nil {
		return keep
	}
	return decl.Keep
}

const wholePercent = 100

// WeightFor returns the weight that a valid command of that verb gives a server.
func (c Command) WeightFor(declared int) int {
	switch {
	case c.Reset:
		return declared
	case c.Percent != nil:
		return int(min(check.RoundWeight(float64(declared)**c.Percent/wholePercent), math.MaxInt32))
	}
	return *c.Weight
}

// Force returns the override that a valid force gives a server.
func (c Command) Force(t Target) model.Override {
	// A valid command has a duration.
	lasts, _ := schedule.ParseDuration(c.For)
	return model.Override{Do: override.DoForce, For: lasts, UnlessDead: t.isBystander}
}

// endsOwnOnly reports whether a resume ends only the admin state of its own owner, and leaves all others in place.
func (c Command) endsOwnOnly() bool { return c.Owner != "" || c.OwnOnly }

// Resumed returns the admin states that remain on a server after the command has resumed it.
func (c Command) Resumed(all model.AdminStateSet) model.AdminStateSet {
	if c.endsOwnOnly() {
		// An admin state without a kind removes the admin state of its owner.
		return all.With(model.AdminState{Owner: c.owner()})
	}
	return all.ResumedByOperator()
}

// EndsForce reports whether a resume ends a force of a server. A resume with an owner ends only what that has set.
func (c Command) EndsForce(t Target) bool { return t.IsForced && c.Owner == "" }
