//go:build !mutate

package notify

import "luavs/engine/vrrp"

// UseVIPs replaces the results of VRRP, because a simulated director is always master.
func (n *Notifier) UseVIPs(vips func() []vrrp.Status) { n.host.VIPs = vips }
