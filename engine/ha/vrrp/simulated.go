package vrrp

import (
	"context"
	"net/netip"
	"time"

	"luavs/ipvs"
)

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
