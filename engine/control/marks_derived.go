package control

import (
	"slices"
	"sync"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
)

// Operators and policies set marks (drains and maintenance) with commands. The marks of service discovery and of
// maintenance windows are derived instead: this file recomputes them whenever a list or a window may have changed.

// An entryFilter selects added or listed servers.
type entryFilter func(model.Member) bool

func everyEntry(model.Member) bool { return true }

func isLastResort(m model.Member) bool { return m.LastResort }

// applyListedMarks updates the listed marks of the selected servers. A listed mark is a drain or maintenance that comes
// with the server's entry, either in a list from service discovery or in the call that added the server.
func (l *loop) applyListedMarks(s *service, which entryFilter) {
	s.updateListedMarks(which, func(srv *server.Server, all model.MarkSet) { l.markServer(s, srv, all) })
}

// applyLastResortMarks updates the marks of last resorts, which depend on the state of the other servers.
func (l *loop) applyLastResortMarks(s *service) {
	if s.isManaged() && !s.removing {
		l.applyListedMarks(s, isLastResort)
		l.applyWaiver(s)
	}
}

// updateListedMarks compares the listed mark of each selected server with what its entry asks for now. If they differ,
// it calls set with all the marks that the server should have.
func (s *service) updateListedMarks(which entryFilter, set func(*server.Server, model.MarkSet)) {
	// The assessment visits all servers, so it is made only if a last resort needs it, and at most once.
	takeover := sync.OnceValue(s.assessTakeover)
	update := func(origin string, members []model.Member) {
		for _, m := range members {
			if !which(m) {
				continue
			}
			current := s.marks[m.Addr]
			currentKind := current.Of(model.OwnerSource).Kind
			if m.Mark == "" && currentKind == "" {
				continue
			}
			srv := s.server(m.Addr)
			if srv == nil || srv.Origin() != origin {
				continue
			}

			wantedKind := m.Mark
			switch {
			case m.Failing:
				// The entry only reflects a failed check of the registry, which takes the server down instead.
				wantedKind = ""
			case m.LastResort && mustKeepServing(srv, takeover()):
				// A last resort keeps its clients until another server can take over; see marks_last_resort.go.
				wantedKind = ""
			}
			if wantedKind != currentKind {
				set(srv, current.With(listedMark(origin, wantedKind)))
			}
		}
	}
	update(model.OriginAdded, s.listed.AllAdded())
	for _, src := range s.listed.Sources() {
		update(src.ID(), src.Members())
	}

	// A server that the policy declares has no entry, but may have had one before a reload or restart.
	for addr, current := range s.marks {
		if current.Of(model.OwnerSource).Kind == "" {
			continue
		}
		if srv := s.server(addr); srv != nil && srv.Origin() == "" {
			set(srv, current.With(model.Mark{Owner: model.OwnerSource}))
		}
	}
}

// listedMark returns the drain or maintenance that a server's entry asks for. If kind is empty, the result serves only
// to remove the listed mark from a [model.MarkSet], and its text is never shown.
func listedMark(origin string, kind model.MarkKind) model.Mark {
	why := origin + " lists it with the state " + string(kind)
	if origin == model.OriginAdded {
		why = "added in this state"
	}
	return model.Mark{Kind: kind, Owner: model.OwnerSource, By: model.BySource, Why: why, Since: time.Now()}
}

// windowsChanged updates the marks of windows in all services. It requests new decisions, because policy
// functions may read the state of a window.
func (l *loop) windowsChanged() {
	for s := range l.services.inOrder() {
		l.updateClosure(s)
		l.applyWindowMarks(s)
		l.changes.add(s, inputChanged)
	}
}

// applyWindowMarks gives the servers of a service the marks of the active windows, and ends those of other windows.
func (l *loop) applyWindowMarks(s *service) {
	active := l.windows.Maintenance()
	if len(active) == 0 && len(s.marks) == 0 {
		return
	}
	for _, srv := range s.roster.All() {
		before := s.marks[srv.Addr()]
		if len(active) == 0 && len(before) == 0 {
			continue
		}
		after := active.Marks(s.subject(srv), before, time.Now())
		if !slices.Equal(before, after) {
			l.markServer(s, srv, after)
		}
	}
}
