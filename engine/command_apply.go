package engine

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/engine/internal/marks"
	"luavs/engine/internal/replica"
	"luavs/engine/model"
	"luavs/ipvs"
)

// A commandRun carries out one operator command in the loops of the servers that it names.
type commandRun struct {
	Order
	// applied holds the targets that have been changed so far.
	applied []commandTarget
	// left is the capacity that the command leaves in each service that has clients.
	left map[ipvs.ServiceKey]capacity
	// warnings tell the operator, for each server, what the command has undone or could not undo.
	warnings map[serverKey][]string
}

// execute applies the order to all targets, or to none if one of their loops refuses it.
//
// It enters the loop of the first target, checks the limits there, and recurses for the other loops before it changes
// anything. Each loop is therefore blocked between its check and its change, so nothing can invalidate the check. This
// cannot deadlock, because orders run one at a time and loops wait for each other nowhere else.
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
		return r.applyAll(own)
	})
}

// applyAll carries out the command for the targets of one loop. It must run in that loop.
func (r *commandRun) applyAll(targets []commandTarget) error {
	for _, t := range targets {
		if err := r.apply(t); err != nil {
			return err
		}
		r.applied = append(r.applied, t)
	}
	return nil
}

// checkLimits returns an error if taking the targets of one loop out of rotation would leave too few servers, or give
// a server too many owners. It must run in that loop.
func (r *commandRun) checkLimits(l *policyLoop, targets []commandTarget) error {
	if !r.takesOut() {
		return nil
	}
	leaving := map[*service]map[netip.AddrPort]bool{}
	for _, t := range targets {
		s := l.services.declared[t.key.service]
		if err := s.checkOwners(t.key.addr, r.owner()); err != nil {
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

// reserve returns how many servers of a service a valid order must leave in rotation.
func (o Order) reserve(decl *model.Service) model.Reserve {
	if keep, err := model.ParseReserve(o.Keep); err == nil {
		return keep
	}
	return decl.Keep
}

// apply carries out the command for one server, and publishes it to the other directors. It must run in the server's
// loop.
func (r *commandRun) apply(t commandTarget) error {
	v := verbOf(r.Do)
	s := t.loop.services.declared[t.key.service]
	addr := t.key.addr
	if v.scope != newAddress && s.server(addr) == nil {
		r.warnings[t.key] = r.applyAbsent(v, s, t)
		return nil
	}

	before := s.marks[addr]
	isResumedAlready := r.Repeat && len(r.resumed(before)) == len(before)
	if isResumedAlready {
		return nil
	}
	if err := v.apply(r.Order, v, t); err != nil {
		return err
	}
	if v.sets == replica.Marks {
		r.warnings[t.key] = r.markWarnings(s, t, before)
	}

	cluster := t.loop.replicaOf(s)
	cluster.Publish(addr, v.sets, before, r.By, checks.OneLine(r.Why))
	if r.takesOut() {
		cluster.Reaffirm(addr, r.owner())
	}
	return nil
}

// markWarnings returns what the operator should know after the order has changed the marks that a server had before.
func (o Order) markWarnings(s *service, t commandTarget, before marks.Set) []string {
	after := s.marks[t.key.addr]
	warnings := o.displacementWarnings(t, before, after)
	if o.Do == DoResume && len(after) > 0 {
		warnings = append(warnings, t.serverLabel()+" stays out of rotation because of "+describeMarks(after))
	}
	overridesSource := before.Of(model.OwnerSource).Kind != "" && after.Of(model.OwnerSource).Kind == ""
	if overridesSource {
		const format = "this overrides %s, which keeps %s out of rotation; its next list applies again"
		warnings = append(warnings, fmt.Sprintf(format, s.server(t.key.addr).Origin(), t.serverLabel()))
	}
	return warnings
}

// applyAbsent changes the marks that are kept for a server that service discovery has dropped; see marks_absent.go. It
// does nothing for any other server that was removed since the targets were chosen, because the removal would have
// ended the command anyway.
func (o Order) applyAbsent(v verb, s *service, t commandTarget) (warnings []string) {
	before := s.absent.marksOf(t.key.addr)
	if v.sets != replica.Marks || len(before) == 0 {
		return nil
	}
	after := o.resumed(before)
	if o.takesOut() {
		after = before.With(o.mark(time.Now()))
	}
	if !slices.Equal(before, after) {
		o.addToJournal(v, t)
		t.loop.setAbsentMarks(s, t.key.addr, after)
	}
	return o.displacementWarnings(t, before, after)
}

// results returns the servers that the order has changed, as they are now.
func (r *commandRun) results() (changed []Ordered) {
	for _, t := range r.applied {
		warnings := r.warnings[t.key]
		if tooFew := r.left[t.key.service].warning(t.serviceLabel()); tooFew != "" {
			warnings = slices.Insert(warnings, 0, tooFew)
		}
		result := t.current()
		result.Warning = strings.Join(warnings, "\n")
		changed = append(changed, result)
	}
	return changed
}
