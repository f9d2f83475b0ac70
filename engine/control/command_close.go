package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// An operator or a policy closes a whole service with a maintenance of [override.AllServers]. This file issues and ends
// that command, and tells the operator what it has done. admin_state_closure.go follows it.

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

const (
	// decisionPatience is how long the result of close waits for the policy functions to say what clients get instead,
	// and decisionPoll is how often it looks.
	decisionPatience = time.Second
	decisionPoll     = 10 * time.Millisecond
)

// wholeServiceResults describes the virtual servers that a command has closed or reopened.
func (c command) wholeServiceResults(applied []commandTarget) (changed []request.Result) {
	deadline := time.Now().Add(decisionPatience)
	for _, t := range applied {
		result, isDecided := c.wholeServiceResult(t)
		for !isDecided && c.Do == request.DoClose && time.Now().Before(deadline) {
			time.Sleep(decisionPoll)
			result, isDecided = c.wholeServiceResult(t)
		}
		changed = append(changed, result)
	}
	return changed
}

// wholeServiceResult describes one virtual server, and reports whether its rotation is final.
func (c command) wholeServiceResult(t commandTarget) (result request.Result, isDecided bool) {
	result = request.Result{Service: t.Service, Name: t.Name, Server: status.AllServers}
	var current *status.ServiceStatus
	var guests []string
	// The command has been carried out, so its result is read even if the caller has given up. With this context, read
	// cannot fail; if the loop has stopped, current stays nil.
	t.loop.read(context.Background(), func() {
		s := t.loop.services.declared[t.key.service]
		if s == nil {
			return
		}
		current = new(t.loop.reading(s).Status())
		if c.Do == request.DoClose {
			result.Hint = s.closureHint(current.View)
			s.noteConnections(&result, t.entryBefore)
			guests = s.undeclaredGuests()
		}
	})
	if current == nil {
		return result, true
	}

	if current.Closure == nil {
		result.State = model.StateUp
		result.Reason = t.Name + " is open"
		if current.Reopening {
			result.State = model.StateUnknown
			result.Reason += "; its servers get clients once they pass their checks"
		}
		return result, true
	}
	result.State = model.StateMaintenance
	result.Reason = t.Name + " is " + assess.ClosureText(current)
	if c.Do == request.DoClose {
		result.Warning = closureWarnings(current, guests, t.adminStates.Of(model.OwnerClosure))
	}
	return result, !current.View.Deciding
}

// closureHint says what becomes of the clients that a service had when it was closed.
func (s *service) closureHint(v *model.ServiceView) string {
	if s.isSticky() {
		return "persistence returns known clients to the real servers until those are removed; --deadline limits that time"
	}
	return v.Hint
}

// noteConnections says what becomes of the connections that the real servers had in the kernel's entry before a closure.
func (s *service) noteConnections(result *request.Result, before *ipvs.Entry) {
	for _, srv := range s.roster.All() {
		d := plan.DestinationAt(before, srv.Addr())
		switch {
		case d == nil:
		case plan.DestinationAt(s.entry.Actual, d.Addr) == nil:
			result.CutOff += d.Active
		default:
			result.Active += d.Active
		}
	}
	for _, d := range s.drains.Draining() {
		if s.roster.Find(d.Destination.Addr) != nil {
			result.Until = schedule.Latest(result.Until, d.Until)
		}
	}
}

// undeclaredGuests returns the addresses in rotation that are neither real servers nor a declared sorry server or page.
// A closure cannot keep them out, although they may be the site itself, as the servers of a monitor are.
func (s *service) undeclaredGuests() (addrs []string) {
	for _, member := range s.members {
		isMember := func(d ipvs.Destination) bool { return d.Addr == member.Addr }
		isSorry := slices.ContainsFunc(s.decl.SorryServers, isMember) || s.decl.IsSorryPage(member.Addr)
		isGuest := s.roster.Find(member.Addr) == nil
		if hasWeight(member) && isGuest && !isSorry {
			addrs = append(addrs, member.Addr.String())
		}
	}
	return addrs
}

// closureWarnings returns what an operator should know who has closed a service, and perhaps replaced an earlier closure.
func closureWarnings(s *status.ServiceStatus, guests []string, replaced model.AdminState) string {
	var lines []string
	isRefused := !slices.ContainsFunc(s.View.Serving(), hasWeight)
	switch {
	case s.Foreign:
		lines = append(lines, s.Name+" belongs to another program, so its clients are not affected")
	case isRefused && !s.View.Deciding:
		lines = append(lines, "clients of "+s.Name+" will be refused; "+
			"to show a maintenance page, declare it as sorry_server or sorry_page, and not among the backups")
	case len(guests) > 0 && !s.View.Deciding:
		lines = append(lines, "the policy function of "+s.Name+" still selects "+shortList(guests)+
			"; unless that is your maintenance page, make the function test vs.closed")
	}
	if s.Closure.Expires.IsZero() {
		lines = append(lines, "this closure has no end, so it counts as an outage after an hour; to prevent that, add --for")
	}
	if replaced.Kind != "" && replaced.Expires.IsZero() && !s.Closure.Expires.IsZero() {
		lines = append(lines, "this replaces "+override.Describe(model.AdminStateSet{replaced})+", which had no end")
	}
	return strings.Join(lines, "\n")
}
