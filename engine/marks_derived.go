package engine

import (
	"slices"
	"sync"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/model"
	"luavs/engine/server"
)

// Operators and policies set marks (drains and maintenance) with commands. The marks of service discovery and of
// maintenance windows are derived instead: this file recomputes them whenever a list or a window may have changed.

// An entryFilter selects added or listed servers.
type entryFilter func(model.Member) bool

func everyEntry(model.Member) bool { return true }

func isLastResort(m model.Member) bool { return m.LastResort }

// applyListedMarks gives the selected servers of a service the state that they were added or are listed with.
func (l *loop) applyListedMarks(s *service, which entryFilter) {
	s.updateListedMarks(which, func(srv *server.Server, all marks.Set) { l.markServer(s, srv, all) })
}

// applyLastResortMarks updates the marks of last resorts, which depend on the state of the other servers.
func (l *loop) applyLastResortMarks(s *service) {
	if s.isManaged() && !s.removing {
		l.applyListedMarks(s, isLastResort)
	}
}

// updateListedMarks calls set with the new marks of each selected server whose marks do not match the state that it was
// added or is listed with.
func (s *service) updateListedMarks(which entryFilter, set func(*server.Server, marks.Set)) {
	takeover := sync.OnceValue(s.assessTakeover)
	update := func(origin string, members []model.Member) {
		for _, m := range members {
			if !which(m) {
				continue
			}
			all := s.marks[m.Addr]
			before := all.Of(model.OwnerSource).Kind
			if m.Mark == "" && before == "" {
				continue
			}
			srv := s.server(m.Addr)
			if srv == nil || srv.Origin() != origin {
				continue
			}
			// A failed check in service discovery counts as health, not as a mark. A last resort is not drained
			// while it is needed; see marks_last_resort.go.
			if m.Failing || (m.LastResort && mustKeepServing(srv, takeover())) {
				m.Mark = ""
			}
			if m.Mark != before {
				set(srv, all.With(listedMark(origin, m.Mark)))
			}
		}
	}
	update(model.OriginAdded, s.listed.AllAdded())
	for _, src := range s.listed.Sources() {
		update(src.ID(), src.Members())
	}
}

// listedMark returns the mark of a server that is added or listed in a state.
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
	for _, srv := range s.servers {
		before := s.marks[srv.Addr()]
		if len(active) == 0 && len(before) == 0 {
			continue
		}
		after := active.Marks(s.subject(srv), before, time.Now())
		if !slices.Equal(before, after) {
			l.setMarks(s, srv.Addr(), after)
		}
	}
}
