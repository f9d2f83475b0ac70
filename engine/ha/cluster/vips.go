package cluster

import (
	"maps"
	"time"

	"luavs/engine/ha/gossip"
)

// A VIPState is what a director says about a VIP that it declares. Different releases exchange these values.
type VIPState = gossip.VIPState

const (
	// VIPHeld says that the director holds the VIP.
	VIPHeld VIPState = "held"

	// VIPVacant says that it neither holds the VIP nor can take it, and knows of no other host that holds it.
	VIPVacant VIPState = "vacant"

	// VIPUnknown covers all else, such as a director that is starting or follows a master.
	VIPUnknown VIPState = "unknown"
)

// A VIPReport is the last thing that another director has said about its VIPs.
type VIPReport struct {
	// IsCurrent is true while that director is in touch.
	IsCurrent bool

	// States is nil if it has not said anything yet, or if it has stopped cleanly.
	States map[string]VIPState

	// StoppedAt is when it has stopped cleanly. It is zero if it runs, or is merely out of touch.
	StoppedAt time.Time
}

// ReportVIPs tells the other directors the state of each VIP that this one declares. The group keeps the map.
func (g *Group) ReportVIPs(states map[string]VIPState) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.vips != nil && maps.Equal(states, g.vips) {
		return
	}
	g.vips = states
	g.toWrite.raise()
	g.spreadToPeers()
}

// vipReports returns [Status.VIPReports] for etcd.
func (g *Group) vipReports() (all []VIPReport) {
	if !g.isMember() {
		return nil
	}
	for _, name := range g.names {
		if name != g.Name {
			all = append(all, VIPReport{IsCurrent: g.isHeard(name), States: g.directors[name].VIPs})
		}
	}
	for _, at := range g.expectedBack() {
		all = append(all, VIPReport{StoppedAt: at})
	}
	return all
}

func (n *neighbour) vipReport() VIPReport {
	if n.reach() == PeerStopped {
		return VIPReport{StoppedAt: n.stoppedAt}
	}
	return VIPReport{IsCurrent: n.isInTouch(), States: n.vips}
}
