package daemon

import (
	"context"
	"time"

	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status/summary"
)

// reportDutiesEvery is how soon the peers learn that this director can no longer serve a virtual server.
const reportDutiesEvery = 5 * time.Second

// A dutyReporter tells the peers whether this director could take over, and what it would serve as master.
type dutyReporter struct {
	engine    *control.Engine
	group     *cluster.Group
	vips      func() []vrrp.Status
	obstacles obstacleFinder
	changed   chan struct{}
}

func newDutyReporter(e *control.Engine, group *cluster.Group, vips func() []vrrp.Status, obstacles obstacleFinder) *dutyReporter {
	return &dutyReporter{engine: e, group: group, vips: vips, obstacles: obstacles, changed: make(chan struct{}, 1)}
}

// notify reports that the policies or the state of the VIPs may have changed. It does not block.
func (r *dutyReporter) notify() {
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// run reports until ctx is cancelled. It must be called only once the policies are loaded, or the peers would take
// their virtual servers for missing.
func (r *dutyReporter) run(ctx context.Context) {
	for {
		r.report(ctx)
		select {
		case <-ctx.Done():
			return
		case <-r.changed:
		case <-time.After(reportDutiesEvery):
		}
	}
}

func (r *dutyReporter) report(ctx context.Context) {
	if !r.group.HasPeers() {
		return
	}
	vips := r.vips()
	r.group.ReportRouters(summary.Routers(vips))
	duties, err := r.engine.Duties(ctx, vips)
	// Reading fails only when the daemon is stopping, and may then have missed a policy.
	if err == nil && ctx.Err() == nil {
		r.obstacles.addTo(duties)
		r.group.ReportDuties(duties)
	}
}
