package control

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A viewCache holds the view of a service, an immutable copy of its state for readers outside the loop. The loop makes
// a view only on request, because most changes are never read. Once there are frequent readers, it renews the view
// after each change, so that they need not wait for the loop.
type viewCache struct {
	// view is nil if a reader has to ask the loop for one.
	view atomic.Pointer[model.ServiceView]
	// wasRead is true if the view was read since the last call of sweepViews.
	wasRead atomic.Bool

	// readOften is true if the view was read between the last two calls of sweepViews. Only the loop uses it.
	readOften bool
	// stale is true if the service has changed since the view was made. Only the loop uses it.
	stale bool
	// supply is derived from a view. It is nil if the service has changed since it was counted. Only the loop uses it.
	supply *supply
}

// cachedView returns the present view of a service, or nil if the loop has to make one. Any goroutine
// may call it.
func (set *serviceSet) cachedView(key ipvs.ServiceKey) *model.ServiceView {
	found, ok := set.views.Load(key)
	if !ok {
		return nil
	}
	cache := &found.(*service).cache
	// The flag is only written if it is not set yet, so that concurrent readers do not contend for its cache line.
	if !cache.wasRead.Load() {
		cache.wasRead.Store(true)
	}
	return cache.view.Load()
}

// view returns the present view of a service, or [model.ErrNotInForce] if the policy does not declare it. Any goroutine
// but the loop's own may call it.
func (l *loop) view(key ipvs.ServiceKey) (v *model.ServiceView, err error) {
	if v := l.services.cachedView(key); v != nil {
		return v, nil
	}
	err = l.doAfterCycle(context.Background(), func() error {
		s := l.services.declared[key]
		if s == nil {
			return model.ErrNotInForce
		}
		s.cache.readOften = true
		v = s.currentView()
		return nil
	})
	return v, err
}

// invalidate marks the view as out of date. Frequent readers get the old one until it is renewed.
func (c *viewCache) invalidate() {
	c.stale = true
	c.supply = nil
	if !c.readOften {
		c.view.Store(nil)
	}
}

// renewViews renews the views of the services that have changed.
func (l *loop) renewViews() {
	for s := range l.changes.needing(stepView) {
		s.renewView()
	}
	l.changes.done(stepView)
}

// renewView makes a new view of the service if it is read often, and otherwise drops the old one.
func (s *service) renewView() {
	s.cache.invalidate()
	if s.cache.readOften {
		s.currentView()
	}
}

// sweepViews runs at each resync. It renews the views that were read since its last call, so that they include check
// results that changed no state, and drops the other views to save memory.
func (set *serviceSet) sweepViews() {
	for _, s := range set.all() {
		s.cache.readOften = s.cache.wasRead.Swap(false)
		if !s.cache.readOften {
			for _, srv := range s.roster.All() {
				srv.DropView()
			}
		}
		s.renewView()
	}
}

// currentView returns the present view of a service, and stores it for readers. Views of servers that
// did not change are used again.
func (s *service) currentView() *model.ServiceView {
	if v := s.cache.view.Load(); v != nil && !s.cache.stale {
		return v
	}
	for _, srv := range s.roster.All() {
		srv.KeepView(s.entry.Actual)
	}
	v := s.newView()
	s.cache.view.Store(v)
	s.cache.stale = false
	return v
}

// newView returns a new view of the service.
func (s *service) newView() *model.ServiceView {
	awaitsResults := s.phase == phaseStarting || s.awaitsFreshResults()
	v := &model.ServiceView{
		Policy:              s.env.name,
		Name:                s.decl.Name,
		Spec:                s.decl.Spec,
		Settled:             s.isSettled(),
		Deciding:            s.pending.has(stepDecide) || s.deciding || awaitsResults,
		Basis:               model.DecisionBasis{Function: s.decl.Decider != nil, LastGood: s.lastGood, Error: s.decisionError},
		Members:             s.members,
		AwaitingReplacement: s.roster.StandIns(),
		Leaving:             s.removing,
		Foreign:             s.phase == phaseForeign,
		Draining:            s.drains.Draining(),
		Sticky:              s.isSticky(),
		Quorum:              s.quorum,
		Reason:              s.reason,
		Standby:             s.roles.standbys(),
		Primaries:           s.roles.primaries(),
		SorryPage:           s.decl.SorryPage != nil,
		Held:                s.postponed(),
		Suspects:            s.facts().Suspects(),
		Sources:             s.listed.Views(),
		Absent:              s.commands.Absent(),
		Weights:             s.commands.Weights(),
		Repairing:           s.drains.Held(),
		Problem:             s.problems().firstEvidence(),

		Closure:      s.describeClosure(time.Now()),
		Reopening:    s.isReopening(),
		FailOpen:     s.decl.FailOpen,
		FailingOpen:  s.failingOpen,
		Keep:         s.decl.Keep,
		Silence:      s.decl.Silence,
		DeclaredTags: s.decl.DeclaredTags,
	}
	if s.entry.Actual != nil {
		v.Stats = s.entry.Actual.Stats
	}
	v.Hint = s.entry.Hint(s.decl, s.members, len(v.Draining) > 0)
	v.Override = rotation.Explainer(v)
	if s.entry.Error != "" && !s.decl.Spec.IsMonitor() {
		v.Rejected = cmp.Or(s.entry.Actual, &ipvs.Entry{})
	}
	v.Servers = make([]*model.ServerView, len(s.roster.Listed()))
	for i, srv := range s.roster.Listed() {
		v.Servers[i] = srv.View(s.entry.Actual)
	}
	for _, srv := range s.roster.Removed() {
		v.Removed = append(v.Removed, srv.View(s.entry.Actual))
		if d, isHeld := plan.Find(v.Held, srv.Addr()); isHeld && srv.Failed() {
			v.HeldFailed = append(v.HeldFailed, d)
		}
	}
	plan.SortMembers(v.HeldFailed)
	if len(v.Servers) >= model.IndexFrom {
		v.Index = &model.Index{}
	}
	v.InheritsQuorum = s.beforeStart.ConfirmsQuorum(v)
	return v
}
