package control

import (
	"maps"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// savedState tracks what a loop has saved of its services, so that only changes are written.
type savedState struct {
	registry *shared
	services *serviceSet
	inbox    *inbox

	last map[ipvs.ServiceKey]*model.SavedService

	// waiting holds new services, which must not be created in the kernel until their ownership is on disk.
	waiting map[ipvs.ServiceKey]bool
	// syncing is true while a goroutine waits for the disk on their behalf.
	syncing bool
}

func newSavedState(r *shared, services *serviceSet, inbox *inbox) savedState {
	return savedState{
		registry: r, services: services, inbox: inbox,
		last: map[ipvs.ServiceKey]*model.SavedService{}, waiting: map[ipvs.ServiceKey]bool{},
	}
}

// save saves the state of a service if it has changed.
func (state *savedState) save(key ipvs.ServiceKey, k *model.SavedService) (changed bool) {
	changed = !k.Same(state.last[key])
	if changed {
		state.write(key, k)
	}
	return changed
}

// write saves the state of a service, even if [model.SavedService.Same] sees no change.
func (state *savedState) write(key ipvs.ServiceKey, k *model.SavedService) {
	state.last[key] = k
	state.registry.save(key, k)
}

// resume records what another loop or process has saved of a service.
func (state *savedState) resume(key ipvs.ServiceKey, k *model.SavedService) { state.last[key] = k }

// forget deletes the saved state of a service.
func (state *savedState) forget(key ipvs.ServiceKey) {
	if _, saved := state.last[key]; saved {
		delete(state.last, key)
		state.registry.save(key, nil)
	}
}

// handOver leaves the saved state of a service to another loop: it is neither changed nor deleted
// from now on.
func (state *savedState) handOver(key ipvs.ServiceKey) { delete(state.last, key) }

// awaitDisk postpones the creation of a service until persistOwnership has saved that we own it.
func (state *savedState) awaitDisk(key ipvs.ServiceKey) { state.waiting[key] = true }

// persistOwnership waits in the background until the ownership of the waiting services is on disk. The loop and its
// other services continue in the meantime, because a disk may be slow.
func (state *savedState) persistOwnership() {
	if state.syncing || len(state.waiting) == 0 {
		return
	}
	state.syncing = true
	keys := slices.Collect(maps.Keys(state.waiting))
	state.inbox.tasks.Go(func() {
		state.registry.persist(state.inbox.ctx, keys)
		state.inbox.send(state.ownershipPersisted)
	})
}

// ownershipPersisted lets the waiting services be created, if the loop is still responsible for them.
func (state *savedState) ownershipPersisted() {
	state.syncing = false
	for key := range state.waiting {
		if s := state.services.find(key); s != nil {
			s.env.changes.add(s, rotationChanged)
		}
	}
	clear(state.waiting)
}

// saveState saves the state of services that may have changed. It runs before the kernel is
// reconciled, so that there is always saved state for the services we own.
func (l *loop) saveState() {
	defer l.changes.done(stepSave)
	if l.shared.saver == nil || !l.changes.needs(stepSave) {
		return
	}
	now := time.Now()
	for s := range l.changes.needing(stepReconcile) {
		if s.isManaged() && s.decl.MaxChange != (plan.MaxChange{}) {
			// This starts the step of max_change, so that it is saved before the kernel applies it.
			l.writer.placeAndRecordStep(s, now)
		}
	}

	// An unchanged state is not passed to the saver, so the memory of its server list can be reused for the next service.
	var spare []model.SavedServer
	for s := range l.changes.needing(stepSave) {
		key := s.key()
		isForgotten := l.services.find(key) != s
		if isForgotten || !s.isManaged() || l.mayBeForeign(s, now) {
			continue
		}
		k := s.stateToSave(spare)
		spare = nil
		changed := l.saved.save(key, k)
		if !changed && !s.removing {
			spare = k.Servers
		}
	}
}

// saveFinalState is called after the last cycle. It saves the ends of runs, so that the next process does not warn of one
// that has just finished. It also saves the latest reports, and when the checks of monitors last ran. Those are otherwise
// written only if they change something.
func (state *savedState) saveFinalState() {
	for key, s := range state.services.declared {
		_, hasEndedRuns := s.commands.SettleRuns()
		saved := state.last[key]
		if saved == nil || !s.isManaged() {
			continue
		}
		if hasEndedRuns || hasReports(saved) || key.IsMonitor() {
			state.write(key, s.stateToSave(nil))
		}
	}
}

// hasReports reports whether the saved state of a service has the result of a passive check.
func hasReports(k *model.SavedService) bool {
	isReported := func(check model.SavedCheck) bool { return check.Reported }
	return slices.ContainsFunc(k.Servers, func(srv model.SavedServer) bool { return slices.ContainsFunc(srv.Checks, isReported) })
}

// stateToSave returns the state of a service in its saved form. While the service is being removed, that is its state
// when it was last declared, because it may be declared again. The result may reuse the memory of spare.
func (s *service) stateToSave(spare []model.SavedServer) *model.SavedService {
	if s.removing && s.lastSaved != nil {
		k := *s.lastSaved
		k.Policy = s.env.name
		k.Drains = s.savedDrains()
		return &k
	}
	servers := s.roster.ToSave()
	if len(spare) != len(servers) {
		spare = make([]model.SavedServer, len(servers))
	}
	k := &model.SavedService{
		Policy:       s.env.name,
		Name:         s.decl.Name,
		Boot:         s.env.boot,
		Servers:      spare,
		Added:        s.listed.Saved(),
		Absent:       s.commands.Absent(),
		Commands:     s.commands.Saved(),
		Drain:        s.decl.Drain,
		Drains:       s.savedDrains(),
		Decision:     s.lastGood,
		Quorum:       s.quorum,
		QuorumTold:   s.quorumReported,
		Step:         s.savedChange(),
		OrderManaged: s.entry.HashOrder.Managed,
	}
	s.beforeStart.SaveIn(k)
	for i, srv := range servers {
		k.Servers[i] = srv.Saved(spare[i].Checks)
		k.Servers[i].Serves = s.getsClients(srv)
	}
	return k
}

func (s *service) savedDrains() (all []model.SavedDrain) {
	for _, d := range s.drains.Draining() {
		all = append(all, model.SavedDrain{
			Addr:   d.Destination.Addr,
			Weight: d.Destination.Weight,
			Why:    server.Truncate(d.Why),
			Since:  d.Since,
			Until:  d.Until,
		})
	}
	return all
}

// mayBeForeign reports whether a service may still turn out to belong to another program. Its state must not be saved
// then, because a restart would take saved state as proof that we own the service.
func (l *loop) mayBeForeign(s *service, now time.Time) bool {
	if !s.decl.RefuseExisting || s.owned {
		return false
	}
	return l.reader.Problem != "" || s.placement(now).Entry == nil
}
