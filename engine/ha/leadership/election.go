package leadership

import (
	"cmp"
	"net/netip"
	"slices"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

// electionOf returns the vrrp whose master is in charge of an address, and false if there is none. That is the vrrp
// with the address, or else the first without addresses, whose handlers move a floating IP. The zero address, which
// fwmark services and monitors have, belongs to the first vrrp, and so does a wildcard.
func electionOf(vips []vrrp.Status, addr netip.Addr) (vrrp.Status, bool) {
	for _, vip := range vips {
		if vip.Has(addr) {
			return vip, electsMaster(vip)
		}
	}

	for _, vip := range vips {
		mayCoverAddr := !addr.IsValid() || addr.IsUnspecified() || len(vip.Addresses) == 0
		if electsMaster(vip) && mayCoverAddr {
			return vip, true
		}
	}
	return vrrp.Status{}, false
}

// VRRPsOf returns the vrrps whose masters get the clients of an address. Without any, each director may get some.
func VRRPsOf(vips []vrrp.Status, addr netip.Addr) []vrrp.Status {
	if _, isElected := electionOf(vips, addr); !isElected {
		return nil
	}
	return vrrp.InFrontOf(vips, addr)
}

// VRRPOfPolicy returns the vrrp that is in charge of a policy without one of its own, and false if there is none. That
// is the first by name that is in charge of one of its addresses, or else the first of all.
func VRRPOfPolicy(specs []vrrp.Spec, services []model.Service) (vrrp.Spec, bool) {
	byName := map[string]vrrp.Spec{}
	var vips []vrrp.Status
	for _, spec := range specs {
		byName[spec.Name] = spec
		vips = append(vips, vrrp.Status{Name: spec.Name, ID: spec.ID, Addresses: spec.Addresses})
	}
	slices.SortFunc(vips, func(a, b vrrp.Status) int { return cmp.Compare(a.Name, b.Name) })

	byAddress := vrrp.ByAddress(vips)
	withoutAddresses := slices.DeleteFunc(slices.Clone(vips), func(vip vrrp.Status) bool { return len(vip.Addresses) > 0 })
	var names []string
	for _, service := range services {
		addr := service.Spec.Addr.Addr()
		candidates, isListed := byAddress[addr]
		if !isListed {
			candidates = withoutAddresses
		}
		if vip, isElected := electionOf(candidates, addr); isElected && addr.IsValid() && !addr.IsUnspecified() {
			names = append(names, vip.Name)
		}
	}
	if len(names) > 0 {
		return byName[slices.Min(names)], true
	}
	first, exists := electionOf(vips, netip.Addr{})
	return byName[first.Name], exists
}

// electsMaster reports whether a VIP was declared with vrrp. One from announce has no router ID and elects nobody.
func electsMaster(vip vrrp.Status) bool { return vip.ID != 0 }

// IsRelieved reports whether an eligible master serves an address, while a fault makes this director ineligible. The two
// then differ in what they reach. A yield or a tracked check does not show that, and neither does a master that may run
// keepalived, which never says that it is ineligible.
func IsRelieved(vips []vrrp.Status, addr netip.Addr) bool {
	vip, _ := electionOf(vips, addr)
	isCause := func(t vrrp.Tracked) bool { return t.Failure() == vip.Unfit }
	hasFault := vip.Unfit != "" && vip.Yield.Since.IsZero() && !slices.ContainsFunc(vip.Tracked, isCause)
	return HasEligibleMaster(vips, addr) && hasFault
}

// HasEligibleMaster reports whether another director serves an address, and would say so if it were ineligible.
func HasEligibleMaster(vips []vrrp.Status, addr netip.Addr) bool {
	vip, _ := electionOf(vips, addr)
	return slices.Contains(vip.Heard, vip.Master) && !vip.MasterIsUnfit
}
