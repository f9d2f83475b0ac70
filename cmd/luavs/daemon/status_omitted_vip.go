package daemon

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/checks/connect"
	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

// omittedVIPs finds the virtual servers whose address was forgotten in the addresses of a vrrp.
type omittedVIPs struct {
	holders assess.VIPHolders

	// isAbsent reports whether the address of a virtual server is missing on this director, and that is not silenced.
	isAbsent func(*status.ServiceStatus, netip.Addr) bool
}

func (p *process) omittedVIPs(director status.Status) omittedVIPs {
	if p.config.Dataplane == Kernel {
		return omittedVIPsOfIPVS(director)
	}
	return omittedVIPsOfProxy(director, connect.NewMachine().Addrs)
}

// omittedVIPsOfIPVS follows the diagnosis, which also knows of routes and other hosts that deliver an address.
func omittedVIPsOfIPVS(director status.Status) omittedVIPs {
	missing := map[string]bool{}
	for _, f := range director.Findings {
		if f.Name == doctor.VIPMissing {
			for _, name := range f.Services {
				missing[name] = true
			}
		}
	}
	isAbsent := func(s *status.ServiceStatus, _ netip.Addr) bool { return missing[s.Name] || missing[s.Service] }
	return omittedVIPs{assess.VIPHoldersOf(director.VIPs), isAbsent}
}

// omittedVIPsOfProxy goes by the addresses of the machine, because no diagnosis runs under the proxy.
func omittedVIPsOfProxy(director status.Status, own func() map[netip.Addr]bool) omittedVIPs {
	isAbsent := func(s *status.ServiceStatus, addr netip.Addr) bool {
		isSilenced := slices.Contains(director.Silenced, doctor.VIPMissing) ||
			slices.Contains(s.Silence, problem.Name(doctor.VIPMissing))
		return !isSilenced && !addr.IsLoopback() && !own()[addr.WithZone("")]
	}
	return omittedVIPs{assess.VIPHoldersOf(director.VIPs), isAbsent}
}

// hint returns the advice for a virtual server, or "".
func (o omittedVIPs) hint(s *status.ServiceStatus) string {
	if s.Monitor || s.Leaving {
		return ""
	}
	addr := s.View.Spec.Addr.Addr()
	if !o.holders.Omits(addr) || !o.isAbsent(s, addr) {
		return ""
	}
	const format = "%v is in no vrrp and is not a local address; add it to the addresses of a vrrp, " +
		"or silence vip-missing if another program moves it"
	return fmt.Sprintf(format, addr)
}
