package engine

import (
	"slices"
	"time"

	"luavs/engine/model"
)

// Sources and windows give no commands. Their marks are derived from what holds now, whenever that may have changed.

// applyListedMarks sets and removes the marks that the servers of a service are added or listed with.
func (l *loop) applyListedMarks(s *service) {
	servers, changed := s.servers.Index(), false
	apply := func(origin string, members []model.Member) {
		for i, m := range members {
			all := s.marks[m.Addr]
			if all.Of(model.OwnerSource).Kind == m.Mark {
				continue
			}
			if srv := servers.Find(i, m.Addr); srv != nil && srv.Origin() == origin {
				l.markServer(s, srv, all.With(listedMark(origin, m.Mark)))
				changed = true
			}
		}
	}
	apply(model.OriginAdded, s.listed.AllAdded())
	for _, src := range s.listed.Sources() {
		apply(src.ID(), src.Members())
	}
	if changed {
		l.applyMarks(s)
	}
}

// listedMark returns the mark of a server that is added or listed in a state.
func listedMark(origin string, kind model.MarkKind) model.Mark {
	why := origin + " lists it so"
	if origin == model.OriginAdded {
		why = "added in this state"
	}
	return model.Mark{Kind: kind, Owner: model.OwnerSource, By: model.BySource, Why: why, Since: time.Now()}
}

// windowsChanged updates the marks of windows in all services. It requests new decisions, because policy
// functions may read the state of a window.
func (l *loop) windowsChanged() {
	for _, key := range l.services.order {
		s := l.services.declared[key]
		l.applyWindowMarks(s)
		l.changes.add(s, inputChanged)
	}
}

// applyWindowMarks gives the servers of a service the marks of the active windows, and no other window's.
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
