package control

import (
	"slices"
	"sync"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/problem"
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
func (l *loop) applyListedAdminStates(s *service, which entryFilter) {
	s.updateListedAdminStates(which, func(srv *server.Server, all model.AdminStateSet) { l.takeOutServer(s, srv, all) })
}

// applyLastResortAdminStates updates the admin states of last resorts, which depend on the state of the other servers.
func (l *loop) applyLastResortAdminStates(s *service) {
	if s.isManaged() && !s.removing {
		l.applyListedAdminStates(s, isLastResort)
		l.applyWaiver(s)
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
				// A last resort keeps its clients until another can take over; see admin_state_last_resort.go.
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
func (l *loop) windowsChanged() {
	for s := range l.services.inOrder() {
		l.updateClosure(s)
		l.applyWindowAdminStates(s)
		l.changes.add(s, inputChanged)
	}
}

// applyWindowAdminStates gives the servers of a service the admin states of the active windows, and ends those of other
// windows. Like an operator's command, a maintenance does not begin while keep forbids it; see [loop.retrySpared].
func (l *loop) applyWindowAdminStates(s *service) {
	delete(l.spared, s.key())
	active := l.windows.Maintenance()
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
			l.spared[s.key()] = append(l.spared[s.key()], srv.Addr())
			continue
		}
		if !slices.Equal(before, after) {
			l.takeOutServer(s, srv, after)
		}
	}
}

// retrySpared begins the maintenance that keep has forbidden so far, if it allows it now.
func (l *loop) retrySpared(s *service) {
	if len(l.spared[s.key()]) > 0 {
		s.cache.invalidate()
		l.applyWindowAdminStates(s)
		s.applyAdminStates()
	}
}

// sparedProblems returns a problem for each server that keeps its clients during its window.
func (l *loop) sparedProblems(s *service) (all []problem.Problem) {
	if !s.isSettled() {
		return nil
	}
	for _, addr := range l.spared[s.key()] {
		p := problem.New(problem.WindowRefused, "too few servers would stay in rotation; keep is "+s.decl.Keep.String())
		p.Addr = addr.String()
		all = append(all, p)
	}
	return all
}
