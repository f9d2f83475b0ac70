package rotation

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/evidence"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// FailOpen is the rule for servers that fail their checks with a late or wrong response:
//
//   - A server that is only busy leaves when a healthy one has room for its clients.
//   - If none is healthy, the servers that failed together stay.
//   - If there is no sorry server either, every server that still responds is a last resort.
//   - A server that is up only because it is forced is not healthy, and so replaces none of them.
//
// Package evidence has these conditions in order. The service's [model.FailOpenScope] narrows the servers to which they
// apply.
//
// The policy decides again, and then sees the servers that may stay as up. It so chooses among them by its own
// groups and weights. Unlike the servers of [Doubts], they stay down for everything else.
//
// A FailOpen is a snapshot, which may be used outside the loop.
type FailOpen struct {
	// responding has the servers that are down, but still respond. Among them, failedTogether has those without a
	// fault of their own, and onlyLate those that have done nothing but time out.
	responding, failedTogether, onlyLate addrSet

	// passing has those of responding whose latest checks have passed. Those of onlyHeldDown do not even wait for rise.
	passing, onlyHeldDown addrSet

	// mayReturn has those of responding that may get clients again by default, although another server has replaced them.
	// Only web servers without a policy may, because any other server may be a former writer.
	mayReturn addrSet

	// busy has the servers, up or down, that have no room for more clients.
	busy addrSet

	// someConnect is true if the checks still connect to any server of failedTogether.
	someConnect bool

	decl *model.Service
}

type addrSet = map[netip.AddrPort]bool

// FailOpen returns the rule for the servers as they are now.
func (s Service) FailOpen() FailOpen {
	now := time.Now()
	candidates := s.failOpenCandidates(now)
	if len(candidates) == 0 {
		return FailOpen{}
	}
	f := FailOpen{
		responding: addrSet{}, failedTogether: addrSet{}, onlyLate: addrSet{}, passing: addrSet{}, onlyHeldDown: addrSet{},
		mayReturn: addrSet{}, busy: addrSet{}, decl: s.Decl,
	}
	for _, srv := range s.Servers {
		// A busy server keeps the clients that it has, but this one would have none without the force.
		owesClientsToForce := srv.WasOverruled() && srv.HasOwnFault(now)
		if srv.IsBusy() && !owesClientsToForce {
			f.busy[srv.Addr()] = true
		}
	}
	for _, srv := range candidates {
		f.responding[srv.Addr()] = true
		f.onlyLate[srv.Addr()] = srv.IsOnlyLate()
		f.onlyHeldDown[srv.Addr()] = srv.IsOnlyHeldDown()
		f.mayReturn[srv.Addr()] = s.Decl.FailOpen == model.FailOpenHealthPages && srv.HasHealthPage()
		if srv.IsRecovering() || srv.IsOnlyHeldDown() {
			f.passing[srv.Addr()] = true
		}
		if !srv.HasOwnFault(now) {
			f.failedTogether[srv.Addr()] = true
			f.someConnect = f.someConnect || !srv.DropsHandshakes()
		}
	}
	return f
}

// failOpenCandidates returns the servers that are down, but may get clients within the scope of the service.
func (s Service) failOpenCandidates(now time.Time) (candidates []*server.Server) {
	isDefault := s.Decl.FailOpen != model.FailOpenAll
	failing := 0
	for _, srv := range s.Servers {
		if !srv.StillResponds() || srv.IsTakenOut() {
			continue
		}
		if isDefault && srv.HasOwnFault(now) {
			continue
		}
		candidates = append(candidates, srv)
		if !srv.IsOnlyHeldDown() {
			failing++
		}
	}
	if isDefault && failing == 1 {
		// An error from one server is about that server, and may be its way to give up a role. From several together, it
		// is about something that they share.
		return slices.DeleteFunc(candidates, (*server.Server).ReportsError)
	}
	return candidates
}

// withoutHealthy returns the rule for a decision that selects no healthy server. By default, failed servers then give way
// to a server with room that is only held down, and to what the policy has planned for an outage.
func (f FailOpen) withoutHealthy(members []ipvs.Destination, hasSorry bool) FailOpen {
	switch {
	case !f.MayApply(), f.decl.FailOpen == model.FailOpenAll:
		return f
	case f.hasHeldDownWithRoom():
		return f.limitedTo(func(addr netip.AddrPort) bool { return f.onlyHeldDown[addr] })
	}
	// Overloaded servers take turns to pass their checks, unlike frozen ones. One that passes again is healthy enough for
	// the others to stay beside it.
	mayKeepClients := len(f.passing) > 0 || !hasSorry
	return f.limitedTo(func(addr netip.AddrPort) bool {
		if f.passing[addr] || f.mayReturn[addr] {
			return true
		}
		return mayKeepClients && getsClients(members, addr)
	})
}

// limitedTo returns the rule for some of the failed servers. It is only for the default scopes, which have no last resorts.
func (f FailOpen) limitedTo(isIncluded func(netip.AddrPort) bool) FailOpen {
	f.responding = maps.Clone(f.responding)
	maps.DeleteFunc(f.responding, func(addr netip.AddrPort, _ bool) bool { return !isIncluded(addr) })
	f.failedTogether = f.responding
	return f
}

func (f FailOpen) hasHeldDownWithRoom() bool {
	for addr, isHeldDown := range f.onlyHeldDown {
		if isHeldDown && !f.busy[addr] {
			return true
		}
	}
	return false
}

// MayApply reports whether there is any failed server that the rule could keep.
func (f FailOpen) MayApply() bool { return len(f.responding) > 0 }

// MayReplace reports whether failed servers could get the clients once the last healthy ones have left.
func (f FailOpen) MayReplace(leaving addrSet, hasSorry bool) bool {
	for addr := range f.withoutHealthy(nil, hasSorry).responding {
		isOffered := f.failedTogether[addr] || !hasSorry
		if isOffered && !leaving[addr] {
			return true
		}
	}
	return false
}

type policyFunc = func(*model.ServiceView) (model.Decision, error)

// Decide returns what a policy makes of a view, with the rule applied. It calls the policy up to three times.
func (f FailOpen) Decide(v *model.ServiceView, policy policyFunc) (model.Decision, error) {
	strict, err := policy(v)
	if err != nil || !f.MayApply() {
		return strict, err
	}
	strict.NotKept = reason.ByServer{}
	healthy := f.healthyIn(v, strict)
	hasSorry := Serves(strict.Members) || f.decl.SorryPage != nil
	if len(healthy) == 0 {
		f = f.withoutHealthy(v.Members, hasSorry)
	}
	facts := evidence.Offer{
		Selected:           f.selectionOf(v, strict, healthy),
		SomeFailedTogether: len(f.failedTogether) > 0,
		SomeConnect:        f.someConnect,
		HasSorryServer:     hasSorry,
	}
	d, err := f.offer(v, policy, strict, f.mayStay(v, facts, strict.NotKept))
	if err != nil {
		return d, err
	}
	if facts.Selected == evidence.OnlyForced && !d.FailingOpen {
		return f.offer(v, policy, strict, f.stillServing(v))
	}
	refusesClients := !hasSorry && !d.FailingOpen
	hasLastResort := len(f.responding) > len(f.failedTogether)
	if refusesClients && hasLastResort {
		return f.offer(v, policy, strict, f.responding)
	}
	return d, nil
}

// offer lets the policy decide with some failed servers up. It returns the strict decision if that does not help.
func (f FailOpen) offer(v *model.ServiceView, policy policyFunc, strict model.Decision, offered addrSet) (model.Decision, error) {
	healthy := f.healthyIn(v, strict)
	safe := f.safeForWrites(v, offered, slices.Concat(strict.Primaries, healthy))
	if f.hasRoles(v, strict) {
		decline(strict, offered, reason.FailOpenUnsafe)
		offered = safe
	}
	if len(offered) == 0 {
		return strict, nil
	}

	open, err := policy(withServersUp(v, offered))
	if err != nil {
		return model.Decision{}, err
	}
	isOffered := func(d ipvs.Destination) bool { return d.Weight > 0 && offered[d.Addr] }
	isUnsafe := func(d ipvs.Destination) bool { return open.Exclusive && isOffered(d) && !safe[d.Addr] }
	isReplaced := func(addr netip.AddrPort) bool { return !getsClients(open.Members, addr) }
	ruling, why := evidence.Accept{
		SelectsUnsafeWriter: slices.ContainsFunc(open.Members, isUnsafe),
		SelectsFailed:       slices.ContainsFunc(open.Members, isOffered),
		DropsHealthy:        slices.ContainsFunc(healthy, isReplaced),
	}.Judge()
	decline(strict, offered, why)
	if ruling != evidence.Spared {
		return strict, nil
	}

	// The quorum and the roles describe the servers as they really are. Either call may meet a problem.
	strict.Members = open.Members
	strict.Reason = open.Reason
	strict.Floor = open.Floor
	strict.Problem = cmp.Or(strict.Problem, open.Problem)
	strict.FailingOpen = true
	return strict, nil
}

// decline records in a decision why some servers stay out, unless they get clients after all.
func decline(d model.Decision, servers addrSet, reason reason.Reason) {
	for addr := range servers {
		d.NotKept[addr] = reason
	}
}

// mayStay returns the failed servers that the policy may use in addition to the healthy ones that it has selected. It
// adds the others to notKept. The facts are those of the virtual server.
func (f FailOpen) mayStay(v *model.ServiceView, facts evidence.Offer, notKept reason.ByServer) addrSet {
	staying := addrSet{}
	for addr := range f.responding {
		facts.IsBusy = f.busy[addr]
		facts.GetsClients = getsClients(v.Members, addr)
		facts.FailedTogether = f.failedTogether[addr]
		ruling, why := facts.Judge()
		if ruling == evidence.Spared {
			staying[addr] = true
		} else {
			notKept[addr] = why
		}
	}
	return staying
}

// stillServing returns the failed servers that respond and get clients. A force neither evicts a last resort, nor
// brings in one that a sorry server has kept out.
func (f FailOpen) stillServing(v *model.ServiceView) addrSet {
	serving := maps.Clone(f.responding)
	maps.DeleteFunc(serving, func(addr netip.AddrPort, _ bool) bool { return !getsClients(v.Members, addr) })
	return serving
}

// selectionOf classifies a decision, given the healthy servers to which it gives clients.
func (f FailOpen) selectionOf(v *model.ServiceView, d model.Decision, healthy []netip.AddrPort) evidence.Selection {
	hasRoom := func(addr netip.AddrPort) bool { return !f.busy[addr] }
	isForcedMember := func(srv *model.ServerView) bool {
		return srv.Force != nil && getsClients(d.Members, srv.Destination.Addr)
	}
	switch {
	case slices.ContainsFunc(healthy, hasRoom):
		return evidence.HealthyWithRoom
	case len(healthy) > 0:
		return evidence.HealthyButBusy
	case slices.ContainsFunc(v.Servers, isForcedMember):
		return evidence.OnlyForced
	}
	return evidence.NoneHealthy
}

// healthyIn returns the servers that are up by their own checks, and to which a decision gives clients.
func (f FailOpen) healthyIn(v *model.ServiceView, d model.Decision) (healthy []netip.AddrPort) {
	for _, member := range d.Members {
		srv := v.Server(member.Addr)
		if srv != nil && srv.Health == model.StateUp && isHealthyMember(f.decl, member, srv.State) {
			healthy = append(healthy, member.Addr)
		}
	}
	return healthy
}

// HasHealthyMember reports whether a server that is up by its own checks is in rotation.
func (s Service) HasHealthyMember() bool {
	return slices.ContainsFunc(s.Members, func(member ipvs.Destination) bool {
		srv := s.Find(member.Addr)
		return srv != nil && !srv.IsUpByForce() && isHealthyMember(s.Decl, member, srv.State())
	})
}

// isHealthyMember reports whether a member is up and gets clients. A sorry server does not count, even if it is checked.
func isHealthyMember(decl *model.Service, member ipvs.Destination, state model.State) bool {
	return member.Weight > 0 && state == model.StateUp && !decl.IsSorryServer(member.Addr)
}

func getsClients(members []ipvs.Destination, addr netip.AddrPort) bool {
	member, _ := plan.Find(members, addr)
	return member.Weight > 0
}

// safeForWrites returns the offered servers that a database may use. A failed check proves no role, so writes never
// move to such a server. They only stay on a late one, and only while no other is a primary, according to the policy or
// to its own checks.
func (f FailOpen) safeForWrites(v *model.ServiceView, offered addrSet, primaries []netip.AddrPort) addrSet {
	for _, srv := range v.Servers {
		if srv.ClaimsPrimary() {
			primaries = append(primaries, srv.Destination.Addr)
		}
	}
	safe := addrSet{}
	for addr := range offered {
		hasRival := slices.ContainsFunc(primaries, func(primary netip.AddrPort) bool { return primary != addr })
		keepsWrites := getsClients(v.Members, addr) && f.onlyLate[addr] && !hasRival
		if keepsWrites || requiresRole(v.Server(addr), model.RoleReplica) {
			safe[addr] = true
		}
	}
	return safe
}

// hasRoles reports whether the servers are not interchangeable. The policy must then not even see the unsafe ones as
// up, because it may remember its choice.
func (f FailOpen) hasRoles(v *model.ServiceView, strict model.Decision) bool {
	hasOneWriter := strict.Exclusive && f.decl.DeciderTraits.SelectsOne
	return hasOneWriter || len(strict.Standby) > 0 || slices.ContainsFunc(v.Servers, hasRole)
}

// hasRole reports whether a server is known to be part of a database with a primary and standbys.
func hasRole(srv *model.ServerView) bool {
	return srv.WasStandby || !srv.Promoted.IsZero() || requiresRole(srv, model.RolePrimary)
}

func requiresRole(srv *model.ServerView, role model.Role) bool {
	return slices.ContainsFunc(srv.Checks, func(c model.CheckView) bool { return c.Role == role })
}

// withServersUp returns a copy of a view as it would be if some servers had not gone down.
func withServersUp(v *model.ServiceView, addrs addrSet) *model.ServiceView {
	open := *v
	open.FailingOpen = true
	if v.Quorum == model.QuorumLost {
		open.Quorum = model.QuorumGained
	}
	if v.Index != nil {
		open.Index = &model.Index{}
	}
	open.Servers = slices.Clone(v.Servers)
	for i, srv := range v.Servers {
		if addrs[srv.Destination.Addr] {
			up := *srv
			up.State = model.StateUp
			up.Health = model.StateUp
			up.WhyDown = model.NotYetUp
			open.Servers[i] = &up
		}
	}
	return &open
}

func explainFailOpen(o outcome) string {
	srv := o.View.Server(o.Addr)
	isDown := srv != nil && srv.State == model.StateDown
	if !o.View.FailingOpen || !isDown || o.View.IntendedWeight(o.Addr) == 0 {
		return ""
	}
	return "fail_open: it accepts connections, and no healthy server can take its clients"
}
