package control

import (
	"slices"
	"sync"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/model/reason"
	"luavs/engine/rotation"
	"luavs/ipvs/plan"
)

// Operators and policies set admin states (drains and maintenance) with commands. The admin states of service discovery
// and of maintenance windows are derived instead: this file recomputes them whenever a list or a window may have
// changed.

// An entryFilter selects added or listed servers.
type entryFilter func(model.DynamicServer) bool

func everyEntry(model.DynamicServer) bool { return true }

func isLastResort(m model.DynamicServer) bool { return m.LastResort }

// applyListedAdminStates updates the listed admin states of the selected servers. A listed admin state is a drain or
// maintenance that comes with the server's entry, either in a list from service discovery or in the call that added the
// server.
func (o *overrides) applyListedAdminStates(s *service, which entryFilter) {
	s.updateListedAdminStates(which, func(srv *server.Server, all model.AdminStateSet) { o.takeOutServer(s, srv, all) })
}

// applyLastResortAdminStates updates the admin states of last resorts, which depend on the state of the other servers.
func (o *overrides) applyLastResortAdminStates(s *service) {
	if s.isManaged() && !s.removing {
		o.applyListedAdminStates(s, isLastResort)
		o.applyWaiver(s)
	}
}

// updateListedAdminStates compares the listed admin state of each selected server with what its entry asks for now. If
// they differ, it calls set with all the admin states that the server should have.
func (s *service) updateListedAdminStates(which entryFilter, set func(*server.Server, model.AdminStateSet)) {
	// The assessment visits all servers, so it is made only if a last resort needs it, and at most once.
	takeover := sync.OnceValue(s.assessTakeover)
	update := func(origin string, members []model.DynamicServer) {
		for _, m := range members {
			if !which(m) {
				continue
			}
			current := s.adminStates[m.Addr]
			currentKind := current.Of(model.OwnerSource).Kind
			if m.AdminState == "" && currentKind == "" {
				continue
			}
			srv := s.server(m.Addr)
			if srv == nil || srv.Origin() != origin {
				continue
			}

			wantedKind := m.AdminState
			switch {
			case m.Failing:
				// The entry only reflects a failed check of the registry, which takes the server down instead.
				wantedKind = ""
			case m.LastResort && mustKeepServing(srv, takeover()):
				// A last resort keeps its clients until another can take over; see [takeoverState].
				wantedKind = ""
			}
			if wantedKind != currentKind {
				set(srv, current.With(listedAdminState(origin, wantedKind)))
			}
		}
	}
	update(model.OriginAdded, s.listed.AllAdded())
	for _, src := range s.listed.Sources() {
		update(src.ID(), src.Members())
	}

	// A server that the policy declares has no entry, but may have had one before a reload or restart.
	for addr, current := range s.adminStates {
		if current.Of(model.OwnerSource).Kind == "" {
			continue
		}
		if srv := s.server(addr); srv != nil && srv.Origin() == "" {
			set(srv, current.With(model.AdminState{Owner: model.OwnerSource}))
		}
	}
}

// listedAdminState returns the drain or maintenance that a server's entry asks for. If kind is empty, the result serves
// only to remove the listed admin state from an [model.AdminStateSet], and its text is never shown.
func listedAdminState(origin string, kind model.AdminKind) model.AdminState {
	why := origin + " lists it with the state " + string(kind)
	if origin == model.OriginAdded {
		why = "added in this state"
	}
	return model.AdminState{Kind: kind, Owner: model.OwnerSource, By: model.BySource, Why: why, Since: time.Now()}
}

// windowsChanged updates the admin states of windows in all services. It requests new decisions, because policy
// functions may read the state of a window.
func (o *overrides) windowsChanged() {
	for s := range o.services.inOrder() {
		o.updateClosure(s)
		o.applyWindowAdminStates(s)
		o.env.changes.add(s, inputChanged)
	}
}

// applyWindowAdminStates gives the servers of a service the admin states of the active windows, and ends those of other
// windows. Like an operator's command, a maintenance does not begin while keep forbids it; see [overrides.retrySpared].
func (o *overrides) applyWindowAdminStates(s *service) {
	delete(o.spared, s.key())
	active := o.windows.Maintenance()
	if len(active) == 0 && len(s.adminStates) == 0 {
		return
	}
	isClosed := len(active.Closing(s.key(), s.decl.Name)) > 0
	for _, srv := range s.roster.All() {
		before := s.adminStates[srv.Addr()]
		if len(active) == 0 && len(before) == 0 {
			continue
		}
		after := active.AdminStates(s.subject(srv), before, time.Now())
		begins := len(before) == 0 && len(after) > 0
		if begins && !isClosed && s.needsForKeep(srv) {
			o.spared[s.key()] = append(o.spared[s.key()], srv.Addr())
			continue
		}
		if !slices.Equal(before, after) {
			o.takeOutServer(s, srv, after)
		}
	}
}

// retrySpared begins the maintenance that keep has forbidden so far, if it allows it now.
func (o *overrides) retrySpared(s *service) {
	if len(o.spared[s.key()]) > 0 {
		s.cache.invalidate()
		o.applyWindowAdminStates(s)
		s.applyAdminStates()
	}
}

// sparedProblems returns a problem for each server that keeps its clients during its window.
func (o *overrides) sparedProblems(s *service) (all []problem.Problem) {
	if !s.isSettled() {
		return nil
	}
	for _, addr := range o.spared[s.key()] {
		p := problem.New(problem.WindowRefused, "too few servers would stay in rotation; keep is "+s.decl.Keep.String())
		p.Addr = addr.String()
		all = append(all, p)
	}
	return all
}

// A terminating pod can still serve, so service discovery lists it as a last resort: a server whose drain waits until
// another server has taken over. Only the engine can tell when that is, because a pod that Kubernetes calls ready may
// not have passed the director's own checks yet.

// A takeoverState says how far the other servers of a service are from taking over from its last resorts.
type takeoverState uint8

const (
	// takeoverImpossible means that no other server is up.
	takeoverImpossible takeoverState = iota
	// takeoverPending means that another server is up but not in rotation, and that this may be about to change: a call
	// of the policy function is due or running, or a server awaits its first check result.
	takeoverPending
	// takeoverReady means that another server is in rotation, or that one is up and nothing is pending. In the second
	// case the policy has left that server out, as it does with a backup while the last resorts serve. Waiting would
	// change nothing, so the last resorts are drained on the assumption that the policy then selects it.
	takeoverReady
)

// lastResorts returns the servers that the sources of a service list as last resorts, or nil if there are none.
func (s *service) lastResorts() (all reason.ByServer) {
	for _, src := range s.listed.Sources() {
		for _, m := range src.Members() {
			if !m.LastResort {
				continue
			}
			if all == nil {
				all = reason.ByServer{}
			}
			all[m.Addr] = reason.LastResort
		}
	}
	return all
}

// assessTakeover determines whether the other servers of a service can take over from its last resorts.
func (s *service) assessTakeover() takeoverState {
	lastResorts := s.lastResorts()
	hasUp := false
	mayChange := s.awaitsPolicy()
	for _, srv := range s.roster.Listed() {
		if lastResorts[srv.Addr()] != reason.None || srv.IsTakenOut() {
			continue
		}
		isUp := rotation.CanTakeClients(srv)
		if isUp && s.getsClients(srv) {
			return takeoverReady
		}
		hasUp = hasUp || isUp
		mayChange = mayChange || !srv.Answered()
	}
	switch {
	case !hasUp:
		return takeoverImpossible
	case mayChange:
		return takeoverPending
	}
	return takeoverReady
}

// getsClients reports whether the last decision has given a server a weight.
func (s *service) getsClients(srv *server.Server) bool {
	member, _ := plan.Find(s.members, srv.Addr())
	return member.Weight > 0
}

// awaitsPolicy reports whether a call of the policy function is due or running.
func (s *service) awaitsPolicy() bool {
	awaitsDecision := s.deciding || s.pending.has(stepDecide)
	return s.decl.Decider != nil && awaitsDecision
}

// mustKeepServing reports whether the drain of a last resort has to wait. A last resort that is drained already does
// not return to the rotation just for the moment that a pending takeover lasts.
func mustKeepServing(lastResort *server.Server, takeover takeoverState) bool {
	if lastResort.Health() == model.StateDown {
		return false
	}
	isDrained := lastResort.AdminStateOf(model.OwnerSource).Kind != ""
	awaitsTakeover := takeover == takeoverPending && !isDrained
	return takeover == takeoverImpossible || awaitsTakeover
}
