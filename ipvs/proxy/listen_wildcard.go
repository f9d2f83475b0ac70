package proxy

import (
	"errors"
	"net/netip"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

// A wildcard listener may share its port with single addresses, and must not forward clients to itself.

// listen is like the function, but lets the proxy have a wildcard and single addresses at one port. The kernel gives a
// client to the listener that matches best. It allows both only if they have SO_REUSEPORT, which they keep no longer
// than necessary, because it also admits other programs. The caller holds the lock.
func (p *Proxy) listen(protocol ipvs.Protocol, addr netip.AddrPort, options ...option) (*listener, error) {
	l, err := listen(protocol, addr, options...)
	if !errors.Is(err, unix.EADDRINUSE) {
		return l, err
	}
	partners := p.overlapping(protocol, addr)
	if len(partners) == 0 {
		return nil, err
	}
	for _, partner := range partners {
		setOption(int32(partner.fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1)
	}
	l, err = listen(protocol, addr, append(options, option{unix.SOL_SOCKET, unix.SO_REUSEPORT, 1})...)
	if err == nil {
		partners = append(partners, l)
	}
	for _, partner := range partners {
		setOption(int32(partner.fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 0)
	}
	return l, err
}

// overlapping returns the open listeners that cover an address, or that it covers. It returns none if one has the very
// address, which cannot be shared.
func (p *Proxy) overlapping(protocol ipvs.Protocol, addr netip.AddrPort) (all []*listener) {
	wanted := listener{addr: addr}
	for key, s := range p.services {
		for _, l := range s.listeners {
			switch {
			case key.Protocol != protocol, l.closed:
			case l.addr == addr:
				return nil
			case l.mayCover(addr), wanted.mayCover(l.addr):
				all = append(all, l)
			}
		}
	}
	return all
}

// A wildcard listener gets what is sent to any address of the machine, which a destination may have too. Addresses come
// and go, and with ip_nonlocal_bind all seem local. The proxy therefore believes only its own arrival at that address.

const (
	// loopSeconds is how long such a destination gets no clients. The next client then makes one extra hop.
	loopSeconds = 2

	// loopReportSeconds is how much longer it is reported, so that the report outlasts the gaps between clients.
	loopReportSeconds = 120
)

// mayCover reports whether what is sent to an address arrives at the listener if the machine has that address.
func (l *listener) mayCover(addr netip.AddrPort) bool {
	own := l.addr.Addr()
	isSameFamily := own.Is4() == addr.Addr().Is4()
	return own.IsUnspecified() && isSameFamily && l.addr.Port() == addr.Port()
}

// noteArrival must precede [service.open] for a client that has connected to an address.
func (s *service) noteArrival(client, at netip.AddrPort, now int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.destinations {
		if d.addr == at && isOwnSource(client.Addr(), at) {
			d.loops.until = now + loopSeconds
		}
	}
}

// isOwnSource reports whether the proxy's connections to an address come from an IP. Another client proves nothing,
// because DNAT may lead only the proxy's connections elsewhere, as to a container.
func isOwnSource(ip netip.Addr, to netip.AddrPort) bool {
	fd, errno := openFlow(to)
	if errno != 0 {
		// A loop uses up the files.
		return true
	}
	defer closeNow(fd)
	return nameOf(fd).Addr() == ip
}

// isItself reports whether a destination is, or has recently been, the listener of its service.
func (d *destination) isItself(now int64) bool {
	hasLooped := d.loops != timedState{}
	hasLoopedRecently := hasLooped && d.loops.holds(now-loopReportSeconds)
	return d.isProxy || hasLoopedRecently
}
