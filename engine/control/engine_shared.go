package control

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"luavs/engine/alert/tracker"
	"luavs/engine/jobs"
	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/engine/pool/roster"
	"luavs/engine/rotation/localnode"
	"luavs/engine/store"
	"luavs/ipvs"
)

// A shared is the state that all loops share. It holds the saved state of each service until a loop takes it, knows
// which services this daemon owns, and passes new state to the saver, which writes it to disk. It has nothing to do
// with the registries of service discovery. Any goroutine may use it.
type shared struct {
	// boot is [Options.Boot].
	boot string

	// roles says for which VIPs this director is a backup; see [Engine.FollowVIPs].
	roles atomic.Pointer[localnode.Roles]
	// isHolding is true between [Engine.Hold] and [Engine.Release]. Services that are no longer declared then wait for
	// another policy.
	isHolding atomic.Bool

	// activity counts what the loops have handled. While it stands still, their services do not change.
	activity atomic.Uint64

	// saver is nil if no state is saved.
	saver     model.Saver
	events    history.Log
	jobs      *joblog.Log
	stop      joblog.Stop
	elections jobs.Elections
	commands  *override.Store
	departed  roster.Departed
	// sourceless has the servers of deleted sources whose removal has yet to be reported.
	sourceless sourcelessServers

	// problems tracks the open problems, and eventSignal brings their next survey forward; see status_survey.go.
	problems    tracker.Tracker
	eventSignal chan struct{}
	// subjects lists the virtual and real servers of some policies, which requires the Engine.
	subjects func(ctx context.Context, policies map[string]bool) ([]history.Subject, error)
	// readLoops is [Engine.readLoops].
	readLoops func(ctx context.Context, isWanted func(policyLoop) bool, f func(policyLoop)) error

	// mu guards the remaining fields.
	mu    sync.Mutex
	saved map[ipvs.ServiceKey]*model.SavedService
	owned map[ipvs.ServiceKey]bool
	// persisted holds the services whose ownership is on disk, or that no longer wait for a failing disk.
	persisted map[ipvs.ServiceKey]bool
}

func newShared(boot string) *shared {
	r := &shared{
		boot:        boot,
		commands:    override.NewStore(),
		eventSignal: make(chan struct{}, 1),
		saved:       map[ipvs.ServiceKey]*model.SavedService{},
		owned:       map[ipvs.ServiceKey]bool{},
		persisted:   map[ipvs.ServiceKey]bool{},
	}
	r.jobs = joblog.New(&r.events)
	return r
}

// restore starts from what was saved, and saves all later changes. Each argument may be nil; see [Options.Store].
func (r *shared) restore(disk *store.Store, services model.Saver) {
	if disk != nil && disk.Lasts() {
		r.saver = disk
		r.events.UseSaver(disk.Records("journal"))
		r.commands.UseSaver(disk.Records("commands"))
		r.jobs.UseSaver(disk.Records("jobs"))
		r.problems.UseSaver(disk.Records("problems"))
		r.departed.UseSaver(disk.Records("departed"))
	}
	if services != nil {
		r.saver = services
	}
	if r.saver == nil {
		return
	}
	for key, saved := range r.saver.Recall() {
		r.saved[key] = saved
		r.owned[key] = true
		r.persisted[key] = true
	}
}

// owns reports whether we own a service: a policy has activated it since the start, or it was
// saved as ours.
func (r *shared) owns(key ipvs.ServiceKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.owned[key]
}

// own records that we own a service.
func (r *shared) own(key ipvs.ServiceKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.owned[key] = true
}

// disown records that we do not own a service any more.
func (r *shared) disown(key ipvs.ServiceKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.owned, key)
}

// take returns and forgets the saved state of a service, or returns nil.
func (r *shared) take(key ipvs.ServiceKey) *model.SavedService {
	r.mu.Lock()
	defer r.mu.Unlock()
	k := r.saved[key]
	delete(r.saved, key)
	return k
}

// put stores the state of a service for the policy that takes it over. It does nothing if k is nil.
func (r *shared) put(key ipvs.ServiceKey, k *model.SavedService) {
	if k == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.saved[key] = k
}

// peek returns the saved state of a service without taking it, or nil.
func (r *shared) peek(key ipvs.ServiceKey) *model.SavedService {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.saved[key]
}

// unowned returns the services that no loop has taken, by the policy that declared them last.
func (r *shared) unowned() map[string][]ipvs.ServiceKey {
	r.mu.Lock()
	defer r.mu.Unlock()
	unowned := map[string][]ipvs.ServiceKey{}
	for key, k := range r.saved {
		unowned[k.Policy] = append(unowned[k.Policy], key)
	}
	return unowned
}

// save passes the state of a service to the saver, and records that we own it. A nil state deletes both.
func (r *shared) save(key ipvs.ServiceKey, k *model.SavedService) {
	r.mu.Lock()
	r.owned[key] = true
	if k == nil {
		delete(r.owned, key)
		delete(r.persisted, key)
	}
	r.mu.Unlock()
	if r.saver != nil {
		r.saver.Save(key, k)
	}
}

// isPersisted reports whether our ownership of a service is saved on disk. The service must not be created in the
// kernel before that: if the process were killed in between, the next one would not know that it may delete the
// service.
func (r *shared) isPersisted(key ipvs.ServiceKey) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.saver == nil || r.persisted[key]
}

// persist waits until our ownership of some services is saved on disk. It tries once: if the disk fails or takes too
// long, the services are created anyway.
func (r *shared) persist(ctx context.Context, keys []ipvs.ServiceKey) {
	r.sync(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, key := range keys {
		r.persisted[key] = true
	}
}

// syncTimeout is the longest wait for the disk.
const syncTimeout = time.Second

// sync waits until the state is on disk, but no longer than syncTimeout. The saver reports errors.
func (r *shared) sync(ctx context.Context) {
	if r.saver == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	r.saver.Sync(ctx)
}
