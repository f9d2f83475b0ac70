package engine

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// savedState knows what a loop has saved of its services.
type savedState struct {
	registry *registry
	last     map[ipvs.ServiceKey]*model.Kept // as last saved

	// New services, which must not be created before it is on disk that we own them.
	waiting map[ipvs.ServiceKey]bool
	syncing bool // the disk is being written
}

func newSavedState(r *registry) savedState {
	return savedState{registry: r, last: map[ipvs.ServiceKey]*model.Kept{}, waiting: map[ipvs.ServiceKey]bool{}}
}

// save saves the state of a service if it has changed.
func (s *savedState) save(key ipvs.ServiceKey, k *model.Kept) (changed bool) {
	changed = !k.Same(s.last[key])
	if changed {
		s.last[key] = k
		s.registry.save(key, k)
	}
	return changed
}

// resume records what another loop or process has saved of a service.
func (s *savedState) resume(key ipvs.ServiceKey, k *model.Kept) { s.last[key] = k }

// forget deletes the saved state of a service.
func (s *savedState) forget(key ipvs.ServiceKey) {
	if _, saved := s.last[key]; saved {
		delete(s.last, key)
		s.registry.save(key, nil)
	}
}

// handOver leaves the saved state of a service to another loop: it is neither changed nor deleted
// from now on.
func (s *savedState) handOver(key ipvs.ServiceKey) { delete(s.last, key) }

// mayCreate reports whether a service may be created in the kernel. If not, it waits for the disk, see
// persistOwnership.
func (s *savedState) mayCreate(key ipvs.ServiceKey) bool {
	if s.registry.isPersisted(key) {
		return true
	}
	s.waiting[key] = true
	return false
}

// persistOwnership saves in the background that we own the waiting services. The loop and its other
// services go on, because a disk may be slow.
func (l *loop) persistOwnership() {
	if l.saved.syncing || len(l.saved.waiting) == 0 {
		return
	}
	l.saved.syncing = true
	keys := slices.Collect(maps.Keys(l.saved.waiting))
	l.tasks.Go(func() {
		l.registry.persist(l.ctx, keys)
		l.send(l.ownershipPersisted)
	})
}

// ownershipPersisted goes on with the services that waited, if the loop is still responsible for them.
func (l *loop) ownershipPersisted() {
	l.saved.syncing = false
	for key := range l.saved.waiting {
		if s := l.services.find(key); s != nil {
			l.changes.add(s, rotationChanged)
		}
	}
	clear(l.saved.waiting)
}

// saveState saves the state of services that may have changed. It runs before the kernel is
// reconciled, so that there is always saved state for the services we own.
func (l *loop) saveState() {
	defer l.changes.done(stepSave)
	if l.registry.keeper == nil || !l.changes.needs(stepSave) {
		return
	}
	now := time.Now()
	for s := range l.changes.needing(stepReconcile) {
		if s.isRead() && s.decl.MaxChange != (plan.MaxChange{}) {
			l.place(s, now) // so that the step of max_change is saved before the kernel takes it
		}
	}
	var spare []model.KeptServer // of the last service, if its state was the same as before
	for s := range l.changes.needing(stepSave) {
		key := s.key()
		if !s.isRead() || l.services.find(key) != s || l.ownershipOpen(s, now) {
			continue
		}
		k := l.stateToSave(s, spare)
		spare = nil
		if changed := l.saved.save(key, k); !changed && !s.removing {
			spare = k.Servers
		}
	}
}

// stateToSave returns the state of a service to save. While the service is being removed, that is its
// state when it was last declared, because it may be declared again. It may overwrite and use spare.
func (l *loop) stateToSave(s *service, spare []model.KeptServer) *model.Kept {
	if s.removing && s.lastSaved != nil {
		k := *s.lastSaved
		k.Policy, k.Drains = l.name, s.savedDrains()
		return &k
	}
	serves := make(map[netip.AddrPort]bool, len(s.members))
	for _, d := range s.members {
		serves[d.Addr] = d.Weight > 0
	}
	if len(spare) != len(s.servers) {
		spare = make([]model.KeptServer, len(s.servers))
	}
	k := &model.Kept{
		Policy: l.name, Name: s.decl.Name, Added: s.listed.Saved(), Drains: s.savedDrains(), Quorum: s.quorum, Step: s.savedChange(),
		Drain: s.decl.Drain, QuorumTold: s.quorumTold, Servers: spare, Decision: s.lastGood,
		OrderManaged: s.hashOrder.Managed, Absent: s.absent,
	}
	for i, srv := range s.servers {
		k.Servers[i] = srv.Saved(spare[i].Checks)
		k.Servers[i].Serves = serves[srv.Addr()]
	}
	return k
}

func (s *service) savedDrains() (all []model.KeptDrain) {
	for _, d := range s.drains.Draining() {
		all = append(all, model.KeptDrain{
			Addr: d.Destination.Addr, Weight: d.Destination.Weight, Why: server.Truncate(d.Why), Since: d.Since, Until: d.Until,
		})
	}
	return all
}

// ownershipOpen reports whether a service may still turn out to be foreign. Then its state must not be
// saved: we would own it after a restart.
func (l *loop) ownershipOpen(s *service, now time.Time) bool {
	return s.decl.RefuseExisting && !s.owned && (l.reader.problem != "" || s.placement(now).Entry == nil)
}
