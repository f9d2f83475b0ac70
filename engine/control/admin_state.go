package control

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
)

// An admin state is a drain or a maintenance of one server, set by an owner such as an operator or the policy. The
// admin states of a server follow from its commands (command_overrides.go), its source and the active windows
// (admin_state_derived.go).

// A serverKey identifies a server. Unlike a pointer to the server, it stays valid across reloads.
type serverKey struct {
	service ipvs.ServiceKey
	addr    netip.AddrPort
}

// checkHasServer returns an error unless the service has a server with an address.
func (s *service) checkHasServer(addr netip.AddrPort) error {
	if s.server(addr) == nil {
		return fmt.Errorf("%v is not a server of this virtual server", addr)
	}
	return nil
}

// allAdminStates returns the admin states of a server, or those that wait for it if it is absent.
func (s *service) allAdminStates(addr netip.AddrPort) model.AdminStateSet {
	return s.commands.AdminStates(addr, s.adminStates[addr])
}

// storeAdminStates stores the admin states of a server, without acting on them.
func (s *service) storeAdminStates(addr netip.AddrPort, all model.AdminStateSet) {
	if len(all) == 0 {
		delete(s.adminStates, addr)
		return
	}
	if s.adminStates == nil {
		s.adminStates = map[netip.AddrPort]model.AdminStateSet{}
	}
	s.adminStates[addr] = all
}

// adminStateOf returns the admin state that is in effect on a server.
func (s *service) adminStateOf(addr netip.AddrPort) model.AdminState {
	return s.adminStates[addr].InEffect()
}

// recordDrained records in the admin states of a server that it has left the kernel's table.
func (s *service) recordDrained(srv *server.Server) {
	all := s.adminStates[srv.Addr()].Drained(time.Now())
	srv.SetAdminState(all.InEffect())
	srv.SetOtherAdminStates(all.Others())
	s.storeAdminStates(srv.Addr(), all)
	// The change has to be saved, or a restart would report the end of the drain again.
	s.env.changes.add(s, progressChanged)
}

// resumedAdminStates returns the admin states that remain on a server after a resume. The rule says which marks the
// resume ends. A resume never ends the state that a server was added with; only adding the server again does.
func (s *service) resumedAdminStates(addr netip.AddrPort, rule func(model.AdminStateSet) model.AdminStateSet) model.AdminStateSet {
	before := s.allAdminStates(addr)
	after := rule(before)
	added, _ := s.listed.Added(addr)
	endsAddedState := added.AdminState != "" && after.Of(model.OwnerSource) != before.Of(model.OwnerSource)
	if endsAddedState {
		return before
	}
	return after
}

// takeOutServer replaces the admin states of a server and updates its state. The rotation follows in applyAdminStates.
func (o *overrides) takeOutServer(s *service, srv *server.Server, all model.AdminStateSet) {
	s.storeAdminStates(srv.Addr(), all)
	before := srv.AdminState()
	if s.isManaged() {
		o.updateServer(srv, s, time.Now())
	}

	// A resumed server may have to pass a check before it gets clients, and should not wait for the next interval.
	wasResumed := before.Kind != "" && !srv.IsTakenOut()
	needsConfirmation := wasResumed && srv.IsUnconfirmed()
	if srv.IsResuming() || needsConfirmation {
		for _, m := range srv.Checks() {
			m.RunNow()
		}
	}
	if wasResumed {
		s.awaitResumedServers()
	}
	if wasResumed && before.Grace > 0 {
		awaitReplicas(s, o.services.declared, time.Now().Add(before.Grace))
	}

	o.env.changes.add(s, adminStatesChanged)
	if srv.AdminState().Kind != before.Kind {
		o.env.changes.add(s, inputChanged)
		return
	}
	if !srv.AdminState().SameEffect(before) && !isPrecaution(all) {
		o.env.log.Info("drain deadline changed", "service", s.decl.Name, "server", srv.Name(),
			"deadline", s.deadlineText(srv))
	}
}

// applyAdminStates takes the servers with an admin state out of rotation, without waiting for the policy function. It goes
// through the whole pool, so it is a step of the cycle, which runs once however many admin states have changed.
func (s *service) applyAdminStates() {
	if s.pending.has(stepAdminStates) && s.isManaged() {
		s.setMembers(s.members)
	}
	s.pending.clear(stepAdminStates)
}
