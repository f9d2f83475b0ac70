package control

import (
	"context"
	"fmt"

	"luavs/engine/ha/vrrp"
	"luavs/engine/rotation/localnode"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// FollowVIPs tells the engine for which VIPs this director is a VRRP backup. A backup that is also a real server with
// direct routing or tunnelling pins the service: it gives all new connections to its own server, because the master has
// already balanced them. Until the first call, no service is pinned or unpinned, so the pins that an earlier process
// has left in the kernel stay.
//
// FollowVIPs returns when all policies have updated the IPVS table. A change that the kernel rejects is no error: it is
// shown by [Engine.Status] and tried again. Calls must not overlap.
func (e *Engine) FollowVIPs(ctx context.Context, all []vrrp.Status) error {
	roles := localnode.RolesOf(all)
	if roles.Equal(e.followedRoles) {
		return nil
	}

	// Each loop reads the roles in its next cycle, which Pass triggers and waits for. If Pass fails, only some loops
	// may have the new roles. No roles equal nil, not even empty ones, so the next call will then try again.
	e.followedRoles = nil
	e.shared.roles.Store(roles)
	if err := e.Pass(ctx); err != nil {
		return err
	}
	e.followedRoles = roles
	return nil
}

// Unpinned returns an entry of the IPVS table as a VRRP master would have it. Pinning (see [Engine.FollowVIPs])
// replaces the scheduler, turns persistence off and raises the weight of the local server. Unpinned undoes that, and
// takes the replaced settings from declared. An entry that is nil or not pinned is returned as it is.
func Unpinned(e *ipvs.Entry, declared ipvs.Service) *ipvs.Entry {
	return localnode.Unpinned(e, declared)
}

// pinnedTable is the IPVS table together with the state that a loop needs to pin services to the director's own server;
// see package localnode.
type pinnedTable struct {
	*localnode.Kernel
	// roles holds the VRRP roles with which updatePins last went through all services. Setting it to nil makes
	// updatePins do that again.
	roles *localnode.Roles
	// problems says for each service why the last attempt to pin or unpin it failed. An entry stays until an attempt
	// succeeds or [loop.forget] drops the service.
	problems map[ipvs.ServiceKey]string
}

// useKernel makes the loop manage the IPVS table of k, in which no service is known to be pinned yet.
func (l *loop) useKernel(k plan.Kernel) {
	l.kernel = k
	l.reader.kernel = k
	l.table = pinnedTable{
		Kernel:   localnode.NewKernel(k, l.services.declaredSpec),
		problems: map[ipvs.ServiceKey]string{},
	}
	l.readTable = l.table.Table
}

// updatePins pins or unpins the services that have changed in this cycle, or all services if the VRRP roles have
// changed.
func (l *loop) updatePins() {
	roles := l.shared.roles.Load()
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

// updatePin pins or unpins one service, as the director's role for its VIP requires. It logs each new failure once, and
// the next resync tries again. The roles are nil until [Engine.FollowVIPs] is called, and every role is then unknown.
func (l *loop) updatePin(s *service, roles *localnode.Roles) {
	role := roles.Of(s.key().Addr.Addr())
	isInKernel := s.isManaged() && s.actual != nil
	// A service that is being removed has no servers any more, so its local server would not be found and the pin would
	// end. A backup has to keep the pin for as long as the service is in the kernel.
	isRemovingOnBackup := role == localnode.Backup && s.removing
	if !isInKernel || role == localnode.Unknown || isRemovingOnBackup {
		return
	}

	// Only a backup that is itself one of the service's servers gets a destination to pin to.
	localServer := l.arrangement(s, role).Pin
	err := l.pinTo(s, localServer)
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

// pinTo pins a service to the local server. If local is the zero Destination, it unpins the service.
func (l *loop) pinTo(s *service, local ipvs.Destination) error {
	old := l.table.PinnedTo(s.key())
	if old == local.Addr {
		return nil
	}

	// A pin raises its server's weight. The Maglev scheduler (mh) keeps hash slots for any server that has ever had a
	// weight, so s.hashOrder, which keeps the hashing of all directors alike, must learn that this server has had one.
	if old.IsValid() {
		s.hashOrder.RecordWeight(old)
	}

	// This renews the service's status, which names the pinned server. It also resumes the sorting of destinations for
	// hashing schedulers, which is skipped while a service is pinned.
	l.changes.add(s, rotationChanged)

	// A pin cannot be moved to another local server, so the old one is removed first. If the new one then fails, the
	// service is balanced as on a master until the retry, just as when a first pin fails.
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
