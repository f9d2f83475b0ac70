package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// An operator or a policy closes a whole service with a maintenance of [override.AllServers]. This file issues and ends
// that command, and admin_state_closure.go follows it.

// wholeServiceTargets returns a target for each virtual server that a command closes or reopens, each once. It fails if
// the command cannot be carried out for one of its names.
func (c command) wholeServiceTargets(ctx context.Context, loops loopSet) (all []commandTarget, err error) {
	needsClosure := c.Do == request.DoReopen && !c.Repeat
	for _, name := range c.ServiceNames() {
		named, err := c.wholeServicesNamed(ctx, loops, name)
		if err == nil && needsClosure {
			err = checkReopenable(named)
		}
		if err != nil {
			return nil, err
		}
		for _, t := range named {
			isSame := func(other commandTarget) bool { return other.key == t.key }
			if !slices.ContainsFunc(all, isSame) {
				all = append(all, t)
			}
		}
	}
	if !needsClosure {
		return all, nil
	}

	// One that is open already is as the operator wants it, and must not keep the others closed.
	closed := filter(all, isClosedByCommand)
	if len(closed) == 0 {
		return nil, fmt.Errorf("%s is not closed", listNames(all, commandTarget.serviceLabel))
	}
	return closed, nil
}

// wholeServicesNamed returns a target for each virtual server that a name stands for, or an error if there is none.
func (c command) wholeServicesNamed(ctx context.Context, loops loopSet, name string) ([]commandTarget, error) {
	named, err := collectWith(ctx, loops, everyServer, func(l *policyLoop, _ serverFilter) (all []commandTarget) {
		for _, found := range l.servicesNamed(name) {
			key := serverKey{found.key, override.AllServers}
			s := l.services.declared[found.key]
			closure := s.describeClosure(time.Now())
			all = append(all, commandTarget{serverRef: found.serverRef, key: key, adminStates: s.commands.Closures(), closure: closure})
		}
		return c.visible(all)
	})
	if err == nil && len(named) == 0 {
		return nil, fmt.Errorf("unknown virtual server %q; give a name, an address or a VIP from luavs status", textfmt.OneLine(name))
	}
	return named, err
}

func isClosedByCommand(t commandTarget) bool { return len(t.adminStates) > 0 }

// checkReopenable returns an error if only windows close the virtual servers of one name, because reopen cannot end those.
func checkReopenable(named []commandTarget) error {
	if slices.ContainsFunc(named, isClosedByCommand) {
		return nil
	}
	for _, t := range named {
		if t.closure != nil {
			return fmt.Errorf("%s is closed by %s; wait until that expires, or end it with luavs pause", t.serviceLabel(), t.closure.Owner)
		}
	}
	return nil
}

// checkClosable returns an error that matches [model.ErrKeep] if one of the targets must keep servers in rotation. It
// must run in their loop.
func (c command) checkClosable(targets []commandTarget) error {
	for _, t := range targets {
		s := t.loop.services.declared[t.key.service]
		keep := c.reserve(s.decl)
		if keep.Amount > 0 && len(s.currentSupply().dependable) > 0 {
			return fmt.Errorf("%w: %s would have no server in rotation, but keep is %v; "+
				"nothing was changed; to close it anyway, add --keep 0", model.ErrKeep, t.serviceLabel(), keep)
		}
	}
	return nil
}

// closure returns the admin state that a valid close requests. It counts from now even if it is repeated, because that
// shows that it was not forgotten.
func (c command) closure(now time.Time) model.AdminState {
	m := c.adminState(now)
	m.Kind, m.Owner, m.Since = model.AdminMaintenance, model.OwnerClosure, now
	return m
}

func (c command) applyClose(s *service, t commandTarget) error {
	c.addToHistory(t)
	closure := s.continuingClosure(c.closure(time.Now()))
	t.loop.putCommand(s, override.OfAdminState(override.AllServers, closure))
	return nil
}

// applyReopen also ends the closure of the policy, as a resume ends its drains.
func (c command) applyReopen(s *service, t commandTarget) error {
	closures := s.commands.Closures()
	if len(closures) > 0 {
		c.addToHistory(t)
	}
	for _, m := range closures {
		t.loop.endCommand(s, closureKey(m.Owner), c.author())
	}
	return nil
}

// continuingClosure returns a closure as it replaces that of m.Owner, whose deadline stays unless m has one.
func (s *service) continuingClosure(m model.AdminState) model.AdminState {
	m.Until = cmp.Or(m.Until, s.commands.Closures().Of(m.Owner).Until)
	return m
}

func (c *policyAPI) Close(ctx context.Context, key ipvs.ServiceKey, m model.AdminState) error {
	return c.savedCommand(ctx, key, func(l *loop, s *service) error {
		if key.IsMonitor() {
			return errors.New("a monitor has no clients, so it cannot be closed")
		}
		m.Kind, m.Owner, m.By = model.AdminMaintenance, model.OwnerPolicyClosure, l.policyAuthor().By
		l.settleRuns(s)
		k := closureKey(m.Owner)
		earlier := s.commands.Get(k)
		now, before := time.Now(), s.commands.Closures()
		own := before.Of(m.Owner)
		// A job may repeat its call at every run, which must not fill the event history.
		if own.Kind == "" {
			l.events.events.Add(l.name, s.subject(nil), history.Close, m.Why, cmp.Or(m.By, history.ByPolicy))
		}
		// Nor must it postpone the deadline or the page, which both count from Since.
		m.Since = cmp.Or(own.Since, now)
		if losesItsEnd := m.Expires.IsZero() && !own.Expires.IsZero(); losesItsEnd {
			m.Since = now
		}
		renewed, isChange := before.Renewed(m, now)
		if isChange {
			l.putCommand(s, override.OfAdminState(override.AllServers, s.continuingClosure(renewed)))
		}
		s.commands.Attribute(k, earlier, responsibleForClosure(m, model.RunOf(ctx)))
		return nil
	})
}

// responsibleForClosure returns the caller if a warning is due should it not finish, and otherwise nil. A closure with
// a duration ends by itself. That of a remedy or a roll belongs to no run, because their interruption ends their admin
// states, and would reopen a site in the middle of its repair.
func responsibleForClosure(m model.AdminState, caller *model.Run) *model.Run {
	if caller == nil || caller.Kind != model.RunPlain || !m.Expires.IsZero() {
		return nil
	}
	return caller
}

func (c *policyAPI) Reopen(ctx context.Context, key ipvs.ServiceKey) (*model.Closure, error) {
	var remaining *model.Closure
	err := c.savedCommand(ctx, key, func(l *loop, s *service) error {
		own, author := closureKey(model.OwnerPolicyClosure), l.policyAuthor()
		if s.commands.Get(own) != nil {
			l.events.events.Add(l.name, s.subject(nil), history.Reopen, "", cmp.Or(author.By, history.ByPolicy))
			l.endCommand(s, own, author)
		}
		remaining = s.describeClosure(time.Now())
		return nil
	})
	if err != nil {
		return nil, err
	}
	return remaining, nil
}
