package proxy

import (
	"fmt"
	"slices"

	"luavs/ipvs"
)

// schedulers are those that mean something here. The others (dh, lblc, lblcr) select by the address
// that clients ask, and a service here has one only.
var schedulers = []string{"fo", "lc", "mh", "nq", "ovf", "rr", "sed", "sh", "twos", "wlc", "wrr"}

// Unsupported returns an [*ipvs.Error] with the reason if a process cannot do what a change asks
// for, else nil.
func (p *Proxy) Unsupported(c ipvs.Change) error {
	reason := ""
	switch c.Op {
	case ipvs.AddService, ipvs.SetService:
		reason = serviceReason(c.Service)
	case ipvs.AddDestination, ipvs.SetDestination:
		reason = destinationReason(c.Destination)
	}
	if reason == "" {
		return nil
	}
	return refuse(c.String(), reason)
}

func serviceReason(s ipvs.Service) string {
	switch {
	case s.FWMark > 0:
		return "only the kernel sees firewall marks; use an address and a port"
	case s.Protocol != ipvs.TCP && s.Protocol != ipvs.UDP:
		return fmt.Sprintf("it forwards tcp and udp, not %v", s.Protocol)
	case s.Addr.Port() == 0:
		return "a process cannot listen on all ports; declare a virtual server for each"
	case s.PE != "":
		return "it has no persistence engines"
	case s.ProxyProtocol > ipvs.ProxyProtocolV2:
		return fmt.Sprintf("it has no PROXY protocol with the value %d; use a constant of ipvs.ProxyProtocol", s.ProxyProtocol)
	case !slices.Contains(schedulers, s.Scheduler):
		return fmt.Sprintf("it has no scheduler %q; use wlc, or sh to keep clients at their server", s.Scheduler)
	}
	return ""
}

func destinationReason(d ipvs.Destination) string {
	switch {
	case d.Forward == ipvs.Direct:
		return "direct routing needs the kernel's IPVS; use forward = \"nat\""
	case d.Forward == ipvs.Tunnel:
		return "tunnels need the kernel's IPVS; use forward = \"nat\""
	case d.Addr.Port() == 0:
		return "the destination needs a port"
	}
	return ""
}
