package readiness

import (
	"net/netip"
	"slices"

	"luavs/engine/ha/vrrp"
	"luavs/engine/status/assess"
	"luavs/ipvs"
)

// A ServiceTest selects services by their keys.
type ServiceTest func(ipvs.ServiceKey) bool

// ForeignScope selects the services of other policies that count for the VIPs of one: those that use its VIPs. If there
// are none, and it declares no service itself, all virtual servers count. The keys in own are those that the
// policy declares, and all has such a list for each policy.
func ForeignScope(vips []vrrp.Spec, own []ipvs.ServiceKey, all [][]ipvs.ServiceKey) ServiceTest {
	usesVIPs := userTest(vips)
	if len(own) > 0 {
		return usesVIPs
	}
	for _, declared := range all {
		if slices.ContainsFunc(declared, usesVIPs) {
			return usesVIPs
		}
	}
	return isVirtualServer
}

func isVirtualServer(key ipvs.ServiceKey) bool { return !key.IsMonitor() }

// userTest selects the services that may get their clients through one of some VIPs.
func userTest(specs []vrrp.Spec) ServiceTest {
	var vips []vrrp.Status
	for _, spec := range specs {
		vips = append(vips, vrrp.Status{ID: spec.ID, Addresses: spec.Addresses})
	}
	holders := assess.VIPHoldersOf(vips)
	return func(key ipvs.ServiceKey) bool {
		if key.IsMonitor() {
			return false
		}
		addr := key.Addr.Addr()
		takesAnyAddress := !addr.IsValid() || addr.IsUnspecified()
		isCarried := holders.VIPOf(addr) != "" || holders.Announces(addr)
		return takesAnyAddress || isCarried
	}
}

// addressesOf returns the set of all VIPs in some specs.
func addressesOf(specs []vrrp.Spec) map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	for _, spec := range specs {
		for _, a := range spec.Addresses {
			all[a.Prefix.Addr()] = true
		}
	}
	return all
}
