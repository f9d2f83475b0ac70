package policy

import (
	"context"
	"sync"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/ipvs"
)

// announceDecision passes a call of vs:decide() to the other directors. It works in the background, because etcd may be
// slow, and the caller may be a health check. Nothing cancels it, or it could arrive before the stored values.
func (rt *runtime) announceDecision(key ipvs.ServiceKey) {
	rt.announcements.Go(func() {
		rt.storedValues().AnnounceDecision(context.Background(), key.String(), rt.Candidate.Group.Name)
	})
}

// followSharedStore repeats the decisions that rest on outdated stored values: that of a virtual server for which another
// director calls vs:decide(), and all when this one becomes master. A write alone repeats nothing, because its author may
// have more to do first.
func (rt *runtime) followSharedStore() (stop func()) {
	repeater := &decisionRepeater{rt: rt}
	stopDecisions := rt.storedValues().WatchDecisions(repeater.request)
	if rt.vips == nil {
		return stopDecisions
	}
	stopTakeovers := rt.vips.Watch(func(change vrrp.Change) {
		if change.Kind == history.Master && !change.IsReturn {
			repeater.request(allServices)
		}
	})
	return func() {
		stopDecisions()
		stopTakeovers()
	}
}

// allServices stands for every virtual server in a request to a [decisionRepeater].
const allServices = "*"

// A decisionRepeater repeats outdated decisions in the background. Requests merge while they wait for their turn.
type decisionRepeater struct {
	rt   *runtime
	turn sync.Mutex

	// mu guards requested, which has the keys of virtual servers as text. It is nil unless a goroutine awaits its turn.
	mu        sync.Mutex
	requested map[string]bool
}

func (r *decisionRepeater) request(service string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.requested == nil {
		r.requested = map[string]bool{}
		go r.repeat()
	}
	r.requested[service] = true
}

func (r *decisionRepeater) takeRequests() map[string]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	requested := r.requested
	r.requested = nil
	return requested
}

func (r *decisionRepeater) repeat() {
	r.turn.Lock()
	defer r.turn.Unlock()
	requested := r.takeRequests()
	if !r.rt.Candidate.Group.IsDeclared() {
		return
	}
	isRequested := func(key ipvs.ServiceKey) bool { return requested[allServices] || requested[key.String()] }
	for _, key := range r.rt.storeReads.TakeOutdated(isRequested) {
		// It fails only if this version of the policy is not active. The active one has made its own decisions.
		_ = r.rt.Handle.Decide(context.Background(), key)
	}
}
