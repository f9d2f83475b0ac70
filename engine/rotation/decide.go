package rotation

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
	"luavs/ipvs/sorrypage"
)

// This file has the rules of the Decide stage, which correct the list of destinations that the policy has selected
// (the members). Each rule is followed by the function that explains its effect for luavs why.

// restoreZeros gives weight 0 to the members for which an operator or an agent has asked for it, whatever weight the
// policy function has computed.
func restoreZeros(s Service, r Rotation) Rotation {
	if !slices.ContainsFunc(s.Servers, (*server.Server).IsZeroed) {
		return r
	}
	r.Members = slices.Clone(r.Members)
	for i, d := range r.Members {
		if srv := s.Find(d.Addr); srv != nil && srv.IsZeroed() {
			r.Members[i].Weight = 0
		}
	}
	return r
}

func explainZero(o outcome) string {
	srv := o.View.Server(o.Addr)
	if srv == nil || !srv.IsZeroed || o.ReturnedWeight() == 0 {
		return ""
	}
	return "weight 0, as an operator or an agent has asked"
}

// dropIdleBackups removes the backup servers that are not needed. Ordinary servers have tier 0 and backups a higher
// one, and only the lowest tier with a usable member gets clients. Because this is enforced here, tiers work with
// every policy function, including one that ignores them.
func dropIdleBackups(s Service, r Rotation) Rotation {
	if !s.Servers.HasBackups() {
		return r
	}

	usableTiers := s.tiersOf(r.Members, mayServe)
	if len(usableTiers) == 0 {
		usableTiers = s.tiersOf(r.Members, (*server.Server).StillResponds)
	}
	if len(usableTiers) == 0 {
		return r
	}
	r.Tier = slices.Min(usableTiers)

	isIdleBackup := func(d ipvs.Destination) bool {
		srv := s.Find(d.Addr)
		return srv != nil && d.Weight > 0 && srv.Declared().Tags.Tier() > r.Tier
	}
	r.Members = slices.DeleteFunc(slices.Clone(r.Members), isIdleBackup)
	return r
}

// tiersOf returns the tiers of the members that have a weight and meet a condition.
func (s Service) tiersOf(members []ipvs.Destination, meets func(*server.Server) bool) (tiers []int) {
	for _, d := range members {
		srv := s.Find(d.Addr)
		if srv != nil && d.Weight > 0 && meets(srv) {
			tiers = append(tiers, srv.Declared().Tags.Tier())
		}
	}
	return tiers
}

func explainIdleBackup(o outcome) string {
	backup := o.View.Server(o.Addr)
	isHealthyBackup := backup != nil && backup.State == model.StateUp && backup.Tags.Tier() != 0
	if !isHealthyBackup || !o.isDropped() {
		return ""
	}

	tier := backup.Tags.Tier()
	for _, d := range o.View.Members {
		other := o.View.Server(d.Addr)
		if other != nil && d.Weight > 0 && other.Tags.Tier() < tier {
			return fmt.Sprintf("backup of tier %d: not needed while %s is in rotation", tier, other.Name)
		}
	}
	return ""
}

// awaitReplacement prevents a gap in service while old servers are replaced by new ones that have not been checked
// yet. It sets a decision aside if that would leave no healthy server, lose the quorum or fall back to backups. The
// current members then stay, except those that are down and to which the service does not fail open.
func awaitReplacement(s Service, r Rotation) Rotation {
	losesQuorum := r.Quorum == model.QuorumLost && s.Quorum != model.QuorumLost
	needsBackups := r.Tier != 0
	isSufficient := s.hasServerUp(r.Members) && !losesQuorum && !needsBackups
	if isSufficient || s.ExpectsServers == nil {
		return r
	}

	// The call also updates the engine's record of the awaited servers, so it must not be made for a decision that
	// needs no waiting.
	expectsServers := s.ExpectsServers()
	if !expectsServers {
		return r
	}

	// Only a real server is worth keeping against the decision, whereas a sorry server is not.
	isNotAServer := func(d ipvs.Destination) bool { return s.ServerOrRemoved(d.Addr) == nil && !s.IsLeftOver(d) }
	selectsNoServer := !s.hasServer(r.Members)
	kept := plan.Exclude(s.Members, func(addr netip.AddrPort) bool {
		removed := s.Roster.FindRemoved(addr)
		failsOpen := selectsNoServer && removed != nil && removed.StillResponds()
		return s.isDown(addr) && !failsOpen
	})
	deselected := plan.RemovedFrom(kept, r.Members)
	standIns := slices.DeleteFunc(deselected, isNotAServer)
	if len(standIns) == 0 {
		return r
	}

	r.Members = kept
	r.StandIns = standIns
	return r
}

// IsLeftOver reports whether a destination was getting clients when LuaVS took over the virtual server, but is not
// among the servers now. It is presumably a server of the configuration before the restart.
func (s Service) IsLeftOver(d ipvs.Destination) bool {
	wasInRotation := d.Weight > 0 && plan.Has(s.Roster.Initial(), d.Addr)
	return wasInRotation && s.Find(d.Addr) == nil && !s.Decl.IsSorryPage(d.Addr)
}

func explainReplacement(o outcome) string {
	if !plan.Has(o.View.AwaitingReplacement, o.Addr) {
		return ""
	}
	return "kept until a new server is up"
}

// dropUnusableZeros removes members with weight 0 that cannot serve, if the kernel would keep sending them clients,
// as it does with persistence. Such members are servers that are down, and addresses without health checks, such as
// a sorry server that is not needed.
func dropUnusableZeros(s Service, r Rotation) Rotation {
	if r.Waits() || !s.Sysctls.KeepsClients(s.Decl.Spec) {
		return r
	}

	isUnusableZero := func(d ipvs.Destination) bool {
		if d.Weight > 0 {
			return false
		}
		srv := s.Find(d.Addr)
		return srv == nil || srv.Health() == model.StateDown
	}
	r.Members = slices.DeleteFunc(slices.Clone(r.Members), isUnusableZero)
	return r
}

func explainUnusableZero(o outcome) string {
	// While the policy function fails, the engine chooses the members itself, so a difference from the function's last
	// choice need not be the work of this rule.
	if o.View.Basis.Error != "" {
		return ""
	}

	srv := o.View.Server(o.Addr)
	isUnusable := srv == nil || srv.State == model.StateDown
	wasSelectedAtZero := o.Selected && o.ReturnedWeight() == 0
	if !isUnusable || !wasSelectedAtZero || o.isMember() {
		return ""
	}
	return "removed, because the kernel would still send it clients at weight 0"
}

// addSorryPage adds the virtual server's sorry page, which LuaVS serves itself, if no other member would get clients.
// Unless the policy defines a quorum, the quorum counts as lost exactly while the page is in rotation.
func addSorryPage(s Service, r Rotation) Rotation {
	if r.Waits() || s.Decl.SorryPage == nil {
		return r
	}

	// Drained servers are normally removed in the next stage, but they must not keep the page out.
	r = dropTakenOut(s, r)
	key := s.Decl.Spec.ServiceKey
	r.Members = s.Decl.SorryPage.Join(r.Members, key)

	if r.Quorum != "" {
		return r
	}
	if plan.Has(r.Members, sorrypage.Destination(key).Addr) {
		r.Quorum = model.QuorumLost
	} else {
		r.Quorum = model.QuorumGained
	}
	return r
}

func explainSorryPage(o outcome) string {
	isPage := o.View.SorryPage && o.Addr == sorrypage.Destination(o.View.Spec.ServiceKey).Addr
	if !isPage || !o.isMember() {
		return ""
	}
	return "sorry page: no server is left"
}
