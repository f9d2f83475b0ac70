//go:build !mutate

package notify

import "luavs/engine/ha/vrrp"

// The tests that load policies are in another package, because luaapi imports this one. They share these helpers.
var (
	WantContains = wantContains
	WantError    = wantError
	WithoutTimes = withoutTimes
)

// UseVIPs replaces the state of the director's VIPs, because a simulated director is always the VRRP master.
func (n *Notifier) UseVIPs(vips func() []vrrp.Status) { n.env.VIPs = vips }
