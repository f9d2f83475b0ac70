package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/ipvs"
)

const (
	hideFromARP     = "sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2"
	listenOn        = "The application must listen on %v, or on all addresses."
	floatingGateway = "With several directors, the gateway must be an address that moves with the VIP."

	firstTable = 1000 // clear of the reserved routing tables
)

// A Setup is what a real server needs. Fields are added to its JSON form, never renamed.
type Setup struct {
	Commands []string `json:"commands"`
	Notes    []string `json:"notes"`
}

// ServerSetup returns what a real server needs for all its virtual servers, and whether it has any. The facts
// are those of [Inspect].
func ServerSetup(site Site, facts *Facts, host netip.Addr) (setup Setup, found bool) {
	setup.Commands = []string{}
	for _, s := range site.Proxied {
		for _, d := range s.Servers {
			if d.Addr.Addr() == host {
				found = true
				setup.note(listenOn, d.Addr)
				setup.note("The built-in proxy connects from the director's own address, so it needs no network setup on the server.")
			}
		}
	}
	for _, s := range site.Services {
		e := &ruleContext{Facts: facts, site: site, service: s}
		for _, d := range s.Servers {
			if d.Addr.Addr() != host {
				continue
			}
			found = true
			entrances := facts.entrances(s)
			if len(entrances) == 0 {
				setup.note("No firewall rule on this host names the VIPs of mark %d, so its commands are missing.", s.FWMark)
			}
			for _, at := range entrances {
				setup.add(path{at: at, server: d, route: facts.gatewayRoute(site, host)}, e)
			}
		}
	}
	return setup, found
}

// gatewayRoute returns the route to a server, with a floating address as its source if the subnet has one.
func (f *Facts) gatewayRoute(site Site, host netip.Addr) route {
	r := f.routeTo(host)
	var floating []netip.Addr
	for a := range site.Floating {
		if slices.ContainsFunc(f.subnets, func(subnet address) bool { return subnet.Contains(a) && subnet.Contains(host) }) {
			floating = append(floating, a)
		}
	}
	if len(floating) > 0 {
		r.source = slices.MinFunc(floating, netip.Addr.Compare)
	}
	return r
}

func (s *Setup) note(format string, args ...any) {
	s.Notes = appendNew(s.Notes, fmt.Sprintf(format, args...))
}

func (s *Setup) add(p path, e *ruleContext) {
	if p.at.Protocol == ipvs.UDP && e.site.servesWithoutNAT(p.host()) {
		s.note("The application must bind to %v for UDP. If it listens on all addresses, it may respond from another, and clients discard that.", p.target())
	} else {
		s.note(listenOn, p.target())
	}
	if p.route.kind == local {
		s.note("The server is this director, so it needs no network setup.")
		return
	}
	if p.server.Forward == ipvs.NAT && e.hasFullNAT(p) {
		s.note("The director applies source NAT to the clients of %v, so the server needs no route for them.", p.vip())
		return
	}
	commands := p.vipCommands()
	if p.server.Forward == ipvs.NAT {
		commands = p.gatewayCommands(e.site)
	}
	switch {
	case len(commands) == 0:
		s.note("The server is not adjacent to this host. Its responses must be routed through the director.")
	case p.server.Forward == ipvs.NAT:
		s.note(floatingGateway)
	case p.at.Protocol == ipvs.TCP && p.mtu() < ethernetMTU:
		commands = append(commands, p.clampMSS())
	}
	s.Commands = appendNew(s.Commands, commands...)
}

func appendNew(list []string, items ...string) []string {
	for _, item := range items {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

// gatewayCommands make a NAT server respond through the director. One that also responds from a VIP keeps its
// default route for that, since the director would drop such responses.
func (p path) gatewayCommands(site Site) []string {
	if p.route.gateway.IsValid() || !p.route.source.IsValid() {
		return nil
	}
	host := p.host()
	if !site.servesWithoutNAT(host) {
		return []string{ip(host, "route replace default via", p.route.source)}
	}
	responses := ip(host, "rule add from", host)
	if port := p.target().Port(); port != 0 && p.at.Protocol != 0 {
		responses = command(responses+" ipproto", int(p.at.Protocol)) + command(" sport", port)
	}
	return []string{ // the later rule comes first, and keeps the routes to nearer networks
		ip(host, "route replace default via", p.route.source, "table", firstTable),
		command(responses+" table", firstTable),
		responses + " table main suppress_prefixlength 0",
	}
}

// vipCommands set up a server without NAT. They can be repeated, and so also complete a partial setup.
func (p path) vipCommands() (all []string) {
	if p.vip().Is4() {
		all = append(all, hideFromARP)
	}
	if p.server.Forward != ipvs.Tunnel {
		return append(all, addAddress(hostPrefix(p.vip()), "lo"))
	}
	device, create := p.tunnelDevice()
	all = append(all, create...)
	all = append(all, command("ip link set dev", device, "up"), addAddress(hostPrefix(p.vip()), device))
	if p.vip().Is4() { // the higher value counts, so this also reaches a tunnel interface of the operator's
		all = append(all, allLinks.ipv4("rp_filter").set(looseFilter))
	}
	return all
}

// tunnelDevice returns the interface that a tunnel module creates for packets from any sender.
func (p path) tunnelDevice() (device string, create []string) {
	tunnel := p.server.Encapsulation
	switch {
	case tunnel.Type == ipvs.GRE && p.host().Is4():
		device, create = "gre0", []string{"modprobe ip_gre"}
	case tunnel.Type == ipvs.GRE:
		device, create = "ip6gre0", []string{"modprobe ip6_gre"}
	case p.host().Is6():
		device, create = "ip6tnl0", []string{"modprobe ip6_tunnel", "ip -6 tunnel change ip6tnl0 mode any"}
	case p.vip().Is6():
		device, create = "sit0", []string{"modprobe sit"}
	default:
		device, create = "tunl0", []string{"modprobe ipip"}
	}
	if tunnel.Type == ipvs.GUE {
		module, listener := "fou", fmt.Sprintf("port %d gue", tunnel.Port)
		if p.host().Is6() {
			module, listener = "fou6", listener+" -6"
		}
		create = append(create, "modprobe "+module, command("ip fou show | grep -q", listener)+" || ip fou add "+listener)
	}
	return device, create
}

func (p path) clampMSS() string {
	rule := command(iptablesFor[p.at.Family]+" -t mangle -A OUTPUT -s", p.target().Addr())
	return command(rule+" -p tcp --tcp-flags SYN,RST SYN -j TCPMSS --set-mss", p.mss())
}
