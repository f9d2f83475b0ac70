package control

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
)

// What operators and policies ask for is written to the store of commands, and the servers change only by following that.
// So a command has the same effect whether it comes from this director, from another one or from the disk.

func (l *loop) putCommand(s *service, r override.Record) {
	s.commands.Put(r)
	l.follow(s, override.KeyOf(&r))
}

func (l *loop) endCommand(s *service, k override.Key, by override.Author) {
	s.commands.End(k, by)
	l.follow(s, k)
}

// adminState replaces the admin state that m.Owner has on a server, which may be absent.
func (l *loop) adminState(s *service, addr netip.AddrPort, m model.AdminState) {
	all := s.allAdminStates(addr)
	m = all.Continuing(m, time.Now())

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

// Following the commands can also change them: the store ends those that have expired, whose server is gone, or whose
// address belongs to another server now. With share, it reconciles them with the other directors in both directions, so
// an update may write replicated records.

// updateCommands follows the commands that other directors have changed, and those that have expired or are invalid. It
// repeats if that adds or removes a server.
func (l *loop) updateCommands() {
	for {
		for s := range l.changes.needing(stepReconcile) {
			if l.services.declared[s.key()] == s {
				l.updateCommandsOf(s)
			}
		}
		if !l.changes.needs(stepMembers) {
			return
		}
		l.updateMembership()
	}
}

func (l *loop) updateCommandsOf(s *service) {
	servers := override.Servers{Find: s.roster.Find, Incomplete: !s.listed.Polled()}
	for _, c := range s.commands.Update(servers, time.Now()) {
		s.reportChange(c)
		l.follow(s, c.Key)
	}
	l.settleRuns(s)
	l.watchExpiry(s.commands.NextUpdate())
}

// watchExpiry makes sure that the loop updates its commands by a time, unless that is zero.
func (l *loop) watchExpiry(at time.Time) {
	if at.IsZero() {
		return
	}
	l.commandsDue.Run = func(time.Time) {
		for _, s := range l.services.declared {
			if !s.commands.NextUpdate().IsZero() {
				l.changes.add(s, rotationChanged)
			}
		}
	}
	l.queue.Schedule(&l.commandsDue, schedule.Earliest(l.queue.When(&l.commandsDue), at))
}

// follow acts on a command that has changed. A server that does not exist yet reads its commands when it is created.
func (l *loop) follow(s *service, k override.Key) {
	srv := s.roster.Find(k.Server)
	switch {
	case k.Server == override.AllServers:
		l.followClosure(s)
	case k.Setting == override.Membership:
		s.followMembership(k.Server)
	case srv == nil:
		delete(s.adminStates, k.Server)
	case k.Setting == override.Weight:
		l.followWeight(s, srv)
	case k.Setting == override.Force:
		// The director that has accepted the force may have paused a window first, whose admin state would end it here.
		l.windows.Update(time.Now())
		l.followForce(s, srv)
	default:
		l.followAdminStates(s, srv)
	}
	l.changes.add(s, rotationChanged)
}

func (l *loop) followAdminStates(s *service, srv *server.Server) {
	before := s.adminStates[srv.Addr()]
	after := s.commands.AdminStates(srv.Addr(), before)
	if !slices.Equal(before, after) {
		l.takeOutServer(s, srv, after)
	}
}

func (l *loop) followWeight(s *service, srv *server.Server) {
	before, wasZeroed := srv.Weight(), srv.IsZeroed()
	s.readWeight(srv)
	if srv.Weight() != before || srv.IsZeroed() != wasZeroed {
		l.paces.end(s)
		l.changes.add(s, inputChanged)
	}
}

// readWeight gives a server the weight that a command has set, or else its declared one.
func (s *service) readWeight(srv *server.Server) {
	weight := srv.Declared().Destination.Weight
	isZeroed := false
	if r := s.commands.Weight(srv.Addr(), weight); r != nil {
		weight = r.Weight
		isZeroed = weight == 0 && r.Owner.Kind() == model.OwnerOperator
	}
	hasChanged := srv.SetZeroedByOperator(isZeroed)
	if weight != srv.Weight() || hasChanged {
		srv.SetWeight(weight, time.Now())
	}
}

// followMembership adds, changes or removes an entry in the list from which the cycle creates the servers.
func (s *service) followMembership(addr netip.AddrPort) {
	var changed bool
	var err error
	if r := s.commands.Get(override.Key{Server: addr, Setting: override.Membership}); r != nil {
		changed, err = s.listed.Add(override.MemberOf(r))
	} else {
		changed = s.listed.Remove(addr)
	}
	if err != nil {
		s.reportInapplicable(err)
	}
	if changed {
		s.env.changes.add(s, listingChanged)
	}
}

// retryAdditions adds the servers that did not fit the previous declaration of a service.
func (s *service) retryAdditions() {
	for _, addr := range s.commands.Added() {
		if s.server(addr) != nil {
			continue
		}
		if _, isListed := s.listed.Added(addr); !isListed {
			s.followMembership(addr)
		}
	}
}

// readCommands gives a new server the admin states, the force and the weight that commands have set for it.
func (s *service) readCommands(srv *server.Server) {
	addr := srv.Addr()
	current, discarded := s.commands.EndAbsence(addr, srv.Name())
	for _, r := range discarded {
		s.logDiscarded(r)
	}
	if len(current) == 0 {
		current = s.adminStates[addr]
	}
	s.storeAdminStates(addr, s.commands.AdminStates(addr, current))
	srv.SetForce(s.commands.Force(addr))
	s.readWeight(srv)
}

// beginAbsence keeps the operators' commands for a server that its source no longer lists. A server that the policy
// declared, or that a command added, was removed on purpose and is not expected back.
func (s *service) beginAbsence(srv *server.Server, now time.Time) {
	isDiscovered := srv.Origin() != "" && srv.Origin() != model.OriginAdded
	if isDiscovered {
		s.commands.BeginAbsence(srv.Addr(), model.Absence{Name: srv.Name(), Since: now, Out: s.adminStateOf(srv.Addr()).Out})
	}
}
