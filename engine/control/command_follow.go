package control

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
)

// This file makes the servers of a service follow its commands. Doing so can also change the commands: the store ends
// those that have expired, whose server is gone, or whose address belongs to another server now. With share, it
// reconciles them with the other directors in both directions, so an update here may write replicated records.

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
