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
func (f obstacleFinder) addTo(duties cluster.Duties) {
	unforwarded := f.unforwarded()
	for key, duty := range duties.Services {
		// A finding has the key of a virtual server whose name is ambiguous.
		duty.Obstacle = cmp.Or(unforwarded[key], unforwarded[duty.Name], f.misplacedListener(duty))
		duties.Services[key] = duty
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
func (f obstacleFinder) misplacedListener(duty cluster.Duty) string {
	at := f.proxyListen
	if !at.IsValid() || duty.VIP == "" {
		return ""
	}
	isAtVIP := at.WithZone("") == duty.Addr.WithZone("")
	coversVIP := at.IsUnspecified() && at.Is4() == duty.Addr.Is4()
	if isAtVIP || coversVIP {
		return ""
	}
	return "--proxy-listen is " + at.String()
}
