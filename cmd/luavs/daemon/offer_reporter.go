package daemon

import (
	"context"
	"time"

	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status/summary"
)

// reportOffersEvery is how soon the peers learn that this director can no longer serve a virtual server.
const reportOffersEvery = 5 * time.Second

// A offerReporter tells the peers whether this director could take over, and what it would serve as master.
type offerReporter struct {
	engine    *control.Engine
	group     *cluster.Group
	vips      func() []vrrp.Status
	obstacles obstacleFinder
	changed   chan struct{}
}

func newOfferReporter(e *control.Engine, group *cluster.Group, vips func() []vrrp.Status, obstacles obstacleFinder) *offerReporter {
	return &offerReporter{engine: e, group: group, vips: vips, obstacles: obstacles, changed: make(chan struct{}, 1)}
}

// notify reports that the policies or the state of the VIPs may have changed. It does not block.
func (r *offerReporter) notify() {
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// run reports until ctx is cancelled. It must be called only once the policies are loaded, or the peers would take
// their virtual servers for missing.
func (r *offerReporter) run(ctx context.Context) {
	for {
		r.report(ctx)
		select {
		case <-ctx.Done():
			return
		case <-r.changed:
		case <-time.After(reportOffersEvery):
		}
	}
}

func (r *offerReporter) report(ctx context.Context) {
	if !r.group.HasPeers() {
		return
	}
	vips := r.vips()
	r.group.ReportRouters(summary.Routers(vips))
	offers, err := r.engine.Offers(ctx, vips)
	// Reading fails only when the daemon is stopping, and may then have missed a policy.
	if err == nil && ctx.Err() == nil {
		r.obstacles.addTo(offers)
		r.group.ReportOffers(offers)
	}
}
