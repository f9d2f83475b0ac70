package daemon

import (
	"net/netip"

	"luavs/engine/ha/vrrp"
)

// lostVIPs notices which VIPs have left this director for good, so that the proxy can close the connections with them.
type lostVIPs struct {
	disconnect func(netip.Addr)

	// held has the VIPs with which the proxy may have connections.
	held map[netip.Addr]bool
}

// follow takes the current state of all VIPs.
func (l *lostVIPs) follow(all []vrrp.Status) {
	held := map[netip.Addr]bool{}
	for _, s := range all {
		for _, a := range s.Addresses {
			ip := a.Prefix.Addr()
			mayRemain := l.held[ip] && isUndecided(s)
			if s.State == vrrp.Master || mayRemain {
				held[ip] = true
			}
		}
	}
	for ip := range l.held {
		if !held[ip] {
			l.disconnect(ip)
		}
	}
	l.held = held
}

// isUndecided reports whether the director cannot tell yet who has the VIPs. If they return to it, as after a short loss
// of its link, its connections still work. If not, it resets them once the link is back, when the servers can notice.
func isUndecided(s vrrp.Status) bool {
	isInElection := s.Priority > 0
	listensForMaster := isInElection && !s.Master.IsValid()
	return s.Uncertain || s.Offline || listensForMaster
}
