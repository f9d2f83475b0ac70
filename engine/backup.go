package engine

import (
	"net/netip"
	"slices"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/ipvs"
)

// withoutIdleBackups returns the members of a decision without the backups that are not needed: those behind the
// lowest tier that has a selected server which can take clients. It also returns that tier. Tiers thus hold under
// every policy function, including one that knows nothing of them.
func withoutIdleBackups(members []ipvs.Destination, servers []*model.ServerView) (needed []ipvs.Destination, tier int) {
	byAddr := make(map[netip.AddrPort]*model.ServerView, len(servers))
	for _, srv := range servers {
		byAddr[srv.Destination.Addr] = srv
	}
	var serving []int
	for _, d := range members {
		srv := byAddr[d.Addr]
		if srv != nil && d.Weight > 0 && srv.Mark.Kind == "" && srv.Health != health.StateDown {
			serving = append(serving, srv.Tags.Tier())
		}
	}
	if len(serving) == 0 {
		return members, 0
	}
	tier = slices.Min(serving)
	return slices.DeleteFunc(slices.Clone(members), func(d ipvs.Destination) bool {
		srv := byAddr[d.Addr]
		return srv != nil && d.Weight > 0 && srv.Tags.Tier() > tier
	}), tier
}

// applyTiers is withoutIdleBackups for the present servers. It costs little if there are no backups.
func (s *service) applyTiers(members []ipvs.Destination) (needed []ipvs.Destination, tier int) {
	if !s.servers.HasBackups() {
		return members, 0
	}
	return withoutIdleBackups(members, s.newView().Servers)
}
