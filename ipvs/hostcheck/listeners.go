package hostcheck

import (
	"fmt"
	"net/netip"
	"sync"

	"luavs/ipvs"
)

// Listeners are the addresses at which programs of this machine accept the clients of one protocol.
type Listeners map[netip.AddrPort]bool

// Accepts reports whether a program accepts connections to an address. One that listens at [::] may
// accept those of IPv4 too.
func (l Listeners) Accepts(at netip.AddrPort) bool {
	any4, any6 := netip.AddrPortFrom(netip.IPv4Unspecified(), at.Port()), netip.AddrPortFrom(netip.IPv6Unspecified(), at.Port())
	acceptsAsIPv4 := at.Addr().Is4() && l[any4]
	return l[at] || l[any6] || acceptsAsIPv4
}

// Sockets has a function for each protocol whose listeners are known. It returns nil if they cannot be read.
type Sockets map[ipvs.Protocol]func() Listeners

// LocalSockets returns the sockets of this machine. Each protocol is read once, and only if it is needed, because a busy
// director can have very many UDP sockets.
func LocalSockets() Sockets {
	return Sockets{
		ipvs.TCP: sync.OnceValue(tcpTable.readLocal),
		ipvs.UDP: sync.OnceValue(udpTable.readLocal),
	}
}

// A MissingListener is a real server on this machine whose clients no program accepts.
type MissingListener struct {
	protocol ipvs.Protocol

	// arrivesAt is the address to which the packets for the server are delivered.
	server, arrivesAt netip.AddrPort
}

// FindMissing reports whether a real server is on this machine, and is known to lack a listener.
func (s Sockets) FindMissing(service ipvs.ServiceKey, server ipvs.Destination) (_ MissingListener, isMissing bool) {
	read := s[service.Protocol]
	at, isLocal := localArrival(service, server)
	if read == nil || !isLocal || at.Port() == 0 {
		return MissingListener{}, false
	}
	listeners := read()
	missing := MissingListener{protocol: service.Protocol, server: server.Addr, arrivesAt: at}
	return missing, listeners != nil && !listeners.Accepts(at)
}

// localArrival returns the address at which the packets for a real server arrive, if that is known to be on this
// machine. Only NAT changes their destination.
func localArrival(service ipvs.ServiceKey, server ipvs.Destination) (at netip.AddrPort, isLocal bool) {
	switch {
	case service.FWMark > 0:
		return netip.AddrPort{}, false
	case server.Forward == ipvs.NAT:
		return server.Addr, server.Addr.Addr() == service.Addr.Addr()
	}
	return service.Addr, server.Forward == ipvs.Local || server.Addr.Addr().IsLoopback()
}

// Hint tells the operator where the application has to listen.
func (m MissingListener) Hint() string {
	where := "all addresses"
	if m.protocol == ipvs.UDP {
		// A socket for all addresses may respond from another one than the client has used.
		where = m.arrivesAt.Addr().String()
	}
	return fmt.Sprintf("no program listens at %v, where the packets for %v arrive; make the application listen on %s",
		m.arrivesAt, m.server, where)
}
