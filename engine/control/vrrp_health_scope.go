package control

import (
	"net/netip"
	"slices"

	"luavs/engine/ha/vrrp"
	"luavs/engine/status/assess"
	"luavs/ipvs"
)

// A serviceTest selects services by their keys.
type serviceTest func(ipvs.ServiceKey) bool

// foreignScope selects the services of other policies that count for the VIPs of one: those that use its VIPs. If there
// are none, and it declares no service itself, all virtual servers count.
func foreignScope(own policyLoop, all map[string]policyLoop) serviceTest {
	usesVIPs := userTest(own.vips)
	if len(own.declares) > 0 {
		return usesVIPs
	}
	for _, l := range all {
		if slices.ContainsFunc(l.declares, usesVIPs) {
			return usesVIPs
		}
	}
	return isVirtualServer
}

func isVirtualServer(key ipvs.ServiceKey) bool { return !key.IsMonitor() }

func (l policyLoop) declaresVirtualServer() bool {
	return slices.ContainsFunc(l.declares, isVirtualServer)
}

// userTest selects the services that may get their clients through one of some VIPs.
func userTest(specs []vrrp.Spec) serviceTest {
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
