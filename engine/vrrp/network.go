package vrrp

import (
	"net"
	"net/netip"
	"time"
)

// A network is the interfaces of the director. Several goroutines use it at once.
type network interface {
	addressTable
	neighbours
	open(endpoint) (conn, error)
	close()
}

type addressTable interface {
	link(name string) (link, error)
	// add adds or renews an address. A lifetime of zero is for ever.
	add(l link, p netip.Prefix, lifetime time.Duration) error
	// remove removes an address, if it is there.
	remove(l link, p netip.Prefix) error
}

type neighbours interface {
	// announce tells all machines of a link that an address is here.
	announce(l link, ip netip.Addr) error
	// probe returns another machine that answers for an address, or nil.
	probe(l link, ip netip.Addr) net.HardwareAddr
}

// A link is a network interface. The zero link does not exist.
type link struct {
	index int
	up    bool // and it has a carrier
	mac   net.HardwareAddr
	addrs []assigned
}

type assigned struct {
	prefix  netip.Prefix
	renewed uint32 // in hundredths of a second, by a clock of the kernel
}

// An endpoint is where adverts are sent from.
type endpoint struct {
	name  string
	index int
	self  netip.Addr
}

// A conn sends and receives adverts without waiting.
type conn interface {
	send(packet) error
	// receive returns a packet that is valid until the next call, or false.
	receive() (packet, bool)
	// watch signals to ready while packets wait. When stop is closed, it closes the conn and returns.
	watch(ready chan<- struct{}, stop <-chan struct{})
}

// simulated is the network of a lone director that has every interface. It changes nothing.
type simulated struct{}

func (simulated) link(string) (link, error) {
	return link{index: 1, up: true, addrs: []assigned{
		{prefix: netip.MustParsePrefix("127.0.0.1/8")}, {prefix: netip.MustParsePrefix("::1/128")}, {prefix: netip.MustParsePrefix("fe80::ffff/64")},
	}}, nil
}

func (simulated) add(link, netip.Prefix, time.Duration) error   { return nil }
func (simulated) remove(link, netip.Prefix) error               { return nil }
func (simulated) announce(link, netip.Addr) error               { return nil }
func (simulated) probe(link, netip.Addr) net.HardwareAddr       { return nil }
func (simulated) open(endpoint) (conn, error)                   { return simulated{}, nil }
func (simulated) close()                                        {}
func (simulated) send(packet) error                             { return nil }
func (simulated) receive() (packet, bool)                       { return packet{}, false }
func (simulated) watch(_ chan<- struct{}, stop <-chan struct{}) { <-stop }
