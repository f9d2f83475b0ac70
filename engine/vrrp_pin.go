package engine

import (
	"context"
	"fmt"

	"luavs/engine/internal/standby"
	"luavs/engine/plan"
	"luavs/engine/vrrp"
	"luavs/ipvs"
)

// FollowVIPs tells the engine for which VIPs this director is a backup, and returns when the IPVS table
// reflects that. A backup that is also a direct routing or tunnel server gives all new connections to that
// server, because the master has already balanced them. Until the first call, services stay as they were found.
// Calls must not overlap.
func (e *Engine) FollowVIPs(ctx context.Context, all []vrrp.Status) error {
	roles := standby.RolesOf(all)
	if roles.Equal(e.registry.roles.Load()) {
		return nil
	}
	e.registry.roles.Store(roles)
	return e.Pass(ctx)
}

// Unpinned returns an entry of the IPVS table without what [Engine.FollowVIPs] changes on a backup. The entry
// may be nil.
func Unpinned(e *ipvs.Entry, declared ipvs.Service) *ipvs.Entry { return standby.Unpinned(e, declared) }

// pinnedTable is the IPVS table with what a loop needs to pin services to their local servers, see package standby.
type pinnedTable struct {
	*standby.Kernel
	roles    *standby.Roles             // that all services suit; nil: all are due
	problems map[ipvs.ServiceKey]string // why a service does not suit the role of the director
}

func (l *loop) useKernel(k plan.Kernel) {
	l.kernel, l.table = k, pinnedTable{Kernel: standby.NewKernel(k, l.declaredSpec), problems: map[ipvs.ServiceKey]string{}}
}

// declaredSpec returns the settings of a service; the zero Service if it is not ours.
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

func (l *loop) updatePin(s *service, roles *standby.Roles) {
	role := roles.Of(s.key().Addr.Addr())
	if !s.isRead() || s.actual == nil || role == standby.Unknown || role == standby.Backup && s.removing {
		return
	}
	err := l.pinTo(s, l.arrangement(s, role).Pin)
	if err == nil {
		delete(l.table.problems, s.key())
		return
	}
	problem := fmt.Sprintf("cannot adapt the IPVS table to this director's VRRP state: %v", err)
	if problem != l.table.problems[s.key()] {
		l.log.Error("cannot adapt the IPVS table to this director's VRRP state; will retry", "service", s.decl.Name, "err", err)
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
	l.changes.add(s, rotationChanged) // for its view, and for the hash order when the pin ends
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
	l.log.Info("backup director delivers all connections to its own server", "service", s.decl.Name, "server", local.Addr)
	return nil
}
