package engine

import (
	"context"
	"net/netip"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/ipvs"
)

// A commandRun carries out one order in the loops of its servers.
type commandRun struct {
	Order
	applied []commandTarget
	emptied map[ipvs.ServiceKey]bool // services whose last server the order takes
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
		for _, s := range own {
			if err := r.apply(s); err != nil {
				return err
			}
			r.applied = append(r.applied, s)
		}
		return nil
	})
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
		r.emptied[key] = left.losesLast() && !s.decl.Spec.IsMonitor()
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
func (o Order) apply(t commandTarget) error {
	v, s := verbOf(o.Do), t.loop.services.declared[t.key.service]
	if v.scope != newAddress && s.server(t.key.addr) == nil {
		return nil // it was removed a moment ago, and the command would have ended with it
	}
	before := s.marks[t.key.addr]
	if err := v.apply(o, v, t); err != nil {
		return err
	}
	cluster := t.loop.replicaOf(s)
	cluster.Publish(t.key.addr, v.sets, before, o.By, checks.OneLine(o.Why))
	if o.takesOut() {
		cluster.Reaffirm(t.key.addr, o.owner())
	}
	return nil
}

// results returns the servers that the order has changed, as they are now.
func (r *commandRun) results() (changed []Ordered) {
	for _, s := range r.applied {
		now := s.current()
		if r.emptied[s.key.service] {
			now.Warning = "this takes the last healthy server of " + s.serviceLabel() + " out of rotation"
		}
		changed = append(changed, now)
	}
	return changed
}
