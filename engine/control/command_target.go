package control

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/control/operator"
	"luavs/engine/health/server"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
)

// The loops are the [operator.Directory] in which the names of a command are looked up. Each describes its own servers,
// in its own goroutine.

// collect runs find in each loop, and returns all that it has found.
func collect[T any](ctx context.Context, loops loopSet, find func(*policyLoop) []T) ([]T, error) {
	var all []T
	for _, l := range loops {
		err := l.callBeforeCycle(ctx, func() { all = append(all, find(l)...) })
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// collectTargets is collect for each service.
func collectTargets(ctx context.Context, loops loopSet, find func(*service) []operator.Target) ([]operator.Target, error) {
	return collect(ctx, loops, func(l *policyLoop) (all []operator.Target) {
		for s := range l.services.inOrder() {
			all = append(all, find(s)...)
		}
		return all
	})
}

// newTarget returns the target for a server of s, or for the service alone if srv is nil.
func newTarget(s *service, srv *server.Server) operator.Target {
	return operator.Target{Subject: s.subject(srv), Policy: s.env.name, ServiceKey: s.key()}
}

func (loops loopSet) Servers(ctx context.Context, wanted operator.Filter) ([]operator.Target, error) {
	return collectTargets(ctx, loops, func(s *service) []operator.Target {
		return slices.Concat(serverTargets(s, wanted), absentTargets(s, wanted), undeclaredTargets(s, wanted))
	})
}

func serverTargets(s *service, wanted operator.Filter) (all []operator.Target) {
	for _, srv := range s.roster.All() {
		if !wanted(srv.Addr(), srv.Name()) {
			continue
		}
		t := newTarget(s, srv)
		t.Address = srv.Addr()
		// This includes the admin states that wait for a removed server while its sticky clients keep it in the table.
		t.AdminStates = s.allAdminStates(t.Address)
		t.AdminState = cmp.Or(srv.AdminState(), t.AdminStates.InEffect())
		t.Tags = cmp.Or(srv.Declared().Tags, s.decl.DeclaredTags[t.Address])
		t.State, t.Removed = srv.State(), srv.Removed()
		t.IsForced, t.Refuses = srv.HasForce(), srv.RefusesClients()
		all = append(all, t)
	}
	return all
}

func absentTargets(s *service, wanted operator.Filter) (all []operator.Target) {
	for _, r := range s.commands.Awaited() {
		if !wanted(r.Server, r.Absence.Name) || s.isRemoved(r.Server) {
			continue
		}
		t := newTarget(s, nil)
		t.Server, t.Addr, t.Address = r.Absence.Name, r.Server.String(), r.Server
		t.AdminStates = s.allAdminStates(r.Server)
		t.AdminState = t.AdminStates.InEffect()
		t.Absent, t.Settable = true, s.commands.SettableWhileAbsent(r.Server)
		all = append(all, t)
	}
	return all
}

func undeclaredTargets(s *service, wanted operator.Filter) (all []operator.Target) {
	for _, d := range s.members {
		if wanted(d.Addr, "") && s.roster.Find(d.Addr) == nil {
			t := newTarget(s, nil)
			t.Addr, t.Undeclared = d.Addr.String(), true
			all = append(all, t)
		}
	}
	return all
}

func (loops loopSet) Services(ctx context.Context) ([]operator.Target, error) {
	return collectTargets(ctx, loops, func(s *service) []operator.Target { return []operator.Target{newTarget(s, nil)} })
}

func (loops loopSet) ServicesNamed(ctx context.Context, name string) ([]operator.Target, error) {
	// The error is ignored, because a name need not be an address.
	vip, _ := netip.ParseAddr(history.Canonical(name))
	return collectTargets(ctx, loops, func(s *service) []operator.Target {
		t := newTarget(s, nil)
		hasVIP := vip.IsValid() && s.key().Addr.Addr() == vip
		isNamed := t.IsService(name) || hasVIP
		if !isNamed || s.key().IsMonitor() {
			return nil
		}
		t.Address = override.AllServers
		t.AdminStates, t.Closure = s.commands.Closures(), s.describeClosure(time.Now())
		for _, srv := range s.roster.All() {
			if !srv.Removed() {
				t.Members = append(t.Members, s.subject(srv).ServerLabel())
			}
		}
		return []operator.Target{t}
	})
}
