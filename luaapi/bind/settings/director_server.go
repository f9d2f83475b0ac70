package settings

import (
	"net/netip"

	"luavs/ipvs"
)

// ForwardLocally returns how the kernel reaches a server whose address is a loopback address, such as
// 127.0.0.1:80. By NAT it would drop all packets from other machines. If the server has the port of
// the service, they are delivered as they came, to the virtual address. Other destinations, and
// those of a service that itself has a loopback address, stay as they are.
func ForwardLocally(d ipvs.Destination, of ipvs.ServiceKey) ipvs.Destination {
	keepsPort := of.FWMark > 0 || d.Addr.Port() == of.Addr.Port()
	if d.Forward == ipvs.NAT && isUnreachable(d, of) && keepsPort {
		d.Forward = ipvs.Local
	}
	return d
}

// ForwardToDirector is ForwardLocally for a server that no check tests and no one names: with another
// port, it is forwarded to the virtual address, which this machine has as well. A firewall mark has no such
// address and needs none, because its packets arrive as they came.
func ForwardToDirector(d ipvs.Destination, of ipvs.ServiceKey) ipvs.Destination {
	d = ForwardLocally(d, of)
	if d.Forward != ipvs.Local && of.FWMark == 0 && isUnreachable(d, of) {
		d.Addr = netip.AddrPortFrom(of.Addr.Addr(), d.Addr.Port())
		d.Forward, d.Encapsulation = ipvs.NAT, ipvs.Encapsulation{}
	}
	return d
}

// isUnreachable reports whether the kernel drops what other machines send to a destination by NAT.
func isUnreachable(d ipvs.Destination, of ipvs.ServiceKey) bool {
	return d.Addr.Addr().IsLoopback() && !of.Addr.Addr().IsLoopback()
}
