package policy

import (
	"fmt"
	"slices"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
)

// proxyProtocols has the values of the field proxy_protocol of a virtual server.
var proxyProtocols = map[string]ipvs.ProxyProtocol{
	"v1":   ipvs.ProxyProtocolV1,
	"v2":   ipvs.ProxyProtocolV2,
	"none": ipvs.ProxyProtocolNone,
}

// readProxyProtocol reads the field proxy_protocol of a virtual server. Without it, the daemon's flag decides.
func readProxyProtocol(f *args.Fields, key ipvs.ServiceKey, forIPVS bool) ipvs.ProxyProtocol {
	version := f.Enum(proxyField, "", "v1", "v2", "none")
	switch {
	case version == "":
	case forIPVS:
		f.Mistake(proxyField, "IPVS sends no header, because its servers see the client's address; "+
			"give luavs the flag --dataplane proxy, or leave out the field")
	case key.Protocol != ipvs.TCP:
		f.Mistake(proxyField, "is for a virtual server with a TCP port")
	}
	return proxyProtocols[version]
}

// inspectProxyHeaders adds a hint for each check that connects to the clients' port without the header that the clients'
// connections have. A server that requires the header would fail such a check. It is no error, because some servers
// accept connections with and without one.
func (h *hintList) inspectProxyHeaders(d *declaredService) {
	version := d.service.Spec.ProxyProtocol
	if version == ipvs.ProxyProtocolDefault || version == ipvs.ProxyProtocolNone {
		return
	}
	checks := slices.Clone(d.checks)
	for _, rs := range d.servers {
		checks = append(checks, rs.checks...)
	}
	for _, c := range flattenChecks(checks) {
		usesClientsPort := c.takesPortOfServer() && !c.Route.Addr.IsValid() && !c.usesUDP()
		if usesClientsPort && !c.sendsProxyHeader {
			h.add(c.at, fmt.Sprintf("this check sends no PROXY header to a port that gets one from %s; "+
				"add proxy_protocol = %q to the check", d.service.Name, version))
		}
	}
}
