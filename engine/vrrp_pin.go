package engine

import (
	"context"
	"fmt"

	"luavs/engine/internal/standby"
	"luavs/engine/plan"
	"luavs/engine/vrrp"
	"luavs/ipvs"
)

// FollowVIPs tells the engine for which VIPs this director is a VRRP backup, and returns when the IPVS table reflects
// that. A backup that is also a real server with direct routing or tunnelling pins the service: it gives all new
// connections to its own server, because the master has already balanced them. Until the first call, services stay as
// they were found. Calls must not overlap.
func (e *Engine) FollowVIPs(ctx context.Context, all []vrrp.Status) error {
	roles := standby.RolesOf(all)
	if roles.Equal(e.followedRoles) {
		return nil
	}

	// Each loop reads the roles in its next cycle, which Pass triggers and waits for. If Pass fails, only some loops
	// may have acted, so the next call must not return early, whichever roles it has.
	e.followedRoles = nil
	e.registry.roles.Store(roles)
	if err := e.Pass(ctx); err != nil {
		return err
	}
	e.followedRoles = roles
	return nil
}

// Unpinned returns an entry of the IPVS table without what [Engine.FollowVIPs] changes on a backup. The entry
// may be nil.
func Unpinned(e *ipvs.Entry, declared ipvs.Service) *ipvs.Entry { return standby.Unpinned(e, declared) }

// pinnedTable is the IPVS table together with the state that a loop needs to pin services to the director's own server;
// see package standby.
type pinnedTable struct {
	*standby.Kernel
	// roles holds the VRRP roles to which all services have been adapted. Setting it to nil makes updatePins look at
	// all services again.
	roles *standby.Roles
	// problems says for each service why it could not be adapted.
	problems map[ipvs.ServiceKey]string
}

func (l *loop) useKernel(k plan.Kernel) {
	l.kernel = k
	l.table = pinnedTable{Kernel: standby.NewKernel(k, l.declaredSpec), problems: map[ipvs.ServiceKey]string{}}
}

// declaredSpec returns the settings of a service, or the zero value if the loop is not responsible for it.
func (l *loop) declaredSpec(key ipvs.ServiceKey) ipvs.Service {
	if s := l.services.find(key); s != nil {
		return s.decl.Spec
	}
	return ipvs.Service{}
}

// updatePins pins or unpins the services that changed, or all of them if the roles did.
func (l *loop) updatePins() {
	roles := l.registry.roles.Load()
	if roles == l.table.roles {
		for s := range l.changes.needing(stepReconcile) {
			l.updatePin(s, roles)
		}
		return
	}
	l.table.roles = roles
	for _, s := range l.services.all() {
		l.updatePin(s, roles)
	}
}

// updatePin adapts one service to the director's role for its VIP, and logs each new failure once.
func (l *loop) updatePin(s *service, roles *standby.Roles) {
	role := roles.Of(s.key().Addr.Addr())
	isInKernel := s.isRead() && s.actual != nil
	isLeavingBackup := role == standby.Backup && s.removing
	if !isInKernel || role == standby.Unknown || isLeavingBackup {
		return
	}
	err := l.pinTo(s, l.arrangement(s, role).Pin)
	if err == nil {
		delete(l.table.problems, s.key())
		return
	}
	problem := fmt.Sprintf("cannot adapt the IPVS table to this director's VRRP state: %v", err)
	if problem != l.table.problems[s.key()] {
		l.log.Error("cannot adapt the IPVS table to this director's VRRP state; will retry",
			"service", s.decl.Name, "err", err)
	}
	l.table.problems[s.key()] = problem
}

// pinTo pins a service to a server, or unpins it for the zero Destination.
func (l *loop) pinTo(s *service, local ipvs.Destination) error {
	old := l.table.PinnedTo(s.key())
	if old == local.Addr {
		return nil
	}
	s.hashOrder.RecordWeight(old)
	// The view shows the pin, and the destinations may have to be sorted once the pin ends.
	l.changes.add(s, rotationChanged)
	if err := l.table.Unpin(s.key()); err != nil {
		return err
	}
	if !local.Addr.IsValid() {
		l.log.Info("balancing connections over all servers again", "service", s.decl.Name)
		return nil
	}
	if err := l.table.Pin(s.actual, local); err != nil {
		return err
	}
	l.log.Info("backup director delivers all connections to its own server",
		"service", s.decl.Name, "server", local.Addr)
	return nil
}
