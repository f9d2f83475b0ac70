package assess

import (
	"maps"
	"net/netip"
	"slices"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/status"
)

// PeerNamesOf returns the names that share has learnt, by the addresses at which share and VRRP know those peers.
func PeerNamesOf(s status.Status) model.PeerNames {
	if s.Share == nil {
		return nil
	}
	names := model.PeerNames{}
	for _, peer := range s.Share.Peers {
		if peer.Name == "" || peer.Name == s.Share.Name {
			continue
		}
		names[peer.Address.Addr().String()] = peer.Name
		for _, vip := range s.VIPs {
			others := otherDirectors(vip)
			if len(others) == 1 && isOfPair(vip, s.Share) {
				names[others[0].String()] = peer.Name
			}
		}
	}
	return names
}

// isOfPair reports whether the only peer takes part in a vrrp, whose network may be another than that of share.
func isOfPair(vip vrrp.Status, s *cluster.Status) bool {
	if len(s.VIPReports) != 1 {
		return false
	}
	_, isInvolved := stateIn(s.VIPReports[0], vip)
	return isInvolved
}

// otherDirectors returns each address at which a vrrp hears or misses a director.
func otherDirectors(vip vrrp.Status) []netip.Addr {
	all := slices.Concat([]netip.Addr{vip.Peer, vip.Master}, vip.Heard, vip.Missing, slices.Collect(maps.Keys(vip.Stopped)))
	all = slices.DeleteFunc(all, func(a netip.Addr) bool { return !a.IsValid() })
	slices.SortFunc(all, netip.Addr.Compare)
	return slices.Compact(all)
}
