package control

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/control/operator"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// The result of a command is read after the cycle that has acted on it, so it shows the effect.

// results returns the servers that the command has changed, as they are now.
func (r *commandRun) results() (changed []request.Result) {
	if r.IsForWholeService() {
		return r.wholeServiceResults()
	}
	for _, t := range r.applied {
		warnings := t.warnings
		if tooFew := r.left[t.ServiceKey].warning(t.ServiceLabel()); tooFew != "" {
			warnings = slices.Insert(warnings, 0, tooFew)
		}
		if t.NameWarning != "" {
			warnings = slices.Insert(warnings, 0, t.NameWarning)
		}
		result := t.current()
		if t.Removed && r.TakesOut() {
			// The command may have made it leave already.
			result.State = r.AdminState(time.Now()).State(result.State)
		}
		result.Warning = strings.Join(warnings, "\n")
		changed = append(changed, result)
	}
	return changed
}

// current describes the target's present state to the operator who has changed a setting.
func (t commandTarget) current() request.Result {
	result := request.Result{
		Service: t.Service, Server: t.Addr, Name: t.Server, Weight: t.newWeight, Removed: t.Removed,
	}
	if t.ServiceKey.IsMonitor() {
		result.Monitor = t.Name
	}
	var view *model.ServiceView
	var hint string
	var isInTable bool
	// The command has been carried out, so its result is read even if the caller has given up. With this context, read
	// cannot fail; if the loop has stopped, view stays nil.
	t.loop.read(context.Background(), func() {
		if s := t.service(); s != nil {
			view = s.currentView()
			hint = s.hintForAdminState(s.adminStateOf(t.Address), view)
			isInTable = plan.DestinationAt(s.entry.Actual, t.Address) != nil
		}
	})
	if view == nil {
		return result
	}

	if srv := view.Server(t.Address); srv != nil {
		result.State = srv.State
		result.Reason = srv.Reason
		result.Active = srv.Active
		result.Until = srv.AdminState.Until
	} else if t.Removed {
		result.Reason = "it has been removed from the virtual server"
	} else if t.Absent {
		result.Reason = "its source does not list it at present"
	}
	if t.activeBefore != nil {
		if isInTable {
			result.Active = *t.activeBefore
		} else {
			result.CutOff = *t.activeBefore
		}
	}

	compareAddr := func(d model.Drain, addr netip.AddrPort) int { return d.Destination.Addr.Compare(addr) }
	at, isDraining := slices.BinarySearchFunc(view.Draining, t.Address, compareAddr)
	if isDraining {
		result.Until = view.Draining[at].Until
		result.Sessions = view.Draining[at].Sessions
	}
	if result.State.IsTakenOut() {
		result.Hint = hint
	}
	return result
}

// countConnections notes the active connections of the targets of one loop, and must run in that loop.
func countConnections(l *policyLoop, targets []commandTarget) {
	var keys []ipvs.ServiceKey
	for _, t := range targets {
		keys = append(keys, t.ServiceKey)
	}
	entries := currentEntries(l, keys)
	for i, t := range targets {
		entry := entries[t.ServiceKey]
		if t.Address == override.AllServers {
			targets[i].entryBefore = entry
		} else if d := plan.DestinationAt(entry, t.Address); d != nil {
			targets[i].activeBefore = new(d.Active)
		}
	}
}

// currentEntries returns the kernel's entries of some services, and must run in their loop. It asks the kernel, because
// the last reading may be as old as the resync interval.
func currentEntries(l *policyLoop, keys []ipvs.ServiceKey) map[ipvs.ServiceKey]*ipvs.Entry {
	entries := map[ipvs.ServiceKey]*ipvs.Entry{}
	for _, key := range keys {
		if s := l.services.declared[key]; s != nil && !key.IsMonitor() {
			entries[key] = s.entry.Actual
		}
	}
	if len(entries) == 0 {
		return nil
	}
	// After an error the last reading has to do. The next resync reports the error.
	table, _ := l.table.Table(slices.Collect(maps.Keys(entries))...)
	for _, e := range table {
		entries[e.ServiceKey] = &e
	}
	return entries
}

const (
	// decisionPatience is how long the result of close waits for the policy functions to say what clients get instead,
	// and decisionPoll is how often it looks.
	decisionPatience = time.Second
	decisionPoll     = 10 * time.Millisecond
)

// wholeServiceResults describes the virtual servers that a command has closed or reopened.
func (r *commandRun) wholeServiceResults() (changed []request.Result) {
	deadline := time.Now().Add(decisionPatience)
	for _, t := range r.applied {
		result, isDecided := r.wholeServiceResult(t)
		for !isDecided && r.Do == request.DoClose && time.Now().Before(deadline) {
			time.Sleep(decisionPoll)
			result, isDecided = r.wholeServiceResult(t)
		}
		changed = append(changed, result)
	}
	return changed
}

// wholeServiceResult describes one virtual server, and reports whether its rotation is final.
func (r *commandRun) wholeServiceResult(t commandTarget) (result request.Result, isDecided bool) {
	result = request.Result{Service: t.Service, Name: t.Name, Server: status.AllServers}
	var current *status.ServiceStatus
	var guests []string
	// The command has been carried out, so its result is read even if the caller has given up. With this context, read
	// cannot fail; if the loop has stopped, current stays nil.
	t.loop.read(context.Background(), func() {
		s := t.service()
		if s == nil {
			return
		}
		current = new(t.loop.reading(s).Status())
		if r.Do == request.DoClose {
			result.Hint = closureHint(s, current.View)
			noteConnections(s, &result, t.entryBefore)
			guests = undeclaredGuests(s)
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
	if r.Do == request.DoClose {
		result.Warning = operator.ClosureWarnings(current, guests, t.AdminStates.Of(model.OwnerClosure))
	}
	return result, !current.View.Deciding
}

// closureHint says what becomes of the clients that a service had when it was closed.
func closureHint(s *service, v *model.ServiceView) string {
	if s.isSticky() {
		return "persistence returns known clients to the real servers until those are removed; --deadline limits that time"
	}
	return v.Hint
}

// noteConnections says what becomes of the connections that the real servers had in the kernel's entry before a closure.
func noteConnections(s *service, result *request.Result, before *ipvs.Entry) {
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
func undeclaredGuests(s *service) (addrs []string) {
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
