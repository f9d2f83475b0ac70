package vrrp

import (
	"context"
	"net"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// A network gives the worker access to its host. Several goroutines use it concurrently.
type network interface {
	interfaces
	settings
	neighbours
	open(socketKey) (conn, error)
	syncDaemons() (ipvs.SyncDaemons, error)
}

type interfaces interface {
	// watch reads the interfaces immediately and after each change, until ctx ends.
	watch(ctx context.Context, publish func(links, error))
	read() (links, error)
	// lookUp returns an interface without its addresses.
	lookUp(name string) (link, error)
}

type settings interface {
	// add adds or renews a setting. Only addresses have a lifetime; zero is for ever.
	add(s setting, lifetime time.Duration) error
	// remove removes a setting, if it is there.
	remove(setting) error
	// raise gives an option of an interface a value, unless it has a higher one.
	raise(l link, o linkOption, value uint32) error
}

type neighbours interface {
	// announce tells all hosts on a link that an address is here.
	announce(l link, ip netip.Addr) error
	// probe asks which hosts have some addresses, and waits for their answers.
	probe([]target) probeAnswers
}

// A target is an address to probe, with the index and the MAC of the interface that sends the probe.
type target struct {
	index int
	mac   [macSize]byte
	ip    netip.Addr
}

// probeAnswers has the MACs of the hosts that have answered for each target.
type probeAnswers map[target][]net.HardwareAddr

// A socketKey is what the instances that share a socket have in common.
type socketKey struct {
	name  string
	index int
	group netip.Addr
}

// A conn sends and receives adverts without waiting.
type conn interface {
	send(packet) error
	// receive returns a packet that is valid until the next call, or false.
	receive() (packet, bool)
	// watch signals to ready while packets wait. When stop is closed, it closes the conn and returns.
	watch(ready chan<- struct{}, stop <-chan struct{})
}
