package engine

import (
	"cmp"
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// serverKey names a server over reloads.
type serverKey struct {
	service ipvs.ServiceKey
	addr    netip.AddrPort
}

// serverMarks are the marks of a policy. A mark ends with its server: when that is removed from the
// service, or the service from the kernel.
type serverMarks map[serverKey]model.Mark

// markOf returns the mark of a server of s.
func (l *loop) markOf(s *service, addr netip.AddrPort) model.Mark {
	if len(l.marks) == 0 {
		return model.Mark{}
	}
	return l.marks[serverKey{s.key(), addr}]
}

// excludeMarked returns the members without a mark: an operator's mark outranks every decision.
func (l *loop) excludeMarked(s *service, members []ipvs.Destination) []ipvs.Destination {
	if len(l.marks) == 0 {
		return members
	}
	return plan.Exclude(members, func(a netip.AddrPort) bool { return l.markOf(s, a).Kind != "" })
}

// recordDrained records that a marked server is out of the kernel's table.
func (l *loop) recordDrained(s *service, srv *server.Server) {
	mark := srv.Mark()
	mark.Out = time.Now()
	srv.SetMark(mark)
	srv.DropView()
	l.marks[serverKey{s.key(), srv.Addr()}] = mark
	l.saved.stale[s] = true // otherwise the event would come again after a restart
}

// mark marks a server, and replaces the mark it has. If the new mark is of the same kind and has no
// deadline, it keeps the old one.
func (l *loop) mark(key serverKey, m model.Mark) error {
	if err := l.findServer(key); err != nil {
		return err
	}
	m.Since = time.Now()
	if old := l.marks[key]; old.Kind != "" {
		m.Out = old.Out
		if old.Kind == m.Kind {
			m.Since = old.Since
			m.Until = cmp.Or(m.Until, old.Until)
		}
	}
	l.setMark(key, m)
	return nil
}

// resume removes the mark of a server, if it has one.
func (l *loop) resume(key serverKey) error {
	if err := l.findServer(key); err != nil {
		return err
	}
	l.setMark(key, model.Mark{})
	return nil
}

// setMark sets the mark of a server; the zero Mark removes it. It takes effect at once, even if the
// policy function takes long for its next decision.
func (l *loop) setMark(key serverKey, m model.Mark) {
	if l.marks[key] = m; m.Kind == "" {
		delete(l.marks, key)
	}
	srv := l.serverOf(key)
	if srv == nil {
		return
	}
	s, now, before := l.services.declared[key.service], time.Now(), srv.Mark()
	if s.isRead() {
		l.updateServer(srv, s, now)
		l.setMembers(s, s.members)
	}
	if srv.IsResuming() {
		for _, m := range srv.Checks() {
			m.RunNow()
		}
	}
	l.changed[s] = true
	if srv.Mark().Kind != before.Kind {
		s.needsDecision = true
	} else if !srv.Mark().SameEffect(before) {
		l.log.Info("drain deadline changed", "service", s.decl.Name, "server", srv.Name(), "deadline", s.deadlineText(srv))
	}
}

// serverOf returns a declared server, or nil.
func (l *loop) serverOf(key serverKey) *server.Server {
	if s := l.services.declared[key.service]; s != nil {
		return s.server(key.addr)
	}
	return nil
}

// findServer returns an error if there is no such server.
func (l *loop) findServer(key serverKey) error {
	switch {
	case l.services.declared[key.service] == nil:
		return model.ErrNotInForce
	case l.serverOf(key) == nil:
		return fmt.Errorf("%v is not a server of this virtual server", key.addr)
	}
	return nil
}

// followListedMarks sets and removes the marks that the sources of a service ask for.
func (l *loop) followListedMarks(s *service) {
	for _, src := range s.listed.Sources() {
		for _, m := range src.Members() {
			key := serverKey{s.key(), m.Addr}
			old := l.marks[key]
			if old.Kind == m.Mark || old.Kind != "" && old.By != markedBySource {
				continue
			}
			switch srv := s.server(m.Addr); {
			case srv == nil || srv.Origin() != src.ID():
			case m.Mark == "":
				l.setMark(key, model.Mark{})
			default:
				l.setMark(key, model.Mark{Kind: m.Mark, By: markedBySource, Why: src.ID() + " lists it so", Since: time.Now(), Out: old.Out})
			}
		}
	}
}

const markedBySource = "its source"
