package rotation

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/sorrypage"
	"luavs/ipvs"
)

// dropIdleBackups leaves out the backups behind the lowest tier that has a selected server which can take clients.
// Tiers thus hold under every policy function, including one that knows nothing of them.
func dropIdleBackups(s Service, r Rotation) Rotation {
	if !s.Servers.HasBackups() {
		return r
	}
	find := s.finder()
	var usable []int
	for _, d := range r.Members {
		srv := find(d.Addr)
		if srv != nil && d.Weight > 0 && !srv.IsMarked() && srv.Health() != health.StateDown {
			usable = append(usable, srv.Declared().Tags.Tier())
		}
	}
	if len(usable) == 0 {
		return r
	}
	r.Tier = slices.Min(usable)
	r.Members = slices.DeleteFunc(slices.Clone(r.Members), func(d ipvs.Destination) bool {
		srv := find(d.Addr)
		return srv != nil && d.Weight > 0 && srv.Declared().Tags.Tier() > r.Tier
	})
	return r
}

func explainIdleBackup(c outcome) string {
	srv := c.View.Server(c.Addr)
	if !c.isDropped() || srv == nil || srv.State != health.StateUp || srv.Tags.Tier() == 0 {
		return ""
	}
	for _, d := range c.View.Members {
		if other := c.View.Server(d.Addr); other != nil && d.Weight > 0 && other.Tags.Tier() < srv.Tags.Tier() {
			return fmt.Sprintf("backup of tier %d: not needed while %s is in rotation", srv.Tags.Tier(), other.Name)
		}
	}
	return ""
}

// awaitReplacement sets a decision aside if it would leave the service without a server that is up, without its
// quorum, or with backups, but new servers have not been checked yet. The present members stay, unless they are down.
func awaitReplacement(s Service, r Rotation) Rotation {
	losesQuorum := r.Quorum == model.QuorumLost && s.Quorum != model.QuorumLost
	isEnough := s.hasServerUp(r.Members) && !losesQuorum && r.Tier == 0
	if isEnough || s.ExpectsServers == nil || !s.ExpectsServers() {
		return r
	}
	healthy := plan.Exclude(s.Members, s.isDown)
	standIns := slices.DeleteFunc(plan.RemovedFrom(healthy, r.Members), func(d ipvs.Destination) bool {
		return s.ServerOrRemoved(d.Addr) == nil && !s.IsLeftOver(d)
	})
	if len(standIns) > 0 {
		r.Members, r.StandIns = healthy, standIns
	}
	return r
}

func (s Service) hasServerUp(members []ipvs.Destination) bool {
	return slices.ContainsFunc(members, func(d ipvs.Destination) bool {
		srv := s.Servers.Find(d.Addr)
		return d.Weight > 0 && srv != nil && srv.Health() == health.StateUp
	})
}

// IsLeftOver reports whether a destination was in rotation at the start, and is not among the servers.
func (s Service) IsLeftOver(d ipvs.Destination) bool {
	return d.Weight > 0 && plan.Has(s.Initial, d.Addr) && s.Servers.Find(d.Addr) == nil && !IsSorryPage(s.Decl, d.Addr)
}

// Waits reports whether the decision is set aside until new servers have been checked.
func (r Rotation) Waits() bool { return len(r.StandIns) > 0 }

func explainReplacement(c outcome) string {
	if !plan.Has(c.View.Kept, c.Addr) {
		return ""
	}
	return "kept until a new server is up"
}

// dropUnusableZeros leaves out members with weight 0 that cannot serve, if the kernel would still give them clients:
// servers that are down, and those that nobody checks, such as a sorry server that is not needed.
func dropUnusableZeros(s Service, r Rotation) Rotation {
	if r.Waits() || !s.Sysctls.KeepsClients(s.Decl.Spec) {
		return r
	}
	find := s.finder()
	r.Members = slices.DeleteFunc(slices.Clone(r.Members), func(d ipvs.Destination) bool {
		if d.Weight > 0 {
			return false
		}
		srv := find(d.Addr)
		return srv == nil || srv.Health() == health.StateDown
	})
	return r
}

func explainUnusableZero(c outcome) string {
	srv := c.View.Server(c.Addr)
	isUnusable := srv == nil || srv.State == health.StateDown
	isDropped := c.Selected && c.ReturnedWeight() == 0 && !plan.Has(c.View.Members, c.Addr)
	if !isUnusable || !isDropped || c.View.Basis.Error != "" {
		return ""
	}
	return "removed, because the kernel would still send it clients at weight 0"
}

// addSorryPage adds the sorry page of a service if no server would be in rotation. If the policy does not say
// whether there is a quorum, that is when it is lost.
func addSorryPage(s Service, r Rotation) Rotation {
	if r.Waits() || s.Decl.SorryPage == nil {
		return r
	}
	r.Members = s.Decl.SorryPage.Join(dropMarked(s, r).Members, s.Decl.Spec.ServiceKey)
	if r.Quorum != "" {
		return r
	}
	r.Quorum = model.QuorumGained
	if plan.Has(r.Members, sorrypage.Destination(s.Decl.Spec.ServiceKey).Addr) {
		r.Quorum = model.QuorumLost
	}
	return r
}

// IsSorryPage reports whether the sorry page of a service is at an address.
func IsSorryPage(of *model.Service, addr netip.AddrPort) bool {
	return of.SorryPage != nil && addr == sorrypage.Destination(of.Spec.ServiceKey).Addr
}

func explainSorryPage(c outcome) string {
	isPage := c.View.SorryPage && c.Addr == sorrypage.Destination(c.View.Spec.ServiceKey).Addr
	if !isPage || !plan.Has(c.View.Members, c.Addr) {
		return ""
	}
	return "sorry page: no server is left"
}
