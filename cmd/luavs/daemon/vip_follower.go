package daemon

import (
	"context"
	"sync"
	"time"

	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status/assess"
)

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
