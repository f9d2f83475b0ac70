package daemon

import (
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/internal/metrics"
)

// vipMetrics returns the metrics that have one series for each vrrp or announce of the policies.
func vipMetrics(vips []vrrp.Status) []metrics.Family {
	master := newGauge("luavs_vip_master", "Whether the director holds the VIPs of a vrrp or an announce.")
	eligible := newGauge("luavs_vip_fit", "Whether the director is eligible to hold the VIPs.")
	peer := newGauge("luavs_vip_peer", "Whether another director is known for the VIPs.")
	moves := newCounter("luavs_vip_moves_total", "Times that the director acquired or released the VIPs.")
	for _, vip := range vips {
		master.Add(boolValue(vip.State == vrrp.Master), "name", vip.Name)
		eligible.Add(boolValue(vip.Fit), "name", vip.Name)
		peer.Add(boolValue(vip.Peer.IsValid()), "name", vip.Name)
		moves.Add(float64(vip.Moves), "name", vip.Name)
	}
	return []metrics.Family{master, eligible, peer, moves}
}

// shareMetrics returns the metrics of the cluster. They have no samples if s is nil, as on a director that shares
// nothing.
func shareMetrics(s *cluster.Status) []metrics.Family {
	directors := newGauge("luavs_share_directors", "Directors in the cluster, or 0 while etcd is unreachable.")
	abstains := newGauge("luavs_share_abstains", "Whether this director abstains from voting.")
	undecided := newGauge("luavs_share_undecided", "Checks that the votes do not decide.")
	writes := newCounter("luavs_share_writes_total", "Keys written to etcd.")
	if s != nil {
		directors.Add(float64(len(s.Directors)))
		abstains.Add(boolValue(s.Abstains))
		undecided.Add(float64(s.Undecided))
		writes.Add(float64(s.Writes))
	}
	return []metrics.Family{directors, abstains, undecided, writes}
}
