package policy

import (
	"net/netip"
	"slices"

	"luavs/checks"
	"luavs/ipvs"
)

// validatePorts reports checks that lack the field port although they cannot use the port of their server, because that
// is 0 (all ports) or an SCTP port. Such a check would find every server down. Each check is reported once, however
// many servers have it.
func (d *declaredService) validatePorts(r *errorReporter) {
	reported := map[*checkObject]bool{}
	for _, rs := range d.servers {
		servesAllPorts := rs.dest.Addr.IsValid() && rs.dest.Addr.Port() == 0
		for _, c := range flattenChecks(rs.checks) {
			usesServerPort := !c.ViaService && c.takesPortOfServer()
			if reported[c] || !usesServerPort {
				continue
			}
			switch {
			case servesAllPorts:
				r.errorf(c.at,
					"this check needs port: real_server %s stands for all ports; "+
						"write the one to check, such as port = 80",
					rs.dest.Addr)
				reported[c] = true
			case d.service.Spec.Protocol == ipvs.SCTP:
				r.errorf(c.at,
					"this check needs port: it cannot speak SCTP; "+
						"write the port on which the server answers over TCP or UDP")
				reported[c] = true
			}
		}
	}
}

// A connectingProbe is a probe that opens a connection. Asks returns the address to which it connects for a server.
type connectingProbe interface {
	Asks(server netip.AddrPort) netip.AddrPort
}

// takesPortOfServer reports whether a check connects to the port of the real server, as opposed to a port of its own or
// none. It returns false for Lua code of the policy, because there is no way to know where that connects.
func (c *checkObject) takesPortOfServer() bool {
	if c.defined != nil {
		return c.Route.Port == 0 && c.defined.builtIn
	}
	probe, connects := c.Probe.(connectingProbe)
	if !connects {
		return false
	}
	// A probe does not expose its port, so it is asked where it would connect for two servers that differ in theirs.
	one := netip.AddrPortFrom(netip.IPv4Unspecified(), 1)
	other := netip.AddrPortFrom(netip.IPv4Unspecified(), 2)
	return probe.Asks(one).Port() != probe.Asks(other).Port()
}

// udpKinds are the built-in kinds in Lua that never use TCP.
var udpKinds = []string{"ntp", "radius"}

// usesUDP reports whether a built-in check asks its server over UDP.
func (c *checkObject) usesUDP() bool {
	switch probe := c.Probe.(type) {
	case checks.UDP:
		return true
	case checks.DNS:
		return !probe.TCP
	}
	if c.defined == nil || !c.defined.builtIn {
		return false
	}
	transport := c.defined.settings.RawGetString("transport")
	return slices.Contains(udpKinds, c.defined.kind) || transport.String() == "udp"
}

// validateVia reports checks with via = "service" that cannot work for this virtual server. Such a check reaches its
// real server through IPVS, as clients do, and so connects to the address of the virtual server.
func (d *declaredService) validateVia(r *errorReporter) {
	key := d.service.Spec.ServiceKey
	validated := map[*checkObject]bool{}
	for _, rs := range d.servers {
		// Without a tunnel, only the proxy can reach the other family, and its checks connect directly.
		tunnelsToOtherFamily := rs.hasOtherFamilyThan(key) && rs.dest.Forward == ipvs.Tunnel
		for _, c := range flattenChecks(rs.checks) {
			if !c.ViaService {
				continue
			}
			if key.IsMonitor() {
				r.fieldErrorf(c.at, "via", `field "via": a monitor has no service that clients use; leave out via`)
				return
			}
			if !validated[c] {
				validated[c] = true
				c.validateViaRoute(r, key)
			}
			if tunnelsToOtherFamily && !c.Source.IsValid() {
				r.errorf(rs.at, `real_server %s: its check has via = "service" and needs source: `+
					"the virtual server is of another address family than the server, "+
					"so no local address follows from it", rs.dest.Addr)
			}
		}
	}
}

// validateViaRoute validates the fields addr, port and source of a check with via = "service". The check must set addr
// or port if the virtual server has none, and must not set them otherwise, because they would have no effect.
func (c *checkObject) validateViaRoute(r *errorReporter, key ipvs.ServiceKey) {
	route := c.Route
	switch {
	case key.FWMark > 0 && !route.Addr.IsValid():
		r.errorf(c.at,
			`via = "service" needs addr here: virtual server %v is a firewall mark, which has no address to check`,
			key)
	case key.FWMark == 0 && route.Addr.IsValid():
		r.fieldErrorf(c.at, "addr",
			`field "addr": via = "service" uses the address of the virtual server, %v; leave out addr`,
			key)
	}

	switch {
	case key.Addr.Port() == 0 && route.Port == 0:
		r.errorf(c.at, `via = "service" needs port here: virtual server %v has none of its own`, key)
	case key.Addr.Port() != 0 && route.Port != 0:
		r.fieldErrorf(c.at, "port",
			`field "port": via = "service" uses the port of the virtual server, %v; leave out port`,
			key)
	}

	requireSameFamily := func(field string, addr netip.Addr) {
		if addr.IsValid() && ipvs.FamilyOf(addr) != key.Family {
			r.fieldErrorf(c.at, field, `field %q: %v is of another address family than virtual server %v`,
				field, addr, key)
		}
	}
	requireSameFamily("addr", route.Addr)
	requireSameFamily("source", route.Source)
}
