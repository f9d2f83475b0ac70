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

// pinning is what a loop needs to pin services to their local servers, see package standby.
type pinning struct {
	*standby.Kernel
	followed *standby.Roles             // nil: all services are due
	problems map[ipvs.ServiceKey]string // why a service does not suit the role of the director
}

func (l *loop) useKernel(k plan.Kernel) {
	l.kernel, l.pins = k, pinning{Kernel: standby.NewKernel(k, l.declaredSpec), problems: map[ipvs.ServiceKey]string{}}
}

// declaredSpec returns the settings of a service; the zero Service if it is not ours.
func (l *loop) declaredSpec(key ipvs.ServiceKey) ipvs.Service {
	if s := l.services.find(key); s != nil {
		return s.decl.Spec
	}
	return ipvs.Service{}
}

// followRoles pins or unpins the services that changed, or all of them if the roles did.
func (l *loop) followRoles() {
	roles := l.registry.roles.Load()
	if roles == l.pins.followed {
		for s := range l.changes.needing(stepReconcile) {
			l.followRole(s, roles)
		}
		return
	}
	l.pins.followed = roles
	for _, s := range l.services.all() {
		l.followRole(s, roles)
	}
}

func (l *loop) followRole(s *service, roles *standby.Roles) {
	role := roles.Of(s.key().Addr.Addr())
	if !s.isRead() || s.actual == nil || role == standby.Unknown || role == standby.Backup && s.removing {
		return
	}
	var local ipvs.Destination
	if role == standby.Backup {
		local = l.localServer(s)
	}
	err := l.pinTo(s, local)
	if err == nil {
		delete(l.pins.problems, s.key())
		return
	}
	problem := fmt.Sprintf("cannot adapt the IPVS table to this director's VRRP state: %v", err)
	if problem != l.pins.problems[s.key()] {
		l.log.Error("cannot adapt the IPVS table to this director's VRRP state; will retry", "service", s.decl.Name, "err", err)
	}
	l.pins.problems[s.key()] = problem
}

// pinTo pins a service to a server, or unpins it for the zero Destination.
func (l *loop) pinTo(s *service, local ipvs.Destination) error {
	old := l.pins.PinnedTo(s.key())
	if old == local.Addr {
		return nil
	}
	s.order.RecordWeight(old)
	l.changes.add(s, rotationChanged) // for its view, and for the hash order when the pin ends
	if err := l.pins.Unpin(s.key()); err != nil {
		return err
	}
	if !local.Addr.IsValid() {
		l.log.Info("balancing connections over all servers again", "service", s.decl.Name)
		return nil
	}
	if err := l.pins.Pin(s.actual, local); err != nil {
		return err
	}
	l.log.Info("backup director delivers all connections to its own server", "service", s.decl.Name, "server", local.Addr)
	return nil
}

// localServer returns the server on this host that another director reaches with packets for the VIP, whatever
// its health; the zero Destination if there is none.
func (l *loop) localServer(s *service) ipvs.Destination {
	own := l.monitors.Machine.Addrs()
	for _, srv := range s.servers {
		d := srv.Configured()
		keepsVIP := d.Forward == ipvs.Direct || d.Forward == ipvs.Tunnel
		if host := d.Addr.Addr(); keepsVIP && own[host] && !host.IsLoopback() {
			return d
		}
	}
	return ipvs.Destination{}
}
