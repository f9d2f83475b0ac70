package engine

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"luavs/engine/internal/joblog"
	"luavs/engine/internal/problems"
	"luavs/engine/internal/standby"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/ipvs"
)

// registry holds the saved state of services until a loop takes it, knows which services we own, and
// passes new state to the keeper. Any goroutine may use it.
type registry struct {
	roles atomic.Pointer[standby.Roles] // see [Engine.FollowVIPs]

	keeper  model.Keeper // nil: nothing is saved
	journal journal.Journal
	jobs    *joblog.Ledger

	// See survey.go.
	problems problems.Tracker
	happened chan struct{} // receives after an event
	subjects func(ctx context.Context, policies map[string]bool) ([]journal.Subject, error)

	mu        sync.Mutex
	saved     map[ipvs.ServiceKey]*model.Kept
	owned     map[ipvs.ServiceKey]bool
	hold      bool                     // see [Engine.Hold]
	persisted map[ipvs.ServiceKey]bool // it is on disk that we own them, or the disk has failed
}

func newRegistry() *registry {
	r := &registry{saved: map[ipvs.ServiceKey]*model.Kept{}, owned: map[ipvs.ServiceKey]bool{}, persisted: map[ipvs.ServiceKey]bool{}}
	r.happened = make(chan struct{}, 1)
	r.jobs = joblog.New(&r.journal)
	return r
}

// UseKeeper has the engine save its state, and start from what was saved. Call it before Run.
func (e *Engine) UseKeeper(k model.Keeper) {
	e.registry.keeper = k
	for key, kept := range k.Recall() {
		e.registry.saved[key] = kept
		e.registry.owned[key], e.registry.persisted[key] = true, true
	}
}

// owns reports whether we own a service: a policy has activated it since the start, or it was
// saved as ours.
func (r *registry) owns(key ipvs.ServiceKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.owned[key]
}

// own records that we own a service.
func (r *registry) own(key ipvs.ServiceKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.owned[key] = true
}

// disown records that we do not own a service any more.
func (r *registry) disown(key ipvs.ServiceKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.owned, key)
}

// take returns and forgets the saved state of a service, or returns nil.
func (r *registry) take(key ipvs.ServiceKey) *model.Kept {
	r.mu.Lock()
	defer r.mu.Unlock()
	k := r.saved[key]
	delete(r.saved, key)
	return k
}

// put stores the state of a service for the policy that takes it over. Nil changes nothing.
func (r *registry) put(key ipvs.ServiceKey, k *model.Kept) {
	if k == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.saved[key] = k
}

// setHold sets whether services that are not declared any more wait for another policy.
func (r *registry) setHold(hold bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hold = hold
}

// isHolding reports whether they do.
func (r *registry) isHolding() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.hold
}

// peek returns the saved state of a service, or nil.
func (r *registry) peek(key ipvs.ServiceKey) *model.Kept {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.saved[key]
}

// unclaimed returns the services that no loop has taken, by the policy that declared them last.
func (r *registry) unclaimed() map[string][]ipvs.ServiceKey {
	r.mu.Lock()
	defer r.mu.Unlock()
	unclaimed := map[string][]ipvs.ServiceKey{}
	for key, k := range r.saved {
		unclaimed[k.Policy] = append(unclaimed[k.Policy], key)
	}
	return unclaimed
}

// save passes the state of a service to the keeper; nil: we do not own it any more.
func (r *registry) save(key ipvs.ServiceKey, k *model.Kept) {
	r.mu.Lock()
	r.owned[key] = true
	if k == nil {
		delete(r.owned, key)
		delete(r.persisted, key)
	}
	r.mu.Unlock()
	if r.keeper != nil {
		r.keeper.Keep(key, k)
	}
}

// isPersisted reports whether it is on disk that we own a service. It must not be created in the
// kernel before that: if the process were killed in between, the service would stay there for good.
func (r *registry) isPersisted(key ipvs.ServiceKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.keeper == nil || r.persisted[key]
}

// persist waits until it is on disk that we own some services. It tries once: if the disk fails, or
// takes too long, the services are created all the same.
func (r *registry) persist(ctx context.Context, keys []ipvs.ServiceKey) {
	r.sync(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, key := range keys {
		r.persisted[key] = true
	}
}

// syncWithin is the longest wait for the disk.
const syncWithin = time.Second

// sync waits until the state is on disk, but no longer than syncWithin. The keeper reports errors.
func (r *registry) sync(ctx context.Context) {
	if r.keeper == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, syncWithin)
	defer cancel()
	r.keeper.Sync(ctx)
}
