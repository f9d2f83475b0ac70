package luaapi

import (
	"net/netip"

	"luavs/ipvs"
)

// ungroup returns checks with the parts of groups in place of the groups.
func ungroup(specs []*checkObject) (all []*checkObject) {
	for _, c := range specs {
		if c.group != nil {
			all = append(all, ungroup(c.group.parts)...)
		} else {
			all = append(all, c)
		}
	}
	return all
}

// validatePorts notes checks that would find every server down, because no port follows from the
// server.
func (ld *loader) validatePorts(d *declaredService) {
	noted := map[*checkObject]bool{}
	for _, rs := range d.servers {
		for _, c := range ungroup(rs.checks) {
			if noted[c] || c.ViaService || !c.takesPortOfServer() {
				continue
			}
			noted[c] = true
			switch {
			case rs.dest.Addr.IsValid() && rs.dest.Addr.Port() == 0:
				ld.note(c.at, nil, "this check needs port: real_server %s stands for all ports; write the one to check, such as port = 80", rs.dest.Addr)
			case d.service.Spec.Protocol == ipvs.SCTP:
				ld.note(c.at, nil, "this check needs port: it cannot speak SCTP; write the port on which the server answers over TCP or UDP")
			default:
				noted[c] = false
			}
		}
	}
}

// takesPortOfServer reports whether a check connects to the port of the server. Functions of the
// policy may, but are not judged.
func (c *checkObject) takesPortOfServer() bool {
	if c.defined != nil {
		return c.Route.Port == 0 && inLibrary("check."+c.defined.kind)
	}
	probe, connects := c.Probe.(interface {
		Asks(server netip.AddrPort) netip.AddrPort
	})
	return connects && probe.Asks(netip.AddrPortFrom(netip.IPv4Unspecified(), 1)).Port() == 1
}

// validateVia notes checks with via = "service" that cannot work for this virtual server.
func (ld *loader) validateVia(d *declaredService) {
	key := d.service.Spec.ServiceKey
	judged := map[*checkObject]bool{}
	for _, rs := range d.servers {
		for _, c := range ungroup(rs.checks) {
			if !c.ViaService {
				continue
			}
			if key.IsMonitor() {
				ld.note(c.at, []string{"via"}, `field "via": a monitor has no service that clients use; leave out via`)
				return
			}
			if !judged[c] {
				judged[c] = true
				ld.validateViaRoute(c, key)
			}
			if rs.dest.Addr.IsValid() && ipvs.FamilyOf(rs.dest.Addr.Addr()) != key.Family && !c.Source.IsValid() {
				ld.note(rs.at, nil, `real_server %s: its check has via = "service" and needs source: the virtual server is of another address family than the server, so no local address follows from it`, rs.dest.Addr)
			}
		}
	}
}

// validateViaRoute notes route fields that the check needs because the virtual server
// does not imply them, and fields that would have no effect.
func (ld *loader) validateViaRoute(c *checkObject, key ipvs.ServiceKey) {
	r := c.Route
	switch {
	case key.FWMark > 0 && !r.Addr.IsValid():
		ld.note(c.at, nil, `via = "service" needs addr here: virtual server %v is a firewall mark, which has no address to check`, key)
	case key.FWMark == 0 && r.Addr.IsValid():
		ld.note(c.at, []string{"addr"}, `field "addr": via = "service" uses the address of the virtual server, %v; leave out addr`, key)
	}
	switch {
	case key.Addr.Port() == 0 && r.Port == 0:
		ld.note(c.at, nil, `via = "service" needs port here: virtual server %v has none of its own`, key)
	case key.Addr.Port() != 0 && r.Port != 0:
		ld.note(c.at, []string{"port"}, `field "port": via = "service" uses the port of the virtual server, %v; leave out port`, key)
	}
	for name, a := range map[string]netip.Addr{"addr": r.Addr, "source": r.Source} {
		if a.IsValid() && ipvs.FamilyOf(a) != key.Family {
			ld.note(c.at, []string{name}, `field %q: %v is of another address family than virtual server %v`, name, a, key)
		}
	}
}
