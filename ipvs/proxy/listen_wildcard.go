package proxy

import (
	"errors"
	"net/netip"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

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
