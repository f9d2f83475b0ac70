package control

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/health/server"
	"luavs/engine/jobs"
	"luavs/engine/jobs/window"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/pool/override"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// What operators and policies ask for is written to the store of commands, and the servers follow that store.
// So a command has the same effect whether it comes from this director, from another one or from the disk.

// overrides is the part of the loop that writes commands, and gives the servers what commands, sources and windows have
// set for them.
type overrides struct {
	env       *serviceEnv
	services  *serviceSet
	windows   *window.Set
	paces     *paces
	elections *jobs.Elections
	// group returns nil if this director shares nothing.
	group        func() *cluster.Group
	updateServer func(*server.Server, *service, time.Time) bool

	// spared has the servers that an active window has yet to put in maintenance, because keep forbids it.
	spared map[ipvs.ServiceKey][]netip.AddrPort
	// due is the timer that ends the commands that have expired.
	due schedule.Func
}

// policyAuthor returns the policy as the author of a command. Where commands are shared, it is called "the policy on
// NAME", and otherwise it has no name.
func (o *overrides) policyAuthor() override.Author {
	author := override.Author{Owner: model.OwnerPolicy}
	if g := o.group(); g != nil {
		author.By = history.ByPolicyOn + g.Name
	}
	return author
}

func (o *overrides) putCommand(s *service, r override.Record) {
	s.commands.Put(r)
	o.follow(s, override.KeyOf(&r))
}

func (o *overrides) endCommand(s *service, k override.Key, by override.Author) {
	s.commands.End(k, by)
	o.follow(s, k)
}

// setAdminState replaces the admin state that m.Owner has on a server, which may be absent.
func (o *overrides) setAdminState(s *service, addr netip.AddrPort, m model.AdminState) {
	all := s.allAdminStates(addr)
	m = all.Continuing(m, time.Now())

	counted := s.cache.supply
	if m.Owner.IsDerived() {
		o.takeOutServer(s, s.server(addr), all.With(m))
	} else {
		o.putCommand(s, override.OfAdminState(addr, m))
	}
	// Every change discards the cached supply. This one only takes out one server, so the cache can be corrected instead.
	if counted != nil && s.isManaged() {
		counted.subtract(addr)
		s.cache.supply = counted
	}
}

// resume ends the admin states of a server, which may be absent, except for the remaining ones.
func (o *overrides) resume(s *service, addr netip.AddrPort, remaining model.AdminStateSet, by override.Author) {
	for _, m := range s.allAdminStates(addr) {
		if remaining.Of(m.Owner).Kind == "" {
			s.commands.End(override.Key{Server: addr, Setting: override.AdminStates, Owner: m.Owner}, by)
		}
	}
	// A resume may also override the admin state of a source, which is no command.
	if srv := s.roster.Find(addr); srv != nil {
		o.takeOutServer(s, srv, s.commands.AdminStates(addr, remaining))
	}
	o.env.changes.add(s, rotationChanged)
}

// setWeight sets the weight of a server for a duration, or for good if that is zero. Setting the declared weight ends
// the command.
func (o *overrides) setWeight(s *service, addr netip.AddrPort, weight int, lasts time.Duration, by override.Author) {
	declared := s.declaredWeight(addr)
	if weight == declared {
		o.endCommand(s, override.Key{Server: addr, Setting: override.Weight}, by)
		return
	}
	c := model.Override{Do: override.DoWeight, Weight: weight, Declared: declared, For: lasts}
	o.putCommand(s, by.Sign(override.Record{Server: addr, Override: c}))
}

// declaredWeight returns the weight that a server has without a command. It may be absent if a weight waits for it.
func (s *service) declaredWeight(addr netip.AddrPort) int {
	if srv := s.roster.Find(addr); srv != nil {
		return srv.Declared().Destination.Weight
	}
	return s.commands.Get(override.Key{Server: addr, Setting: override.Weight}).Declared
}

// addMember adds a server to a service, or changes one that was added in this way. The next cycle creates the server.
func (o *overrides) addMember(s *service, m model.DynamicServer, by override.Author) error {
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
		o.putCommand(s, by.Sign(override.OfMember(m)))
	}
	return nil
}

// removeMember removes a server that has passed [service.checkRemovable].
func (o *overrides) removeMember(s *service, addr netip.AddrPort, by override.Author) {
	o.endCommand(s, override.Key{Server: addr, Setting: override.Membership}, by)
}

// checkRemovable returns an error unless addMember has added a server.
func (s *service) checkRemovable(addr netip.AddrPort) error {
	if s.commands.Get(override.Key{Server: addr, Setting: override.Membership}) != nil {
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
				l.overrides.update(s)
			}
		}
		if !l.changes.needs(stepMembers) {
			return
		}
		l.updateMembership()
	}
}

func (o *overrides) update(s *service) {
	servers := override.Servers{Find: s.roster.Find, Incomplete: !s.listed.Polled()}
	for _, c := range s.commands.Update(servers, time.Now()) {
		s.reportChange(c)
		o.follow(s, c.Key)
	}
	o.settleRuns(s)
	o.watchExpiry(s.commands.NextUpdate())
}

// watchExpiry makes sure that the loop updates its commands by a time, unless that is zero.
func (o *overrides) watchExpiry(at time.Time) {
	if at.IsZero() {
		return
	}
	o.due.Run = func(time.Time) {
		for _, s := range o.services.declared {
			if !s.commands.NextUpdate().IsZero() {
				o.env.changes.add(s, rotationChanged)
			}
		}
	}
	o.env.queue.Schedule(&o.due, schedule.Earliest(o.env.queue.When(&o.due), at))
}

// follow acts on a command that has changed. A server that does not exist yet reads its commands when it is created.
func (o *overrides) follow(s *service, k override.Key) {
	srv := s.roster.Find(k.Server)
	switch {
	case k.Server == override.AllServers:
		o.followClosure(s)
	case k.Setting == override.Membership:
		s.followMembership(k.Server)
	case srv == nil:
		delete(s.adminStates, k.Server)
	case k.Setting == override.Weight:
		o.followWeight(s, srv)
	case k.Setting == override.Force:
		// The director that has accepted the force may have paused a window first, whose admin state would end it here.
		o.windows.Update(time.Now())
		o.followForce(s, srv)
	default:
		o.followAdminStates(s, srv)
	}
	o.env.changes.add(s, rotationChanged)
}

func (o *overrides) followAdminStates(s *service, srv *server.Server) {
	before := s.adminStates[srv.Addr()]
	after := s.commands.AdminStates(srv.Addr(), before)
	if !slices.Equal(before, after) {
		o.takeOutServer(s, srv, after)
	}
}

func (o *overrides) followWeight(s *service, srv *server.Server) {
	before, wasZeroed := srv.Weight(), srv.IsZeroed()
	s.readWeight(srv)
	if srv.Weight() != before || srv.IsZeroed() != wasZeroed {
		o.paces.end(s)
		o.env.changes.add(s, inputChanged)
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
