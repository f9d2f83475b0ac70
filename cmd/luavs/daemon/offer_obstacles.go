package daemon

import (
	"cmp"
	"net/netip"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/ha/cluster"
	"luavs/engine/status"
)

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
