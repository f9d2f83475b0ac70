package policy

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// A rollScope has the virtual servers in which a roll job drains each machine.
type rollScope struct {
	at      host.Position
	service ipvs.ServiceKey
	also    []ipvs.ServiceKey
}

// undrainedPortHints returns a warning for each roll job that would update a machine while it still gets clients.
func undrainedPortHints(rolls []rollScope, services []model.Service) []string {
	const format = "roll at %v: %v would still get clients from %s during its update; " +
		"list that virtual server in also, or set also = {} if the update affects no other"
	var hints []string
	for _, roll := range rolls {
		addr, service, found := roll.firstUndrained(services)
		if found {
			hints = append(hints, fmt.Sprintf(format, roll.at, addr, service))
		}
	}
	return hints
}

// firstUndrained returns a declared server that is on one of the roll's machines but outside its scope, and the name of
// its virtual server. A monitor does not count, because it has no clients.
func (r rollScope) firstUndrained(services []model.Service) (addr netip.AddrPort, name string, found bool) {
	machines := map[netip.Addr]bool{}
	var others []model.Service
	for _, service := range services {
		key := service.Spec.ServiceKey
		if key == r.service {
			for _, server := range service.Servers {
				machines[server.Destination.Addr.Addr()] = true
			}
		} else if !key.IsMonitor() && !slices.Contains(r.also, key) {
			others = append(others, service)
		}
	}

	for _, service := range others {
		for _, server := range service.Servers {
			if machines[server.Destination.Addr.Addr()] {
				return server.Destination.Addr, service.Name, true
			}
		}
	}
	return netip.AddrPort{}, "", false
}
