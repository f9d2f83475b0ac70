package rotation

import (
	"net/netip"
	"slices"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// FailOpen extends the rule of [Doubts] to the servers that fail with a late or wrong response: a policy that selects
// no healthy server decides again, and then sees them as up. It so chooses among them by its own groups and weights.
// Unlike doubted servers, they stay down for everything else.
//
// A FailOpen is a snapshot, which may be used outside the loop.
type FailOpen struct {
	// responding has the servers that could take clients although they are down, and onlyLate those among them that
	// have done nothing but time out.
	responding, onlyLate map[netip.AddrPort]bool

	decl *model.Service
}

// FailOpen returns the rule for the servers as they are now.
func (s Service) FailOpen() FailOpen {
	if !s.Decl.FailOpen {
		return FailOpen{}
	}
	f := FailOpen{responding: map[netip.AddrPort]bool{}, onlyLate: map[netip.AddrPort]bool{}, decl: s.Decl}
	for _, srv := range s.Servers {
		if srv.StillResponds() && !srv.IsMarked() {
			f.responding[srv.Addr()] = true
			f.onlyLate[srv.Addr()] = srv.IsOnlyLate()
		}
	}
	return f
}

// Decide returns what a policy makes of a view, with the rule applied. It calls the policy once or twice.
func (f FailOpen) Decide(v *model.ServiceView, policy func(*model.ServiceView) (model.Decision, error)) (model.Decision, error) {
	strict, err := policy(v)
	if err != nil || len(f.responding) == 0 || f.selectsHealthy(v, strict) {
		return strict, err
	}
	safe := f.safeForWrites(v, strict)
	offered := f.responding
	if f.hasRoles(v, strict) {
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
	if !slices.ContainsFunc(open.Members, isOffered) || slices.ContainsFunc(open.Members, isUnsafe) {
		return strict, nil
	}

	// The quorum, the roles and the problem describe the servers as they really are.
	strict.Members = open.Members
	strict.Reason = open.Reason
	strict.Floor = open.Floor
	strict.FailingOpen = true
	return strict, nil
}

// selectsHealthy reports whether a decision gives clients to a server that is up. A sorry server does not count, even
// if it is checked.
func (f FailOpen) selectsHealthy(v *model.ServiceView, d model.Decision) bool {
	return slices.ContainsFunc(d.Members, func(member ipvs.Destination) bool {
		srv := v.Server(member.Addr)
		isUp := srv != nil && srv.State == health.StateUp
		isSorry := slices.ContainsFunc(f.decl.Adds, func(sorry ipvs.Destination) bool { return sorry.Addr == member.Addr })
		return member.Weight > 0 && isUp && !isSorry
	})
}

// safeForWrites returns the responding servers that a database may use. A failed check proves no role, so writes never
// move to such a server. They only stay on a late one, and only while no other claims to be the primary.
func (f FailOpen) safeForWrites(v *model.ServiceView, strict model.Decision) map[netip.AddrPort]bool {
	primaries := slices.Clone(strict.Primaries)
	for _, srv := range v.Servers {
		if srv.ClaimsPrimary() {
			primaries = append(primaries, srv.Destination.Addr)
		}
	}
	safe := map[netip.AddrPort]bool{}
	for addr := range f.responding {
		member, _ := plan.Find(v.Members, addr)
		hasRival := slices.ContainsFunc(primaries, func(primary netip.AddrPort) bool { return primary != addr })
		keepsWrites := member.Weight > 0 && f.onlyLate[addr] && !hasRival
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
func withServersUp(v *model.ServiceView, addrs map[netip.AddrPort]bool) *model.ServiceView {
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
			up.State = health.StateUp
			up.Health = health.StateUp
			up.WhyDown = model.NotYetUp
			open.Servers[i] = &up
		}
	}
	return &open
}

func explainFailOpen(o outcome) string {
	srv := o.View.Server(o.Addr)
	isDown := srv != nil && srv.State == health.StateDown
	if !o.View.FailingOpen || !isDown || o.View.IntendedWeight(o.Addr) == 0 {
		return ""
	}
	return "fail_open: it accepts connections, and no healthy server can take its clients"
}
