package control

import (
	"cmp"
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/engine/pool/override"
)

// This file turns what operators and policies ask for into commands. The servers change only by following those.

func (l *loop) putCommand(s *service, r override.Record) {
	s.commands.Put(r)
	l.follow(s, override.KeyOf(&r))
}

func (l *loop) endCommand(s *service, k override.Key, by override.Author) {
	s.commands.End(k, by)
	l.follow(s, k)
}

// continuing returns a new admin state as it applies to a server that has some already. Where m has no deadline or does
// not wait for sessions, it inherits that from an existing admin state of the same kind.
func continuing(all model.AdminStateSet, m model.AdminState) model.AdminState {
	own := all.Of(m.Owner)
	m.Since = time.Now()
	// Repeating a command does not restart the admin state.
	if own.Kind == m.Kind {
		m.Since = own.Since
	}
	if old := cmp.Or(own, all.InEffect()); old.Kind == m.Kind {
		m.Until = cmp.Or(m.Until, old.Until)
		m.Sessions = m.Sessions || old.Sessions
	}
	return m
}

// adminState replaces the admin state that m.Owner has on a server, which may be absent.
func (l *loop) adminState(s *service, addr netip.AddrPort, m model.AdminState) {
	all := s.allAdminStates(addr)
	m = continuing(all, m)

	counted := s.cache.supply
	if m.Owner.IsDerived() {
		l.takeOutServer(s, s.server(addr), all.With(m))
	} else {
		l.putCommand(s, override.OfAdminState(addr, m))
	}
	// Every change discards the cached supply. This one only takes out one server, so the cache can be corrected instead.
	if counted != nil && s.isManaged() {
		counted.subtract(addr)
		s.cache.supply = counted
	}
}

// resume ends the admin states of a server, which may be absent, except for the remaining ones.
func (l *loop) resume(s *service, addr netip.AddrPort, remaining model.AdminStateSet, by override.Author) {
	for _, m := range s.allAdminStates(addr) {
		if remaining.Of(m.Owner).Kind == "" {
			s.commands.End(override.Key{Server: addr, Setting: override.AdminStates, Owner: m.Owner}, by)
		}
	}
	// A resume may also override the admin state of a source, which is no command.
	if srv := s.roster.Find(addr); srv != nil {
		l.takeOutServer(s, srv, s.commands.AdminStates(addr, remaining))
	}
	l.changes.add(s, rotationChanged)
}

// setWeight sets the weight of a server for a duration, or for good if that is zero. Setting the declared weight ends
// the command.
func (l *loop) setWeight(s *service, addr netip.AddrPort, weight int, lasts time.Duration, by override.Author) {
	declared := s.declaredWeight(addr)
	if weight == declared {
		l.endCommand(s, override.Key{Server: addr, Setting: override.Weight}, by)
		return
	}
	c := model.Override{Do: override.DoWeight, Weight: weight, Declared: declared, For: lasts}
	l.putCommand(s, by.Sign(override.Record{Server: addr, Override: c}))
}

// declaredWeight returns the weight that a server has without a command. It may be absent if a weight waits for it.
func (s *service) declaredWeight(addr netip.AddrPort) int {
	if srv := s.roster.Find(addr); srv != nil {
		return srv.Declared().Destination.Weight
	}
	return s.commands.Get(override.Key{Server: addr, Setting: override.Weight}).Declared
}

// addMember adds a server to a service, or changes one that was added in this way. The next cycle creates the server.
func (l *loop) addMember(s *service, m model.DynamicServer, by override.Author) error {
	if srv := s.server(m.Addr); srv != nil && srv.Origin() != model.OriginAdded {
		return fmt.Errorf("%v is %s", m.Addr, originText(srv))
	}
	m = m.Named()
	if _, err := s.decl.Joining(m); err != nil {
		return err
	}
	before, wasAdded := s.listed.Added(m.Addr)
	if !wasAdded && len(s.listed.AllAdded()) >= model.MaxMembers {
		return fmt.Errorf("limit of %d added servers reached", model.MaxMembers)
	}
	if before != m {
		l.putCommand(s, by.Sign(override.OfMember(m)))
	}
	return nil
}

// removeMember removes a server that addMember has added.
func (l *loop) removeMember(s *service, addr netip.AddrPort, by override.Author) error {
	k := override.Key{Server: addr, Setting: override.Membership}
	if s.commands.Get(k) != nil {
		l.endCommand(s, k, by)
		return nil
	}
	if srv := s.server(addr); srv != nil {
		return fmt.Errorf("%v is %s; remove it there", addr, originText(srv))
	}
	if s.isRemoved(addr) {
		return fmt.Errorf("%v has been removed already; to take it out of rotation now, use luavs drain", addr)
	}
	return s.checkHasServer(addr)
}
