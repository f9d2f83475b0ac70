package control

import (
	"context"

	"luavs/engine/ha/vrrp"
	"luavs/engine/rotation/localnode"
	"luavs/ipvs"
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

// updatePins pins or unpins the services that have changed in this cycle, or all services if the VRRP roles have
// changed.
func (l *loop) updatePins() {
	roles := l.shared.roles.Load()
	if roles == l.pinnedFor {
		for s := range l.changes.needing(stepReconcile) {
			l.updatePin(s, roles)
		}
		return
	}
	l.pinnedFor = roles
	for _, s := range l.services.all() {
		l.updatePin(s, roles)
	}
}

// updatePin pins or unpins one service, as the director's role for its VIP requires. After a failure, the next resync
// tries again. The roles are nil until [Engine.FollowVIPs] is called, and every role is then unknown.
func (l *loop) updatePin(s *service, roles *localnode.Roles) {
	role := roles.Of(s.key().Addr.Addr())
	isInKernel := s.isManaged() && s.entry.Actual != nil
	// A service that is being removed has no servers any more, so its local server would not be found and the pin would
	// end. A backup has to keep the pin for as long as the service is in the kernel.
	isRemovingOnBackup := role == localnode.Backup && s.removing
	if !isInKernel || role == localnode.Unknown || isRemovingOnBackup {
		return
	}

	// Only a backup that is itself one of the service's servers gets a destination to pin to.
	localServer := l.arrangement(s, role).Pin
	hasTried := l.table.SetPin(s.decl, &s.entry, localServer)
	if hasTried {
		// This renews the service's status, which names the pinned server. It also resumes the sorting of destinations for
		// hashing schedulers, which is skipped while a service is pinned.
		l.changes.add(s, rotationChanged)
	}
}
