package phrase

import (
	"cmp"
	"net/netip"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/internal/textfmt"
)

// AddressesOf returns the addresses of some VIPs.
func AddressesOf(vips []vrrp.Status) (all []netip.Addr) {
	for _, vip := range vips {
		for _, a := range vip.Addresses {
			all = append(all, a.Prefix.Addr())
		}
	}
	return all
}

// HoldsText follows the name of a director that holds some VIPs.
func HoldsText(vips []netip.Addr) string { return "holds " + AddressesText(vips) }

// AddressesText names the first VIPs, and counts the rest.
func AddressesText(vips []netip.Addr) string {
	var texts []string
	for _, vip := range vips {
		texts = append(texts, vip.String())
	}
	return cmp.Or(textfmt.ShortList(texts, maxHeldAddresses, ", "), "no address")
}

// PeerName returns the name of a peer, or its address until it has been heard.
func PeerName(peer cluster.Peer) string { return cmp.Or(peer.Name, PeerTitle(peer)) }

// PeerTitle returns a text such as "lb2 at 10.0.0.3".
func PeerTitle(p cluster.Peer) string {
	who := p.Address.String()
	if p.Address.Port() == cluster.DefaultPeerPort {
		who = p.Address.Addr().String()
	}
	if p.Name != "" {
		who = p.Name + " at " + who
	}
	return who
}

// maxHeldAddresses is how many VIPs the line of a master names.
const maxHeldAddresses = 2
