package vrrp

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"luavs/ipvs"
)

// A simulated network changes nothing on the host. Its director is either alone, or shares a LAN with other simulated
// ones.

// simulated is the network of a lone director that has every interface. It changes nothing but the sync
// daemons of its kernel.
type simulated struct{ kernel ipvs.SyncDaemons }

// simulatedOn returns the network of a simulated kernel.
func simulatedOn(kernel ipvs.SyncDaemons) network {
	alone := simulated{kernel}
	if host, isConnected := kernel.(lanHost); isConnected {
		return simulatedLAN{simulated: alone, host: host}
	}
	return alone
}

func (simulated) lookUp(string) (link, error) {
	sources := []assigned{
		{prefix: netip.MustParsePrefix("127.0.0.1/8")},
		{prefix: netip.MustParsePrefix("::1/128")},
		{prefix: netip.MustParsePrefix("fe80::ffff/64")},
	}
	return link{index: 1, up: true, addrs: sources}, nil
}

func (s simulated) read() (links, error) {
	every, err := s.lookUp("")
	return links{other: every}, err
}

func (s simulated) watch(_ context.Context, publish func(links, error)) { publish(s.read()) }

func (s simulated) syncDaemons() (ipvs.SyncDaemons, error) { return s.kernel, nil }

func (simulated) add(setting, time.Duration) error { return nil }

func (simulated) remove(setting) error { return nil }

func (simulated) raise(link, linkOption, uint32) error { return nil }

func (simulated) announce(link, netip.Addr) error { return nil }

func (simulated) probe([]target) probeAnswers { return nil }

func (simulated) open(socketKey) (conn, error) { return silentConn{}, nil }

// A silentConn discards what is sent, and never receives anything.
type silentConn struct{}

func (silentConn) send(packet) error { return nil }

func (silentConn) receive() (packet, bool) { return packet{}, false }

func (silentConn) watch(_ chan<- struct{}, stop <-chan struct{}) { <-stop }

// A lanHost is a simulated kernel that shares a network with those of other directors, so that they hold real elections
// in virtual time.
type lanHost interface {
	// Addresses returns the addresses of the host, each with the time at which it was last added or renewed.
	Addresses() map[netip.Prefix]time.Time

	// AddAddress adds or renews an address. A lifetime of zero is for ever.
	AddAddress(address netip.Prefix, lifetime time.Duration)
	RemoveAddress(address netip.Prefix)

	// AddressesChanged receives a value after an address has come or gone.
	AddressesChanged() <-chan struct{}

	SendAdvert(from, to netip.Addr, body []byte)

	// ReceiveAdvert does not wait. If no advert has arrived, it returns a nil body.
	ReceiveAdvert() (from, to netip.Addr, body []byte)

	// AdvertArrived receives a value after each arrival.
	AdvertArrived() <-chan struct{}
}

// A cabledHost is a lanHost whose link can go down. AddressesChanged then also receives a value after each such change.
type cabledHost interface {
	HasLink() bool
}

// simulatedLAN is the network of a lanHost. Every name stands for its only interface.
type simulatedLAN struct {
	simulated
	host lanHost
}

func (s simulatedLAN) read() (links, error) {
	only := link{index: 1, up: true}
	if cabled, ok := s.host.(cabledHost); ok {
		only.up = cabled.HasLink()
	}
	for prefix, renewed := range s.host.Addresses() {
		ticks := time.Duration(renewed.UnixNano()) / centisecond
		only.addrs = append(only.addrs, assigned{prefix: prefix, renewed: uint32(ticks)})
	}
	// The first address can be the source of adverts, which must not change from one reading to the next.
	slices.SortFunc(only.addrs, func(a, b assigned) int { return a.prefix.Compare(b.prefix) })
	return links{byName: map[string]link{"lan": only}, other: only}, nil
}

func (s simulatedLAN) watch(ctx context.Context, publish func(links, error)) {
	for {
		publish(s.read())
		select {
		case <-s.host.AddressesChanged():
		case <-ctx.Done():
			return
		}
	}
}

func (s simulatedLAN) open(socketKey) (conn, error) { return lanConn{s.host}, nil }

func (s simulatedLAN) add(what setting, lifetime time.Duration) error {
	if a, isAddress := what.(address); isAddress {
		s.host.AddAddress(a.Prefix, lifetime)
	}
	return nil
}

func (s simulatedLAN) remove(what setting) error {
	if a, isAddress := what.(address); isAddress {
		s.host.RemoveAddress(a.Prefix)
	}
	return nil
}

type lanConn struct{ host lanHost }

func (c lanConn) send(p packet) error {
	c.host.SendAdvert(p.from, p.to, p.body)
	return nil
}

func (c lanConn) receive() (packet, bool) {
	from, to, body := c.host.ReceiveAdvert()
	return packet{from: from, to: to, hops: hopLimit, body: body}, body != nil
}

func (c lanConn) watch(ready chan<- struct{}, stop <-chan struct{}) {
	for {
		select {
		case <-c.host.AdvertArrived():
		case <-stop:
			return
		}
		select {
		case ready <- struct{}{}:
		case <-stop:
			return
		}
	}
}
