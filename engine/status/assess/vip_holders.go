package assess

import (
	"cmp"
	"net/netip"
	"slices"

	"luavs/engine/ha/vrrp"
)

// VIPHolders knows which vrrp or announce brings the clients of an address to a director. Simulated ones bring none.
type VIPHolders struct {
	// elected has a key of [VIPStates] for each address of a vrrp.
	elected   map[netip.Addr]string
	announced []netip.Prefix

	// first is a key of the first vrrp, and withoutAddresses that of one whose handlers move the VIPs.
	first, withoutAddresses string
}

// VIPHoldersOf returns the holders among the VIPs of a director.
func VIPHoldersOf(vips []vrrp.Status) VIPHolders {
	c := VIPHolders{elected: map[netip.Addr]string{}}
	for _, vip := range vips {
		switch {
		case vip.Simulated:
		case vip.ID == 0:
			c.addAnnounce(vip)
		default:
			c.addVRRP(vip)
		}
	}
	return c
}

func (c *VIPHolders) addAnnounce(vip vrrp.Status) {
	for _, a := range vip.Addresses {
		prefix := a.Prefix
		if a.Interface != "lo" {
			// Only on the loopback does the host get a whole prefix.
			prefix = netip.PrefixFrom(prefix.Addr(), prefix.Addr().BitLen())
		}
		c.announced = append(c.announced, prefix)
	}
}

func (c *VIPHolders) addVRRP(vip vrrp.Status) {
	key := ReportKeys(vip)[0]
	c.first = cmp.Or(c.first, key)
	if len(vip.Addresses) == 0 {
		c.withoutAddresses = key
	}
	for _, a := range vip.Addresses {
		addr := a.Prefix.Addr()
		c.elected[addr] = addr.String()
		if addr.IsLinkLocalUnicast() {
			c.elected[addr] = key
		}
	}
}

// VIPOf returns the key in [VIPStates] of the vrrp that brings the clients of an address, or "". Any vrrp may bring
// those of a wildcard, and those of a firewall mark, whose address is not valid.
func (c VIPHolders) VIPOf(addr netip.Addr) string {
	if !addr.IsValid() || addr.IsUnspecified() {
		return c.first
	}
	return cmp.Or(c.elected[addr], c.withoutAddresses)
}

// Announces reports whether an announce has an address.
func (c VIPHolders) Announces(addr netip.Addr) bool {
	return slices.ContainsFunc(c.announced, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// Omits reports whether the director has a vrrp, but no vrrp or announce brings the clients of an address.
func (c VIPHolders) Omits(addr netip.Addr) bool {
	return c.first != "" && c.VIPOf(addr) == "" && !c.Announces(addr)
}
