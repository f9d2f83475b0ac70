package daemon

import (
	"luavs/engine/metrics"
	"luavs/engine/share"
	"luavs/engine/vrrp"
)

func vipMetrics(all []vrrp.Status) []metrics.Family {
	families := []metrics.Family{
		{Name: "luavs_vip_master", Help: "Whether the director holds the VIPs of a vrrp or an announce.", Kind: metrics.Gauge},
		{Name: "luavs_vip_fit", Help: "Whether the director is eligible to hold the VIPs.", Kind: metrics.Gauge},
		{Name: "luavs_vip_peer", Help: "Whether another director is known for the VIPs.", Kind: metrics.Gauge},
		{Name: "luavs_vip_moves_total", Help: "Times that the director acquired or released the VIPs.", Kind: metrics.Counter},
	}
	for _, vip := range all {
		for i, value := range []float64{boolValue(vip.State == vrrp.Master), boolValue(vip.Fit), boolValue(vip.Peer.IsValid()), float64(vip.Moves)} {
			families[i].Add(value, "name", vip.Name)
		}
	}
	return families
}

func shareMetrics(s *share.Status) []metrics.Family {
	families := []metrics.Family{
		{Name: "luavs_share_directors", Help: "Directors that share their checks; 0 without etcd.", Kind: metrics.Gauge},
		{Name: "luavs_share_abstains", Help: "Whether this director abstains from voting.", Kind: metrics.Gauge},
		{Name: "luavs_share_undecided", Help: "Checks that the votes do not decide.", Kind: metrics.Gauge},
		{Name: "luavs_share_writes_total", Help: "Keys written to etcd.", Kind: metrics.Counter},
	}
	if s != nil {
		for i, value := range []float64{float64(len(s.Directors)), boolValue(s.Abstains), float64(s.Undecided), float64(s.Writes)} {
			families[i].Add(value)
		}
	}
	return families
}
