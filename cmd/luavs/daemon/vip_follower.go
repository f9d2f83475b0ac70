package daemon

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status/assess"
)

// The IPVS table, the proxy's connections and the other directors all follow which VIPs this director holds.

// lastFollowTimeout is how long a shutdown waits for the IPVS table to reflect the final state of the VIPs.
const lastFollowTimeout = time.Second

// A vipFollower keeps the engine informed of which VIPs this director holds, because a backup needs a different IPVS
// table than a master. It also informs the other directors, which may not hear this one through VRRP.
type vipFollower struct {
	engine  *control.Engine
	group   *cluster.Group
	status  func() []vrrp.Status
	changed chan struct{}

	// lost is nil unless the proxy holds VIPs.
	lost *lostVIPs

	// mu guards started, and serialises the calls of FollowVIPs, which must not overlap.
	mu sync.Mutex

	// started is true once the policies are loaded. Before that, a VIP that is missing from the status may still be
	// declared, so the engine must not be told that it is gone.
	started bool
}

func newVIPFollower(e *control.Engine, group *cluster.Group, status func() []vrrp.Status) *vipFollower {
	return &vipFollower{engine: e, group: group, status: status, changed: make(chan struct{}, 1)}
}

// notify reports that the state of the VIPs may have changed. It does not block.
func (f *vipFollower) notify() {
	select {
	case f.changed <- struct{}{}:
	default:
	}
}

// run passes each change to the engine until ctx is cancelled. It must be called only once the policies are loaded.
func (f *vipFollower) run(ctx context.Context) {
	f.mu.Lock()
	f.started = true
	f.mu.Unlock()
	for {
		f.follow(ctx)
		select {
		case <-ctx.Done():
			return
		case <-f.changed:
		}
	}
}

// finish passes the final state of the VIPs to the engine at shutdown. A master that has released its VIPs thus leaves
// behind the IPVS table that a backup needs. finish returns within lastFollowTimeout, even if run holds the lock.
func (f *vipFollower) finish() {
	done := make(chan struct{})
	ctx, cancel := context.WithTimeout(context.Background(), lastFollowTimeout)
	defer cancel()
	go func() {
		defer close(done)
		f.follow(ctx)
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}

func (f *vipFollower) follow(ctx context.Context) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.started {
		vips := f.status()
		if f.lost != nil {
			f.lost.follow(vips)
		}
		f.group.ReportVIPs(assess.VIPStates(vips))
		// FollowVIPs fails only when the daemon is stopping, and then there is no later chance to retry.
		f.engine.FollowVIPs(ctx, vips)
	}
}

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
