package control

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A commandRun carries out one operator command in the loops of the servers that it names.
type commandRun struct {
	command
	// applied holds the targets that have been changed so far.
	applied []commandTarget
	// left is the capacity that the command leaves in each service that has clients.
	left map[ipvs.ServiceKey]capacity
	// warnings tell the operator, for each server, what the command has undone or could not undo.
	warnings map[serverKey][]string
}

// execute applies the command to all targets, or to none if one of their loops refuses it.
//
// It enters the loop of the first target, checks the limits there, and recurses for the other loops before it changes
// anything. Each loop is therefore blocked between its check and its change, so nothing can invalidate the check. This
// cannot deadlock, because commands run one at a time and loops wait for each other nowhere else.
func (r *commandRun) execute(ctx context.Context, targets []commandTarget) error {
	if len(targets) == 0 {
		return nil
	}
	l := targets[0].loop
	own := filter(targets, func(t commandTarget) bool { return t.loop == l })
	others := filter(targets, func(t commandTarget) bool { return t.loop != l })
	return l.doBeforeCycle(ctx, func() error {
		if err := r.checkLimits(l, own); err != nil {
			return err
		}
		if err := r.execute(ctx, others); err != nil {
			return err
		}
		if r.TakesOut() || r.Do == request.DoRemove || r.Do == request.DoClose {
			countConnections(l, own)
		}
		return r.applyAll(own)
	})
}

// currentEntries returns the kernel's entries of some services, and must run in their loop. It asks the kernel, because
// the last reading may be as old as the resync interval.
func (l *policyLoop) currentEntries(keys []ipvs.ServiceKey) map[ipvs.ServiceKey]*ipvs.Entry {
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

// countConnections notes the active connections of the targets of one loop, and must run in that loop.
func countConnections(l *policyLoop, targets []commandTarget) {
	var keys []ipvs.ServiceKey
	for _, t := range targets {
		keys = append(keys, t.key.service)
	}
	entries := l.currentEntries(keys)
	for i, t := range targets {
		entry := entries[t.key.service]
		if t.key.addr == override.AllServers {
			targets[i].entryBefore = entry
		} else if d := plan.DestinationAt(entry, t.key.addr); d != nil {
			targets[i].activeBefore = new(d.Active)
		}
	}
}

// applyAll carries out the command for the targets of one loop. It must run in that loop.
func (r *commandRun) applyAll(targets []commandTarget) error {
	for _, t := range targets {
		if err := r.apply(&t); err != nil {
			return err
		}
		r.applied = append(r.applied, t)
	}
	return nil
}

// checkLimits returns an error if taking the targets of one loop out of rotation would leave too few servers, or the
// store of commands refuses it, or if they must not be forced. It must run in that loop.
func (r *commandRun) checkLimits(l *policyLoop, targets []commandTarget) error {
	if r.Do == request.DoForce {
		return checkForce(l, targets)
	}
	if r.Do == request.DoClose {
		return r.checkClosable(targets)
	}
	if !r.TakesOut() {
		return nil
	}
	leaving := map[*service]map[netip.AddrPort]bool{}
	for _, t := range targets {
		s := l.services.declared[t.key.service]
		m := r.adminStateOn(s.allAdminStates(t.key.addr), time.Now())
		if m.Kind == "" {
			return fmt.Errorf("choose one drain or maintenance that %s still has", t.serverLabel())
		}
		if err := s.commands.Admit(t.key.addr, m, l.groupStatus); err != nil {
			return err
		}
		if leaving[s] == nil {
			leaving[s] = map[netip.AddrPort]bool{}
		}
		leaving[s][t.key.addr] = true
	}

	for s := range l.services.inOrder() {
		if leaving[s] == nil {
			continue
		}
		left := s.capacityWithout(leaving[s])
		if err := s.checkReserve(r.reserve(s.decl), left); err != nil {
			return err
		}
		if !s.decl.Spec.IsMonitor() {
			r.left[s.key()] = left
		}
	}
	return nil
}

// reserve returns how many servers of a service a valid command must leave in rotation.
func (c command) reserve(decl *model.Service) model.Reserve {
	if keep, err := model.ParseReserve(c.Keep); err == nil {
		return keep
	}
	return decl.Keep
}

// apply carries out the command for one server, and notes a new weight in t. It must run in the server's loop.
func (r *commandRun) apply(t *commandTarget) error {
	v := handlings[r.Do]
	s := t.loop.services.declared[t.key.service]
	if v.scope == wholeService {
		return v.apply(r.command, s, *t)
	}
	before := s.allAdminStates(t.key.addr)

	// If the server was removed since the targets were chosen, the removal would have ended the command anyway.
	mayBeAbsent := slices.Contains(s.commands.SettableWhileAbsent(t.key.addr), v.sets)
	isGone := s.roster.Find(t.key.addr) == nil && v.scope != newAddress && !mayBeAbsent
	isResumedAlready := r.Repeat && len(r.resumed(before)) == len(before) && !r.endsForce(*t)
	if isGone || isResumedAlready {
		return nil
	}
	if v.sets == override.Weight {
		r.warnings[t.key] = append(r.weightWarnings(s, *t), r.roundingWarnings(s, *t)...)
		if t.removed {
			const advice = " has been removed, so the weight applies only if it returns; to take it out now, use luavs drain"
			r.warnings[t.key] = append(r.warnings[t.key], t.serverLabel()+advice)
		}
		t.newWeight = new(r.weight(s.declaredWeight(t.key.addr)))
	}
	if err := v.apply(r.command, s, *t); err != nil {
		return err
	}
	switch v.sets {
	case override.AdminStates:
		after := s.allAdminStates(t.key.addr)
		// Whoever amends a command has chosen that very one.
		if r.Amends == nil {
			r.warnings[t.key] = r.author().Displacements(t.Subject, t.serverLabel(), before, after)
		}
		r.warnings[t.key] = append(r.warnings[t.key], r.adminStateWarnings(s, *t, before, after)...)
	case override.Force:
		r.warnings[t.key] = forceWarnings(s.server(t.key.addr), *t)
	}
	return nil
}

// weightWarnings warns of a timed weight that is about to replace a lasting one, which does not return afterwards.
func (c command) weightWarnings(s *service, t commandTarget) []string {
	old := s.commands.Get(override.Key{Server: t.key.addr, Setting: override.Weight})
	isLasting := old != nil && old.For == 0
	if c.For == "" || !isLasting {
		return nil
	}
	const format = "this replaces the weight %d (%s) of %s, which had no end; afterwards it has its declared weight of %d"
	return []string{fmt.Sprintf(format, old.Weight, cmp.Or(old.Why, "no reason given"), t.serverLabel(), old.Declared)}
}

// roundingWarnings warns of a percentage that is lost, because weights are integers.
func (c command) roundingWarnings(s *service, t commandTarget) []string {
	declared := s.declaredWeight(t.key.addr)
	if c.Percent == nil || *c.Percent == wholePercent || c.weight(declared) != declared {
		return nil
	}
	const format = "%s has its full weight, because %g%% of %d rounds to %[3]d; declare larger weights, such as 100"
	return []string{fmt.Sprintf(format, t.serverLabel(), *c.Percent, declared)}
}

// adminStateWarnings returns what the operator should know if the command changes the admin states of a server.
func (c command) adminStateWarnings(s *service, t commandTarget, before, after model.AdminStateSet) (warnings []string) {
	if c.Do == request.DoResume && len(after) > 0 {
		warnings = append(warnings, t.serverLabel()+" stays out of rotation because of "+override.Describe(after))
	}
	overridesSource := before.Of(model.OwnerSource).Kind != "" && after.Of(model.OwnerSource).Kind == ""
	// No further list applies to a server that has been removed.
	if srv := s.server(t.key.addr); overridesSource && srv != nil {
		const format = "this overrides %s, which keeps %s out of rotation; its next list applies again"
		warnings = append(warnings, fmt.Sprintf(format, srv.Origin(), t.serverLabel()))
	}
	return warnings
}

// results returns the servers that the command has changed, as they are now.
func (r *commandRun) results() (changed []request.Result) {
	if handlings[r.Do].scope == wholeService {
		return r.wholeServiceResults(r.applied)
	}
	for _, t := range r.applied {
		warnings := r.warnings[t.key]
		if tooFew := r.left[t.key.service].warning(t.serviceLabel()); tooFew != "" {
			warnings = slices.Insert(warnings, 0, tooFew)
		}
		if t.nameWarning != "" {
			warnings = slices.Insert(warnings, 0, t.nameWarning)
		}
		result := t.current()
		if t.removed && r.TakesOut() {
			// The command may have made it leave already.
			result.State = r.adminState(time.Now()).State(result.State)
		}
		result.Warning = strings.Join(warnings, "\n")
		changed = append(changed, result)
	}
	return changed
}
