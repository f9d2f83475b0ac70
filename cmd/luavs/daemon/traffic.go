package daemon

import (
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
)

// addProxyTraffic adds the proxy's current counters to the status of a virtual server.
func addProxyTraffic(s *status.ServiceStatus, p *proxy.Proxy) {
	key := s.View.Spec.ServiceKey
	// An error leaves the table empty, as it is for a virtual server that the proxy does not have.
	table, _ := p.Table(key)
	if len(table) != 1 {
		return
	}
	s.Stats = status.Stats(table[0].Stats)
	addServerTraffic(s.Servers, table[0].Destinations)
	status.CountActive(s.Outline, &table[0])
}

func addServerTraffic(servers []status.ServerStatus, destinations []ipvs.DestinationEntry) {
	byAddr := make(map[string]ipvs.DestinationEntry, len(destinations))
	for _, d := range destinations {
		byAddr[d.Addr.String()] = d
	}
	for i := range servers {
		if d, ok := byAddr[servers[i].Addr]; ok {
			servers[i].Active, servers[i].Inactive = d.Active, d.Inactive
			servers[i].Stats = status.Stats(d.Stats)
		}
	}
}
