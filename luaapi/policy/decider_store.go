package policy

import (
	"context"
	"slices"
	"sync"
	"time"

	"luavs/engine/ha/leadership"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/ipvs"
	"luavs/luaapi/bind/work"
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
// have more to do first; see [implicitDecisions].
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
	r.rt.repeatOutdated(func(key ipvs.ServiceKey) bool { return requested[allServices] || requested[key.String()] })
}

// repeatOutdated repeats those of the selected decisions that rest on outdated stored values.
func (rt *runtime) repeatOutdated(isSelected func(ipvs.ServiceKey) bool) {
	for _, key := range rt.storeReads.TakeOutdated(isSelected) {
		// It fails only if this version of the policy is not active. The active one has made its own decisions.
		_ = rt.Handle.Decide(context.Background(), key)
	}
}

// implicitPause is the least time between two rounds of implicit decisions, so that a busy value costs little.
const implicitPause = time.Second

// implicitDecisions ends a job or a handler that has succeeded with vs:decide(), for each virtual server whose policy
// function has read a value that it has changed.
type implicitDecisions struct {
	rt *runtime

	mu sync.Mutex
	// due says for each virtual server of the next round whether the other directors must decide too.
	due       map[ipvs.ServiceKey]bool
	lastRound time.Time
}

// request implements [work.Registry.Wrote].
func (d *implicitDecisions) request(writes work.Writes) {
	affected := d.rt.storeReads.AffectedBy(writes.Changed)
	if len(affected) == 0 {
		return
	}
	// A backup that has lost its own route to a server must not move the clients of the master.
	isOwnObservation := writes.IsOfEachDirector || slices.Contains(serviceEvents, string(writes.Event))
	var elections leadership.Results
	if isOwnObservation {
		elections = d.rt.Elections().Query(context.Background(), d.rt.electionName(servicesJob))
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.due == nil {
		d.due = map[ipvs.ServiceKey]bool{}
		time.AfterFunc(time.Until(d.lastRound.Add(implicitPause)), d.decide)
	}
	for _, key := range affected {
		d.due[key] = d.due[key] || !isOwnObservation || elections.For(key).Location == leadership.Here
	}
}

func (d *implicitDecisions) decide() {
	d.mu.Lock()
	due := d.due
	d.due, d.lastRound = nil, time.Now()
	d.mu.Unlock()

	d.rt.repeatOutdated(func(key ipvs.ServiceKey) bool {
		_, isDue := due[key]
		return isDue
	})
	group := d.rt.Candidate.Group
	for key, mayTravel := range due {
		if mayTravel && group.IsDeclared() && d.rt.storeReads.NoteDecide(key) {
			d.rt.storedValues().AnnounceDecision(context.Background(), key.String(), group.Name)
		}
	}
}
