package luaapi

import (
	"context"
	"sync"
	"sync/atomic"

	"luavs/engine/journal"
	"luavs/engine/vrrp"
)

// followSharedStore repeats the decisions that rest on outdated stored values, whenever another director calls
// vs:decide() or this one becomes master. A write alone repeats nothing, because its author may have more to do first.
func (rt *runtime) followSharedStore() (stop func()) {
	repeater := &decisionRepeater{rt: rt}
	stopDecisions := rt.storedValues().WatchDecisions(repeater.request)
	if rt.vips == nil {
		return stopDecisions
	}
	stopTakeovers := rt.vips.Watch(func(change vrrp.Change) {
		if change.Kind == journal.Master && !change.IsReturn {
			repeater.request()
		}
	})
	return func() {
		stopDecisions()
		stopTakeovers()
	}
}

// A decisionRepeater repeats outdated decisions in the background. Requests merge while they wait for their turn.
type decisionRepeater struct {
	rt          *runtime
	isRequested atomic.Bool
	turn        sync.Mutex
}

func (r *decisionRepeater) request() {
	wasRequested := r.isRequested.Swap(true)
	if !wasRequested {
		go r.repeat()
	}
}

func (r *decisionRepeater) repeat() {
	r.turn.Lock()
	defer r.turn.Unlock()
	r.isRequested.Store(false)
	if !r.rt.Candidate.Group.IsDeclared() {
		return
	}
	for _, key := range r.rt.storeReads.Outdated() {
		// It fails only if this version of the policy is not active. The active one has made its own decisions.
		_ = r.rt.Handle.Decide(context.Background(), key)
	}
}
