package daemon

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// A director tells its peers what it would serve as master, and which of its settings would keep it from doing so.

// reportOffersEvery is how soon the peers learn that this director can no longer serve a virtual server.
const reportOffersEvery = 5 * time.Second

// An offerReporter tells the peers whether this director could take over, and what it would serve as master.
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

// An obstacleFinder finds the settings with which a director would serve no client as master, although its checks pass.
type obstacleFinder struct {
	// proxyListen is [Config.ProxyListen].
	proxyListen netip.Addr

	diagnosis func() status.Diagnosis
}

// addTo sets [cluster.Offer.Obstacle] for each virtual server.
func (f obstacleFinder) addTo(offers cluster.Offers) {
	unforwarded := f.unforwarded()
	for key, offered := range offers.Services {
		// A finding has the key of a virtual server whose name is ambiguous.
		offered.Obstacle = cmp.Or(unforwarded[key], unforwarded[offered.Name], f.misplacedListener(offered))
		offers.Services[key] = offered
	}
}

// unforwarded returns the sysctl that keeps the responses of each virtual server from being forwarded. Other findings
// are left out, because they are guesses, or normal on a backup.
func (f obstacleFinder) unforwarded() map[string]string {
	settings := map[string]string{}
	for _, finding := range f.diagnosis().Findings {
		if finding.Name != doctor.ForwardingOff {
			continue
		}
		for _, service := range finding.Services {
			settings[service] = finding.Evidence
		}
	}
	return settings
}

// misplacedListener returns the flag with which the proxy does not accept the clients that a vrrp brings, or "".
func (f obstacleFinder) misplacedListener(offered cluster.OfferedService) string {
	at := f.proxyListen
	if !at.IsValid() || offered.VIP == "" {
		return ""
	}
	isAtVIP := at.WithZone("") == offered.Addr.WithZone("")
	coversVIP := at.IsUnspecified() && at.Is4() == offered.Addr.Is4()
	if isAtVIP || coversVIP {
		return ""
	}
	return "--proxy-listen is " + at.String()
}
