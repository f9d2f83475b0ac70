package engine

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/engine/internal/replica"
	"luavs/engine/model"
	"luavs/ipvs"
)

// A commandRun carries out one order in the loops of its servers.
type commandRun struct {
	Order
	applied []commandTarget
	left    map[ipvs.ServiceKey]capacity // what the order leaves of the services that have clients

	warnings map[serverKey][]string // what the order has undone of other owners
}

// carryOut applies the order to all targets, or to none if one of their loops refuses it. Each loop waits between
// its check and its change while the following ones do both, so nothing can come in between. That cannot
// deadlock, because orders run one at a time and loops wait for each other nowhere else.
func (r *commandRun) carryOut(ctx context.Context, targets []commandTarget) error {
	if len(targets) == 0 {
		return nil
	}
	l := targets[0].loop
	var own, others []commandTarget
	for _, s := range targets {
		if s.loop == l {
			own = append(own, s)
		} else {
			others = append(others, s)
		}
	}
	return l.do(ctx, func() error {
		if err := r.admit(l, own); err != nil {
			return err
		}
		if err := r.carryOut(ctx, others); err != nil {
			return err
		}
		return r.applyAll(own)
	})
}

// applyAll carries out the command for the targets of one loop, in that loop.
func (r *commandRun) applyAll(targets []commandTarget) error {
	for _, s := range targets {
		if err := r.apply(s); err != nil {
			return err
		}
		r.applied = append(r.applied, s)
	}
	return nil
}

// admit returns why a loop refuses to take its targets out. It runs in that loop.
func (r *commandRun) admit(l *policyLoop, targets []commandTarget) error {
	if !r.takesOut() {
		return nil
	}
	leaving := map[ipvs.ServiceKey]map[netip.AddrPort]bool{}
	for _, s := range targets {
		if err := l.services.declared[s.key.service].checkOwners(s.key.addr, r.owner()); err != nil {
			return err
		}
		if leaving[s.key.service] == nil {
			leaving[s.key.service] = map[netip.AddrPort]bool{}
		}
		leaving[s.key.service][s.key.addr] = true
	}
	for _, key := range l.services.sequence {
		if leaving[key] == nil {
			continue
		}
		s := l.services.declared[key]
		left := s.capacityWithout(leaving[key])
		if err := s.checkReserve(r.reserve(s.decl), left); err != nil {
			return err
		}
		if !s.decl.Spec.IsMonitor() {
			r.left[key] = left
		}
	}
	return nil
}

// reserve returns what a valid order must leave of a service.
func (o Order) reserve(of *model.Service) model.Reserve {
	if keep, err := model.ParseReserve(o.Keep); err == nil {
		return keep
	}
	return of.Keep
}

// apply carries out the command for one server, in its loop.
func (r *commandRun) apply(t commandTarget) error {
	o := r.Order
	v, s := verbOf(o.Do), t.loop.services.declared[t.key.service]
	if v.scope != newAddress && s.server(t.key.addr) == nil {
		r.warnings[t.key] = o.applyAbsent(v, s, t)
		return nil
	}
	before := s.marks[t.key.addr]
	if o.Repeat && len(o.resumed(before)) == len(before) {
		return nil
	}
	if err := v.apply(o, v, t); err != nil {
		return err
	}
	after := s.marks[t.key.addr]
	if v.sets == replica.Marks {
		r.warnings[t.key] = o.displacementWarnings(t, before, after)
	}
	if o.Do == DoResume && len(after) > 0 {
		r.warnings[t.key] = append(r.warnings[t.key], remainingWarning(t, after))
	}
	if before.Of(model.OwnerSource).Kind != "" && after.Of(model.OwnerSource).Kind == "" {
		source := s.server(t.key.addr).Origin()
		warning := "this overrides " + source + ", which keeps " + t.serverLabel() + " out of rotation; its next list applies again"
		r.warnings[t.key] = append(r.warnings[t.key], warning)
	}
	cluster := t.loop.replicaOf(s)
	cluster.Publish(t.key.addr, v.sets, before, o.By, checks.OneLine(o.Why))
	if o.takesOut() {
		cluster.Reaffirm(t.key.addr, o.owner())
	}
	return nil
}

// applyAbsent changes the marks that wait for a server that its source has dropped. For any other server that was
// removed a moment ago it does nothing, because the command would have ended with it.
func (o Order) applyAbsent(v verb, s *service, t commandTarget) (warnings []string) {
	before := s.absentMarks(t.key.addr)
	if v.sets != replica.Marks || len(before) == 0 {
		return nil
	}
	after := o.resumed(before)
	if o.takesOut() {
		after = before.With(o.mark(time.Now()))
	}
	if !slices.Equal(before, after) {
		o.note(v, t)
		t.loop.setAbsentMarks(s, t.key.addr, after)
	}
	return o.displacementWarnings(t, before, after)
}

// results returns the servers that the order has changed, as they are now.
func (r *commandRun) results() (changed []Ordered) {
	for _, s := range r.applied {
		now := s.current()
		warnings := r.warnings[s.key]
		if tooFew := r.left[s.key.service].warning(s.serviceLabel()); tooFew != "" {
			warnings = slices.Insert(warnings, 0, tooFew)
		}
		now.Warning = strings.Join(warnings, "\n")
		changed = append(changed, now)
	}
	return changed
}
