package simulate

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/config"
	"luavs/engine/ha/gossip"
	"luavs/engine/ha/simnet"
	"luavs/engine/ha/vrrp"
)

// directorsInPair is how many of the peers of a policy exist in a test.
const directorsInPair = 2

// obstacleToPair says what a policy has that a pair in a test cannot run, or returns "".
func obstacleToPair(c config.Config) string {
	hasOtherPeers := func(vip vrrp.Spec) bool { return len(vip.Peers) > 0 && len(vip.Peers) != directorsInPair }
	switch {
	case c.Share != nil && len(c.Share.Peers) == 0:
		return "etcd is not simulated"
	case c.Share != nil && len(c.Share.Peers) != directorsInPair, slices.ContainsFunc(c.VIPs, hasOtherPeers):
		return "peers must list exactly the two directors"
	}
	return ""
}

// takeAddresses gives a director in a pair the addresses that a policy expects it to have: lb1 is the first of the peers.
func (p *process) takeAddresses(c *config.Config) {
	if obstacle := obstacleToPair(*c); obstacle != "" {
		p.fault("t:pair: " + obstacle)
		c.Share = nil
		return
	}
	for _, vip := range c.VIPs {
		for _, ip := range p.ownAddresses(vip) {
			p.port.AddAddress(netip.PrefixFrom(ip, ip.BitLen()), 0)
		}
	}
	if c.Share != nil {
		p.peerAddr.Store(new(c.Share.Peers[p.index].Addr()))
		p.updateNetwork()
	}
}

// multicastSources has the addresses of each director for a vrrp without peers.
var multicastSources = [directorsInPair][]netip.Addr{
	{netip.MustParseAddr("198.51.100.2"), netip.MustParseAddr("fe80::2")},
	{netip.MustParseAddr("198.51.100.3"), netip.MustParseAddr("fe80::3")},
}

// ownAddresses returns the addresses from which the director can send the adverts of a vrrp.
func (d *director) ownAddresses(vip vrrp.Spec) []netip.Addr {
	switch {
	case len(vip.Peers) > 0:
		return []netip.Addr{vip.Peers[d.index]}
	case vip.Prefer.Director.IsValid() && d.index == 0:
		return []netip.Addr{vip.Prefer.Director}
	}
	return multicastSources[d.index]
}

// A connectedKernel is that of a director in a pair. Package vrrp recognises it by the methods of its port.
type connectedKernel struct {
	*kernel
	*simnet.Port
}

func (k connectedKernel) AddAddress(address netip.Prefix, lifetime time.Duration) {
	k.Port.AddAddress(address, lifetime)
	k.director.noteVIPs()
}

func (k connectedKernel) RemoveAddress(address netip.Prefix) {
	k.Port.RemoveAddress(address)
	k.director.noteVIPs()
}

// A peerHost is the [gossip.Host] of a director, whose address is known only once a policy has loaded.
type peerHost struct {
	gossip.Host
	director *director
}

func (h peerHost) Has(ip netip.Addr) bool {
	own := h.director.peerAddr.Load()
	return own != nil && *own == ip
}

// ReadKey needs no file, because a test runs where the secret is not.
func (peerHost) ReadKey(string) (gossip.Key, error) { return gossip.Key{}, nil }
