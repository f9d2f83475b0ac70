package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/cmd/luavs/doctor/packet"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/ipvs"
)

type (
	change  = func(*scene)
	changes = []change
)

// A ruleCase is a working director after some changes, and its findings. They may be followed by a colon and a
// part of their evidence or their fixes, or by ": advice " and a part of the advice of findings that have no fix.
type ruleCase struct {
	name    string
	changes changes
	want    string
}

func examineAll(t *testing.T, cases []ruleCase) {
	t.Helper()
	for _, c := range cases {
		s := newScene()
		for _, change := range c.changes {
			change(s)
		}
		s.compareWithDaemon(t, c.name)
		var got, details []string
		advice, hasFix := "", false
		for _, f := range WithoutGuesses(Examine(s.site, s.Facts)) {
			if f.Severity != Unexamined {
				got = append(got, fmt.Sprintf("%s %s", f.Severity, f.Name))
				details = slices.Concat(details, []string{f.Evidence}, f.Fix)
				advice, hasFix = advice+f.Advice, hasFix || len(f.Fix) > 0
			}
		}
		want, detail, _ := strings.Cut(c.want, ": ")
		if part, isAdvice := strings.CutPrefix(detail, "advice "); isAdvice && !hasFix {
			details, detail = []string{advice}, part
		}
		if strings.Join(got, ", ") != want || !strings.Contains(strings.Join(details, "\n"), detail) {
			t.Errorf("%s: got %q with %q, want %q", c.name, got, details, c.want)
		}
	}
}

var (
	router    = netip.MustParseAddr("10.0.0.254")
	client    = netip.MustParseAddr("172.16.0.1")
	serverMAC = packet.MAC{1}
	otherMAC  = packet.MAC{2}

	dr     = (*scene).useDR
	noVIP  = (*scene).loseVIP
	marked = (*scene).useMark
)

func set(name sysctl, value int) change { return func(s *scene) { s.sysctls[name] = value } }

// set4 sets an IPv4 sysctl of an interface.
func set4(device, name string, value int) change { return set(link{name: device}.ipv4(name), value) }

// spare takes the server out of rotation, while another one serves.
func spare(s *scene) {
	s.service.Servers[0].Weight = 0
	s.addServer(1)
}

// parked moves the VIP to lo.
func parked(s *scene) {
	s.addresses[s.vip] = address{Prefix: hostPrefix(s.vip), link: link{name: "lo", loopback: true, up: true, carrier: true}}
}

func tunnel(e ipvs.Encapsulation) change {
	return func(s *scene) { s.service.Servers[0].Forward, s.service.Servers[0].Encapsulation = ipvs.Tunnel, e }
}

// worked lets the daemon remember the VIP or the rule, and the route to the server.
func worked(s *scene) {
	s.site.Past = Past{}
	for _, n := range []need{needOfVIP(s.vip), needOfMark(s.service.ServiceKey), needOfRoute(s.server)} {
		s.site.Past[n] = status.Precedent{Finding: n.finding, Subject: n.subject}
	}
}

var sentClients = inKernel(ipvs.DestinationEntry{Destination: ipvs.Destination{Weight: 1}, Stats: ipvs.Stats{Connections: 1}})

func hasClients(s *scene) { s.service.Load.Busy = true }
func vrrpBackup(s *scene) { s.useVRRP(false) }
func named(s *scene)      { s.site.Clients = []netip.Addr{client} }

func ipv6(s *scene) {
	s.vip = netip.MustParseAddr("fd00::1")
	s.service.ServiceKey, s.table = ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(s.vip, 80)), nil
	s.routes[lookup{to: s.vip}] = route{kind: unicast, link: s.front}
	s.assign(address{Prefix: netip.PrefixFrom(s.vip, 64), link: s.front})
}

// answerForVIP says which other hosts answer neighbour requests for the VIP.
func answerForVIP(macs ...packet.MAC) change {
	return func(s *scene) { s.owners[neighbour{s.front.index, s.vip}] = macs }
}

func routerHas(mac packet.MAC) change {
	return func(s *scene) {
		s.routes[lookup{to: remoteClient[ipvs.INET]}] = route{kind: unicast, link: s.front, gateway: router}
		s.owners[neighbour{s.front.index, router}] = []packet.MAC{mac}
	}
}

func toServer(edit func(*route)) change {
	return func(s *scene) {
		r := s.routeTo(s.server)
		edit(&r)
		s.routes[lookup{to: s.server}] = r
	}
}

var behindRouter = toServer(func(r *route) { r.gateway = netip.MustParseAddr("192.168.0.253") })

func inKernel(all ...ipvs.DestinationEntry) change {
	return func(s *scene) {
		entry := ipvs.Entry{Destinations: slices.Clone(all)}
		for i := range all {
			entry.Destinations[i].Addr = netip.AddrPortFrom(s.server, uint16(80+i))
		}
		s.table[s.service.ServiceKey], s.service.Load = entry, LoadOf(&entry)
	}
}

func counted(edit func(*ipvs.DestinationEntry)) change {
	return func(s *scene) { edit(&s.table[s.service.ServiceKey].Destinations[0]) }
}

func TestRulesOfTheTable(t *testing.T) {
	server := func(weight int, limit, active, inactive uint32) ipvs.DestinationEntry {
		return ipvs.DestinationEntry{Destination: ipvs.Destination{Weight: weight, UpperThreshold: limit}, Active: active, Inactive: inactive}
	}
	drained, full := server(0, 0, 0, 0), server(1, 10, 6, 4)
	lacks := func(module string) change {
		return func(s *scene) { s.missingModules = map[string]string{module: "modprobe does not find it"} }
	}
	neighbours := func(family ipvs.Family, n int) change {
		return func(s *scene) { s.learned = map[ipvs.Family]int{family: n} }
	}
	syncs := func(s *scene) { s.syncDaemons = []ipvs.Daemon{{Role: ipvs.Backup}} }
	backupOnly := (*scene).useBackupOnly
	examineAll(t, []ruleCase{
		{"only weight 0", changes{inKernel(drained, drained)}, "problem no-server: weight above 0"},
		{"weight 0, below its limit", changes{inKernel(server(0, 10, 0, 0))}, "problem no-server: weight above 0"},
		{"one has a weight", changes{inKernel(drained, server(1, 0, 99, 0))}, ""},
		{"at the limit", changes{inKernel(full, drained)}, "problem no-server: connection limit"},
		{"just below the limit", changes{inKernel(full, server(1, 10, 5, 4))}, ""},
		{"a backup without servers", changes{inKernel(drained), noVIP, vrrpBackup}, "hint no-server"},

		{"no scheduler module", changes{lacks("ip_vs_sh")}, "problem module-missing: ip_vs_sh"},
		{"no engine module", changes{lacks("ip_vs_pe_sip"), func(s *scene) { s.service.PE = "sip" }}, "problem module-missing: ip_vs_pe_sip"},
		{"an unused module", changes{lacks("ip_vs_mh")}, ""},

		{"drop_packet waits", changes{set(vsDropPacket, 1)}, ""},
		{"drop_packet drops", changes{set(vsDropPacket, 2)}, "problem drop-packet: drop_packet=0"},
		{"conntrack at 89%", changes{set(conntrackMax, 100), set(conntrackCount, 89)}, ""},
		{"conntrack at 90%", changes{set(conntrackMax, 100), set(conntrackCount, 90)}, "hint conntrack-full: max=65536"},
		{"conntrack at 99%", changes{set(conntrackMax, 100_000), set(conntrackCount, 99_000)}, "problem conntrack-full: max=200000"},
		{"conntrack without a limit", changes{set(conntrackCount, 99)}, ""},
		{"8 connections per bucket", changes{hashed(8<<12, 1<<12)}, ""},
		{"9 connections per bucket", changes{hashed(9<<12, 1<<12)}, "hint conn-tab-bits: conn_tab_bits=18"},
		{"more connections than the package expects", changes{hashed(500_000, 1<<12)}, "hint conn-tab-bits: conn_tab_bits=19"},
		{"millions of connections", changes{hashed(9<<20, 1<<18)}, "hint conn-tab-bits: conn_tab_bits=20"},
		{"the largest hash table", changes{hashed(9<<20, 1<<20)}, ""},
		{"an unknown number of buckets", changes{hashed(9<<20, 0)}, ""},
		{"neighbours at 89%", changes{set(ipv4Neighbours, 100), neighbours(ipvs.INET, 89)}, ""},
		{"IPv6 neighbours at 90%", changes{set(ipv6Neighbours, 100), neighbours(ipvs.INET6, 90)}, "hint neighbour-table-full: thresh3=200"},

		{"sh with one heavy server", changes{func(s *scene) { s.service.Servers[0].Weight = 999; s.addServer(0) }}, ""},
		{"mh with heavy servers", changes{func(s *scene) { s.service.Scheduler = "mh"; s.addServer(999) }}, ""},

		{"backup_only on a master", changes{backupOnly}, "problem backup-only: backup_only=0"},
		{"a sync daemon alone", changes{syncs}, ""},
		{"backup_only without the VIP", changes{backupOnly, noVIP, answerForVIP(otherMAC)}, ""},
		{"backup_only, and the VIP on lo", changes{backupOnly, parked}, "hint backup-only"},
		{"the same on a VRRP backup", changes{backupOnly, parked, vrrpBackup}, ""},
		{"the same on a VRRP master", changes{backupOnly, parked, func(s *scene) { s.useVRRP(true) }}, "problem backup-only"},
		{"the other DR server is out", changes{(*scene).shareServers, func(s *scene) { s.service.Servers[0].Weight = 0 }}, ""},
		{"no virtual server", changes{set(vsDropPacket, 2), func(s *scene) { s.site.Services = nil }}, ""},
	})
}

func TestRulesOfTheVIP(t *testing.T) {
	dadFailed := func(s *scene) {
		s.addresses[s.vip] = address{Prefix: netip.PrefixFrom(s.vip, 64), link: s.front, dadFailed: true}
	}
	loopback := func(s *scene) {
		s.vip = netip.MustParseAddr("127.0.0.1")
		s.service.ServiceKey, s.table = ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(s.vip, 80)), nil
		parked(s)
	}
	hasLinks := func(s *scene) { s.links = map[int]link{s.front.index: s.front} }
	noIPv6 := set(link{name: "eth0"}.ipv6("disable_ipv6"), 1)
	hasBackLink := func(s *scene) { s.links = map[int]link{s.front.index: s.front, s.back.index: s.back} }
	noSubnet := func(s *scene) { s.subnets = nil }
	noIPv6AtBack := set(link{name: "eth1.7"}.ipv6("disable_ipv6"), 1)
	noProxy := func(s *scene) { s.sysctls[s.front.ipv6("proxy_ndp")], s.sysctls[allLinks.ipv6("proxy_ndp")] = 0, 0 }
	serverAnswers := func(s *scene) { s.owners[neighbour{s.back.index, s.vip}] = []packet.MAC{serverMAC} }
	oneNetwork := func(s *scene) {
		toServer(func(r *route) { r.link = s.front })(s)
		s.owners[neighbour{s.front.index, s.server}] = []packet.MAC{serverMAC}
	}
	examineAll(t, []ruleCase{
		{"nobody has ever had it", changes{noVIP, answerForVIP()}, "problem vip-missing: no host answers"},
		{"clients arrive without it", changes{worked, noVIP, answerForVIP(), hasClients}, ""},
		{"nobody has it any more", changes{worked, noVIP, answerForVIP()}, "problem vip-missing: 10.0.0.1/32 dev eth0"},
		{"no VRRP master", changes{worked, noVIP, answerForVIP(), vrrpBackup}, "hint vip-missing"},
		{"a local route", changes{noVIP, func(s *scene) { s.routes[lookup{to: s.vip}] = route{kind: local} }}, ""},
		{"a duplicate address", changes{ipv6, dadFailed}, "problem vip-dad-failed"},
		{"IPv6 is off", changes{ipv6, hasLinks, noIPv6, noVIP}, "hint ipv6-disabled, hint vip-missing: disable_ipv6=0"},
		{"IPv6 is off on another interface", changes{ipv6, hasBackLink, noIPv6AtBack, noVIP}, "hint vip-missing"},
		{"which may be that of a routed VIP", changes{ipv6, hasBackLink, noIPv6AtBack, noVIP, noSubnet}, "hint ipv6-disabled, hint vip-missing"},
		{"IPv6 is on", changes{ipv6, hasLinks, noVIP}, "hint vip-missing"},
		{"IPv6 is not needed", changes{hasLinks, noIPv6, noVIP}, "hint vip-missing"},
		{"its interface is down", changes{func(s *scene) { s.subnets[0].link.up = false }}, "problem interface-down: ip link set dev eth0 up"},

		{"a loopback VIP", changes{loopback}, "problem server-address: loopback address 127.0.0.1"},

		{"NOARP", changes{func(s *scene) { s.subnets[0].link.noARP = true }}, "hint vip-unanswered: arp on"},
		{"arp_ignore 8", changes{set4("all", "arp_ignore", 8)}, "hint vip-unanswered: all.arp_ignore=0"},
		{"arp_ignore 1", changes{set4("eth0", "arp_ignore", 1)}, ""},
		{"on lo", changes{parked}, ""},
		{"on lo, with arp_ignore 1", changes{parked, set4("eth0", "arp_ignore", 1)}, "hint vip-unanswered"},
		{"on lo, with arp_ignore 2", changes{parked, set4("all", "arp_ignore", 2)}, "hint vip-unanswered"},
		{"on lo of a VRRP backup", changes{parked, set4("all", "arp_ignore", 1), vrrpBackup}, "hint vip-unanswered: advice luavs status"},
		{"on lo, and the master answers", changes{parked, set4("all", "arp_ignore", 1), answerForVIP(otherMAC)}, ""},
		{"IPv6 on its interface", changes{ipv6, noProxy}, ""},
		{"IPv6 on lo", changes{ipv6, parked, noProxy}, "hint vip-unanswered"},
		{"IPv6 on lo, with a proxy", changes{ipv6, parked, noProxy, set(allLinks.ipv6("proxy_ndp"), 1)}, ""},

		{"a router with proxy ARP", changes{routerHas(otherMAC), answerForVIP(otherMAC)}, "hint vip-conflict"},
		{"a DR server answers clients", changes{dr, oneNetwork, answerForVIP(serverMAC)}, "problem server-answers-arp: arp_ignore=1"},
		{"a NAT server does", changes{oneNetwork, answerForVIP(serverMAC)}, "problem vip-conflict"},
		{"a DR server answers elsewhere", changes{dr, serverAnswers}, "hint server-answers-arp"},
		{"it answers a VRRP backup", changes{(*scene).serveAsBackup, vrrpBackup}, ""},
		{"it answers a VRRP master", changes{(*scene).serveAsBackup, func(s *scene) { s.useVRRP(true) }}, "hint server-answers-arp"},
		{"it answers a backup that has the VIP on eth0", changes{dr, serverAnswers, vrrpBackup}, "hint server-answers-arp"},
	})
}

func TestRulesOfRoutes(t *testing.T) {
	kind := func(k routeKind) change { return toServer(func(r *route) { *r = route{kind: k} }) }
	rejects := func(s *scene) {
		s.rejects = []tableRoute{
			{blackhole, netip.MustParsePrefix("192.168.0.0/24"), 254}, {blackhole, netip.MustParsePrefix("192.0.0.0/8"), 254},
			{blackhole, netip.MustParsePrefix("192.168.0.9/32"), 254}, {prohibit, netip.MustParsePrefix("192.168.0.1/32"), 254},
		}
	}
	adjacent := func(s *scene) { s.assign(address{Prefix: netip.MustParsePrefix("192.168.0.254/24"), link: s.back}) }
	noCarrier := toServer(func(r *route) { r.link.carrier = false })
	pinned := func(mac packet.MAC) change {
		return func(s *scene) { s.pinned = map[neighbour]packet.MAC{{s.back.index, s.server}: mac} }
	}
	silent := func(s *scene) { s.owners[neighbour{s.back.index, s.server}] = nil }
	noWayBack := func(s *scene) { s.routes[s.wayBack(s.vip, client)] = route{kind: noRoute} }
	backThrough := func(name string) change {
		return func(s *scene) {
			s.routes[s.wayBack(s.vip, client)] = route{kind: unicast, link: map[string]link{"eth0": s.front, "eth1.7": s.back, "unplugged": {up: true}}[name]}
		}
	}
	banned := func(s *scene) {
		s.routes[s.wayBack(s.vip, client)] = route{kind: blackhole}
		s.rejects = []tableRoute{{blackhole, netip.MustParsePrefix("172.16.0.0/24"), 254}}
	}
	fromServer := func(k routeKind) change {
		return func(s *scene) { s.routes[s.pathsOf(*s.service)[0].responseTo(client)] = route{kind: k} }
	}
	oneNetwork := func(s *scene) { s.routes[lookup{to: remoteClient[ipvs.INET]}] = s.routeTo(s.server) }
	redirects, off := set4("all", "send_redirects", 1), set4("eth1.7", "forwarding", 0)
	guards := func(match string) change { return iptables("filter", "FORWARD", match+" -i eth0 -o eth1.7 -j DROP") }
	thirdLink := func(s *scene) { s.links = map[int]link{4: {index: 4, name: "eth2", up: true}} }
	onLink := func(up bool) change {
		return func(s *scene) {
			s.assign(address{Prefix: netip.MustParsePrefix("192.168.0.254/24"), link: link{index: 4, name: "eth2", up: up, carrier: up}})
		}
	}
	examineAll(t, []ruleCase{
		{"never a route", changes{kind(noRoute)}, "hint no-route-to-server"},
		{"but clients", changes{sentClients, kind(noRoute)}, "problem no-route-to-server"},
		{"a lost route", changes{worked, kind(noRoute)}, "problem no-route-to-server: there is no route"},
		{"no route to the only server, which is down", changes{worked, kind(noRoute), func(s *scene) { s.service.Servers[0].Weight = 0 }}, "problem no-route-to-server"},
		{"a blackhole", changes{kind(blackhole), rejects, adjacent}, "problem no-route-to-server: route del blackhole 192.168.0.0/24"},
		{"one that may cover a lost route", changes{kind(blackhole), rejects}, "problem no-route-to-server: advice route del blackhole 192.168.0.0/24"},
		{"a routing rule", changes{kind(unreachable), rejects}, "problem no-route-to-server: routing rule"},
		{"no carrier", changes{noCarrier}, "problem interface-down: eth1.7 has no carrier"},
		{"no carrier to a spare", changes{noCarrier, spare}, "hint interface-down"},
		{"NAT behind a router", changes{behindRouter}, ""},
		{"DR behind a router", changes{behindRouter, dr}, "problem server-not-on-link"},
		{"a DR spare behind a router", changes{behindRouter, dr, spare}, "hint server-not-on-link"},
		{"DR through the server itself", changes{dr, toServer(func(r *route) { r.gateway = netip.MustParseAddr("192.168.0.1") })}, ""},

		{"a wrong permanent entry", changes{pinned(otherMAC)}, "problem neighbour-wrong: neigh del 192.168.0.1"},
		{"that of a spare", changes{pinned(otherMAC), spare}, "hint neighbour-wrong"},
		{"a right permanent entry", changes{pinned(serverMAC)}, ""},
		{"a permanent entry needs no answer", changes{pinned(otherMAC), silent}, ""},
		{"a silent server with clients", changes{sentClients, silent}, "problem neighbour-silent"},
		{"which it serves", changes{sentClients, silent, clientServed}, "hint neighbour-silent"},
		{"a silent spare", changes{sentClients, silent, spare}, "hint neighbour-silent"},
		{"silent before any check", changes{sentClients, silent, func(s *scene) { s.table = nil }}, "hint neighbour-silent"},

		{"forwarding off on the interface", changes{off}, "problem forwarding-off: advice eth1/7.forwarding=1"},
		{"forwarding off everywhere", changes{off, set(ipv4Forward, 0)}, "problem forwarding-off: advice ip_forward=1"},
		{"the daemon reads no firewall", changes{off, func(s *scene) { s.inspection = nil }}, "problem forwarding-off: advice banned"},
		{"a firewall guards the servers", changes{off, guards("")}, "problem forwarding-off: forwarding=1"},
		{"from some clients", changes{off, guards("-s 172.16.0.0/24")}, "problem forwarding-off: advice banned"},
		{"but not a third network", changes{off, guards(""), thirdLink}, "problem forwarding-off: advice banned"},
		{"forwarding on the interface alone", changes{set4("eth1.7", "forwarding", 1), set(ipv4Forward, 0)}, ""},
		{"IPv6 forwarding off", changes{ipv6, set(ipv6Forward, 0)}, "problem forwarding-off: advice ipv6.conf.all.forwarding=1"},
		{"IPv6 forwarding forced", changes{ipv6, set(ipv6Forward, 0), set(link{name: "eth1.7"}.ipv6("force_forwarding"), 1)}, ""},

		{"no route to a named client", changes{named, noWayBack}, "problem no-route-to-client"},
		{"which is served all the same", changes{named, noWayBack, clientServed}, "hint no-route-to-client"},
		{"until it waits", changes{named, noWayBack, clientServed, clientWaits}, "problem no-route-to-client"},
		{"a banned one", changes{named, banned}, "problem no-route-to-client: advice route del blackhole 172.16.0.0/24"},
		{"a route only from the VIP", changes{named, backThrough("eth0"), fromServer(noRoute)}, "problem no-route-to-client: advice rule add from 192.168.0.1"},
		{"and from the server", changes{named, backThrough("eth0"), fromServer(unicast)}, ""},
		{"DR needs none", changes{named, noWayBack, dr}, ""},
		{"unless it filters", changes{named, noWayBack, dr, set4("eth0", "rp_filter", 2)}, "problem no-route-to-client: rp_filter is 2"},
		{"a strict filter", changes{named, backThrough("eth1.7"), set4("all", "rp_filter", 1)}, "problem rp-filter: advice eth0.rp_filter=2"},
		{"the higher value counts", changes{named, backThrough("eth1.7"), set4("all", "rp_filter", 1), set4("eth0", "rp_filter", 2)}, ""},
		{"a symmetric route", changes{named, backThrough("eth0"), set4("all", "rp_filter", 1)}, ""},

		{"redirects on two networks", changes{redirects, routerHas(otherMAC)}, ""},
		{"redirects under DR", changes{redirects, oneNetwork, dr}, ""},
		{"one network without redirects", changes{oneNetwork}, ""},
		{"the subnet has lost its route", changes{worked, onLink(true), kind(noRoute)}, "problem no-route-to-server: 192.168.0.0/24 dev eth2"},
		{"its interface is down", changes{onLink(false), kind(noRoute)}, "problem interface-down: eth2 is down"},
		{"a router stands in", changes{onLink(false), behindRouter}, "hint interface-down"},
		{"but not for DR", changes{onLink(false), behindRouter, dr}, "problem interface-down"},
		{"DR makes a detour", changes{onLink(true), behindRouter, dr}, "problem server-not-on-link: 192.168.0.1/32 dev eth2"},
		{"no carrier to a client", changes{named, backThrough("unplugged")}, "problem interface-down"},
	})
}

// probed gives the replies to probes: at the server's own address, forwarded, and from the clients' side.
func probed(control, forwarded, outside packet.Reply) change {
	return func(s *scene) {
		s.assign(address{Prefix: netip.MustParsePrefix("10.0.0.2/24"), link: s.front})
		t := s.trialOf(s.pathsOf(*s.service)[0])
		s.replies = map[packet.SYN]packet.Reply{t.control: control, t.outside: outside}
		s.replies[t.forwarded] = forwarded // under NAT, it is the same probe as control
	}
}

// connects adds the connections of some clients, later than all others.
func connects(halfOpen bool, clients ...netip.Addr) change {
	return func(s *scene) {
		all := s.connections.attempts[s.server]
		for _, from := range clients {
			all = append(all, attempt{client: from, virtual: s.service.Addr, serverPort: 80, halfOpen: halfOpen, lastPacket: time.Unix(int64(len(all)), 0)})
		}
		s.connections.attempts = map[netip.Addr][]attempt{s.server: all}
	}
}

var (
	clientServed = connects(false, client)
	clientWaits  = connects(true, client, client)
	clientsWait  = connects(true, client, client.Next())
)

// also adds a virtual server on port 81 with the same server.
func also(forward ipvs.ForwardMethod) change {
	return func(s *scene) {
		key := ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(s.vip, 81))
		d := ipvs.Destination{Addr: netip.AddrPortFrom(s.server, 81), Weight: 1, Forward: forward}
		s.site.Services = append(s.site.Services, Service{Name: "other", Service: ipvs.Service{ServiceKey: key}, Servers: []ipvs.Destination{d}})
		s.service = &s.site.Services[0]
		s.table[key] = ipvs.Entry{Destinations: []ipvs.DestinationEntry{{Destination: d}}}
	}
}

var alsoDR = also(ipvs.Direct)

func TestRulesOfServers(t *testing.T) {
	none, refused := packet.Reply{}, packet.Reply{Refused: true}
	direct, around := packet.Reply{Accepted: true, LastHop: serverMAC}, packet.Reply{Accepted: true, LastHop: otherMAC}
	offers := func(mss int) change { return probed(around, around, packet.Reply{Accepted: true, MSS: mss}) }
	responds := counted(func(d *ipvs.DestinationEntry) { d.Stats.OutPacketRate = 1 })
	mtu := func(n int) change { return toServer(func(r *route) { r.mtu = n }) }
	ipip, acceptsLocal := tunnel(ipvs.Encapsulation{}), set4("all", "accept_local", 1)
	examineAll(t, []ruleCase{
		{"NAT works", changes{probed(direct, direct, direct)}, ""},
		{"DR works", changes{dr, probed(direct, direct, around)}, ""},
		{"a spare refuses", changes{spare, probed(refused, refused, refused)}, "hint server-refuses"},
		{"it refuses only the director", changes{probed(refused, refused, direct)}, ""},

		{"no VIP, or an allowlist", changes{dr, probed(direct, none, none)}, "hint server-ignores-vip: 10.0.0.1/32 dev lo"},
		{"no VIP on a spare", changes{dr, spare, clientsWait, probed(direct, none, none)}, "hint server-ignores-vip"},
		{"but it has clients", changes{dr, clientServed, probed(direct, none, none)}, ""},
		{"it resets only the director", changes{dr, clientServed, probed(direct, refused, refused)}, ""},
		{"one client waits", changes{dr, clientWaits, probed(direct, none, none)}, "hint server-ignores-vip"},
		{"the named client waits", changes{dr, named, clientWaits, probed(direct, none, none)}, "problem server-ignores-vip"},
		{"several wait", changes{dr, clientServed, clientsWait, probed(direct, none, none)}, "problem server-ignores-vip"},

		{"another gateway", changes{probed(direct, direct, around)}, "hint server-gateway: advice default via 192.168.0.254"},
		{"and clients wait", changes{clientsWait, probed(direct, direct, none)}, "problem server-gateway: default via 192.168.0.254"},
		{"for a server that also serves DR", changes{clientsWait, alsoDR, probed(direct, direct, none)}, "problem server-gateway: 192.168.0.254 table 1000"},
		{"for another reason", changes{clientsWait, (*scene).blockResponses, probed(direct, direct, none)}, "problem forwarding-off"},
		{"but clients are served", changes{clientServed, probed(direct, direct, around)}, ""},
		{"but responses pass", changes{responds, probed(direct, direct, none)}, ""},
		{"the master is the gateway", changes{noVIP, vrrpBackup, probed(direct, direct, none)}, ""},

		{"DR through the director", changes{dr, probed(direct, direct, direct)}, "hint accept-local"},
		{"which accepts that", changes{dr, acceptsLocal, probed(direct, direct, direct)}, ""},
		{"but filters", changes{dr, acceptsLocal, set4("all", "rp_filter", 1), probed(direct, direct, direct)}, "hint accept-local"},
		{"or does not forward", changes{dr, acceptsLocal, (*scene).blockResponses, probed(direct, direct, direct)}, "hint forwarding-off"},

		{"a small MTU", changes{mtu(1499)}, "hint mtu: --set-mss 1459"},
		{"clients have it too", changes{mtu(1400), func(s *scene) { s.addresses[s.vip] = address{link: link{mtu: 1400}} }}, ""},
		{"IPIP fits", changes{ipip, mtu(1520)}, ""},
		{"IPIP does not", changes{ipip, mtu(1519)}, "hint mtu: only 1499"},
		{"GRE", changes{tunnel(ipvs.Encapsulation{Type: ipvs.GRE})}, "hint mtu: only 1476"},
		{"GRE with a checksum", changes{tunnel(ipvs.Encapsulation{Type: ipvs.GRE, Flags: ipvs.TunnelChecksum})}, "hint mtu: only 1472"},
		{"GUE", changes{tunnel(ipvs.Encapsulation{Type: ipvs.GUE, Flags: ipvs.TunnelChecksum})}, "hint mtu: only 1468"},
		{"GUE with a remote checksum", changes{tunnel(ipvs.Encapsulation{Type: ipvs.GUE, Flags: ipvs.TunnelRemoteChecksum})}, "hint mtu: only 1460"},
		{"the server clamps its MSS", changes{ipip, offers(1440)}, ""},
		{"it does not say", changes{ipip, probed(direct, none, none)}, "hint server-ignores-vip"},
		{"not enough", changes{ipip, offers(1441)}, "hint mtu"},
	})
}

func TestRulesOfFirewallMarks(t *testing.T) {
	other := netip.MustParseAddr("10.9.0.1")
	marks := func(network string) change {
		return func(s *scene) {
			d := firewall.Destination{Network: netip.MustParsePrefix(network), Example: ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(other, 80))}
			s.marked, s.unmarked = map[ipvs.ServiceKey][]firewall.Destination{s.service.ServiceKey: {d}}, nil
		}
	}
	routes := func(to netip.Addr, kind routeKind) change {
		return func(s *scene) { s.routes[lookup{to: to, mark: 7}] = route{kind: kind} }
	}
	network, loops := marks("10.9.0.0/24"), routes(newScene().server, local)
	examineAll(t, []ruleCase{
		{"no rule, but clients", changes{marked, worked, hasClients}, "hint mark-not-set"},
		{"no rule on a backup", changes{marked, worked, vrrpBackup}, "hint mark-not-set"},
		{"no rule on a master", changes{marked, worked, func(s *scene) { s.useVRRP(true) }}, "problem mark-not-set"},
		{"no local route", changes{marked, network, routes(other, unicast)}, "hint mark-not-local: fwmark 7 table 1007"},
		{"a local route", changes{marked, network, routes(other, local)}, ""},
		{"an own address in the network", changes{marked, marks("10.0.0.0/8"), routes(other, unicast)}, ""},
		{"VRRP brings the address", changes{marked, network, routes(other, unicast), func(s *scene) { s.site.Floating = map[netip.Addr]bool{other: false} }}, ""},
		{"the route captures a server", changes{marked, network, loops, set(vsConntrack, 1)}, "hint mark-loops"},
		{"not without conntrack", changes{marked, network, loops}, ""},
		{"nor under DR", changes{marked, network, loops, set(vsConntrack, 1), dr}, ""},
	})
}

func TestRulesOfTheNextBoot(t *testing.T) {
	type settings = map[sysctl]string
	boots := func(loadsIPVS bool, all settings) change {
		return func(s *scene) { s.boot = &bootSettings{sysctls: all, loadsIPVS: loadsIPVS} }
	}
	const pattern = "net/ipv4/conf/*/accept_local"
	accepts, own := set4("eth1.7", "accept_local", 1), newScene().back.ipv4("accept_local")
	examineAll(t, []ruleCase{
		{"NAT needs forwarding", changes{boots(true, nil)}, "hint sysctl-not-persistent: ip_forward=1"},
		{"it is set", changes{boots(false, settings{ipv4Forward: "1"})}, ""},
		{"to another value", changes{boots(true, settings{ipv4Forward: "0"})}, "hint sysctl-not-persistent"},
		{"DR does not need it", changes{dr, boots(true, nil)}, ""},
		{"a pattern", changes{dr, accepts, boots(true, settings{pattern: "1"})}, ""},
		{"a name overrides a pattern", changes{dr, accepts, boots(true, settings{pattern: "1", own: "0"})}, "hint sysctl-not-persistent"},
		{"the module comes too late", changes{dr, set(vsConntrack, 1), boots(false, settings{vsConntrack: "1"})}, "hint sysctl-not-persistent: echo ip_vs"},
		{"IPv6", changes{ipv6, set(ipv6Forward, 1), boots(true, nil)}, "hint sysctl-not-persistent: ipv6.conf.all.forwarding=1"},
		{"one interface", changes{set(ipv4Forward, 0), set4("eth1.7", "forwarding", 1), boots(true, nil)}, "hint sysctl-not-persistent: eth1/7.forwarding=1"},
	})
}

// on moves the virtual server to another protocol and port.
func on(protocol ipvs.Protocol, port uint16) change {
	return func(s *scene) {
		s.service.ServiceKey, s.table = ipvs.AddrKey(protocol, netip.AddrPortFrom(s.vip, port)), nil
		s.service.Servers[0].Addr = netip.AddrPortFrom(s.server, port)
	}
}

func TestRulesOfProtocols(t *testing.T) {
	dns, syslog, unknown, ftp := on(ipvs.UDP, 53), on(ipvs.UDP, 514), on(ipvs.UDP, 9999), on(ipvs.TCP, 21)
	off := (*scene).blockResponses
	onePacket := func(s *scene) { s.service.OnePacket = true }
	inDaemon := func(s *scene) { s.inspection = nil }
	helper := func(s *scene) { s.ftpHelper = true }
	announced := func(s *scene) { s.site.Floating = map[netip.Addr]bool{s.vip: true} }
	sctp, strictSCTP := on(ipvs.SCTP, 3868), set(vsSloppySCTP, 0)
	secondVIP := func(port uint16) change {
		return func(s *scene) {
			key := ipvs.AddrKey(ipvs.SCTP, netip.AddrPortFrom(s.vip.Next(), port))
			s.site.Services = append(s.site.Services, Service{Name: "second", Service: ipvs.Service{ServiceKey: key}})
		}
	}
	silenced := func(s *scene) { s.service.Silence = problem.Silence{"forwarding-off"} }
	examineAll(t, []ruleCase{
		{"DNS without forwarding", changes{dns, off}, "problem forwarding-off"},
		{"syslog needs none", changes{syslog, off, iptables("filter", "FORWARD", "-j DROP")}, ""},
		{"another protocol may", changes{unknown, off}, "hint forwarding-off"},
		{"a silenced problem", changes{off, silenced}, ""},
		{"which another virtual server has too", changes{off, silenced, also(ipvs.NAT)}, "problem forwarding-off"},

		{"one_packet for DNS", changes{dns, onePacket}, "problem one-packet-nat"},
		{"without the firewall's rules", changes{dns, onePacket, inDaemon}, "hint one-packet-nat"},
		{"for syslog", changes{syslog, onePacket}, ""},
		{"under DR", changes{dns, onePacket, dr}, ""},
		{"with a rule that translates", changes{dns, onePacket, iptables("nat", "POSTROUTING", "-p udp --sport 53 -j SNAT --to-source 10.0.0.1:53")}, ""},

		{"FTP", changes{ftp}, "hint ftp-data: advice ip_vs_ftp"},
		{"with its module", changes{ftp, helper}, ""},
		{"which DR cannot use", changes{ftp, helper, dr}, "hint ftp-data"},
		{"with persistence", changes{ftp, func(s *scene) { s.service.Persistence = time.Minute }}, ""},

		{"multi-homed SCTP", changes{sctp, strictSCTP, secondVIP(3868), inDaemon}, "hint sloppy-sctp-off: sloppy_sctp=1"},
		{"with sloppy_sctp", changes{sctp, set(vsSloppySCTP, 1), secondVIP(3868)}, ""},
		{"two SCTP services", changes{sctp, strictSCTP, secondVIP(2905)}, ""},

		{"ECMP", changes{announced, set(vsSloppyTCP, 0), inDaemon}, "hint sloppy-tcp-off: sloppy_tcp=1"},
		{"with sloppy_tcp", changes{announced, set(vsSloppyTCP, 1)}, ""},
		{"for UDP", changes{announced, dns, set(vsSloppyTCP, 0)}, ""},
		{"VRRP", changes{func(s *scene) { s.useVRRP(true) }, set(vsSloppyTCP, 0)}, ""},
	})
}

// hashed sets the number of buckets, and gives entries of all kinds to a service of another program.
func hashed(entries uint32, buckets int) func(*scene) {
	return func(s *scene) {
		d := ipvs.DestinationEntry{Active: entries / 2, Inactive: entries / 4, Persistent: entries / 4}
		s.table[ipvs.MarkKey(99, ipvs.INET)] = ipvs.Entry{Destinations: []ipvs.DestinationEntry{d}}
		s.buckets = buckets
	}
}
