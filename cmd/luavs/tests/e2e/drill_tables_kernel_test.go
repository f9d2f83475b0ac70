//go:build kernel

package e2e

import (
	"slices"
	"strings"
	"syscall"
	"time"
)

// The drill crosses the sites, faults and meanwhiles of this file. Add a row at the end, so that the other situations
// keep their names.

// A drillSite says how a site differs from examples/production.
type drillSite struct {
	name    string
	fields  string   // It has further fields of the virtual server.
	without []string // It lacks these fields.
	page    string   // The servers send this body to clients.
	clients drillCrowd
	noise   []drillCrowd

	serverFields string // It has further fields of each real server.
	vrrpFields   string // It has further fields of the vrrp.
	maxFiles     int    // It limits each daemon's file descriptors.

	proxied    bool // The directors run the built-in proxy.
	needsIPVS  bool // With the proxy, it would be the same as another site.
	sessions   bool // A client fails if it reaches another server than before.
	alone      bool // There is one director, with static addresses.
	direct     bool // It uses direct routing.
	ipv6       bool
	discovered bool // The servers are listed in a file.
	healthPort bool // The checks use a port of their own.
	monitored  bool // A monitor in the directors' subnet sends requests too.
	witnessed  bool // The witness has the pager, instead of the directors.

	// A site has these parts of the example only if it says so.
	patient bool // It has fail_open and a long timeout, which would hide the other safeguards.
	https   bool // It has port 443 too, whose checks take much CPU time.
}

var (
	manyClients = drillCrowd{network: "198.51.100.", addresses: 40, every: time.Second}
	keptClients = drillCrowd{network: "198.51.100.", addresses: 40, every: time.Second, stay: 10 * time.Second}
	fewClients  = drillCrowd{network: "198.51.100.", addresses: 4, every: 3 * time.Second}
	loneClient  = drillCrowd{network: "198.51.100.", addresses: 1, every: 2 * time.Minute}
	rareClients = drillCrowd{network: "198.51.100.", addresses: 250, every: 6 * time.Second}

	// These are not clients of the site, so their results do not count.
	siteMonitor   = drillCrowd{network: "10.0.0.10", addresses: 1, every: 5 * time.Second}
	bannedClients = drillCrowd{network: "203.0.113.", addresses: 2, every: time.Second}
	portScanners  = drillCrowd{network: "203.0.113.", addresses: 20, every: time.Second, scans: true}
	straySYNs     = drillCrowd{network: "203.0.113.", addresses: 250, every: 600 * time.Millisecond, strays: true}

	// Each of these finds the port with a SYN that it never completes, and fetches the page.
	servedScanners = []drillCrowd{
		{network: "203.0.113.", addresses: 250, every: 15 * time.Second, strays: true},
		{network: "203.0.113.", addresses: 250, every: 15 * time.Second},
	}
)

var drillSites = []drillSite{
	{name: "production", clients: manyClients, monitored: true, patient: true},
	{name: "ejection", clients: keptClients, alone: true, ipv6: true, without: []string{"observe", "sorry_page"},
		fields: `policy = policy.standard { max_ejection = "50%" },`},
	{name: "discovered", clients: manyClients, alone: true, direct: true, discovered: true, healthPort: true, without: []string{"observe"},
		fields: `scheduler = "wrr", max_change = { 1, within = "5m" },`},
	{name: "panic", clients: keptClients, direct: true, ipv6: true, without: []string{"observe", "sorry_page"},
		fields: `scheduler = "mh", policy = policy.standard { panic = "50%" },`},
	{name: "backups", clients: fewClients, alone: true, healthPort: true,
		fields: `persistence = 300, policy = policy.standard { backups = { { tags = { spare = true } } } },`},
}

// A server's number is the end of its address.
var (
	wholeFarm  = []int{1, 2, 3, 4, 5, 6}
	restOfFarm = wholeFarm[:2] // These have the tag spare.
	mostOfFarm = wholeFarm[2:]
	oneOfFarm  = wholeFarm[5:]
	absentFarm = []int{11, 12, 13, 14, 15, 16}
)

// A drillEvent is something that happens to a site. The methods that break something also arrange for its repair.
type drillEvent struct {
	name      string
	happen    func(*drill)
	needsPair bool
	needsIPVS bool // It concerns the kernel's table, forwarding, or the clients' addresses at the servers.
	promises  []drillPromise
}

var drillFaults = []drillEvent{
	{name: "one-killed", happen: func(d *drill) { d.closePorts(oneOfFarm, drillWebPort, drillHealthPort) }},
	{name: "most-silent", happen: func(d *drill) { d.unplug("back", farmHosts(mostOfFarm)...) }},
	{name: "all-killed", happen: func(d *drill) { d.closePorts(wholeFarm, drillWebPort, drillHealthPort) }},
	{name: "all-silent", happen: func(d *drill) { d.unplug("back", farmHosts(wholeFarm)...) }},
	{name: "all-frozen", happen: func(d *drill) { d.respond(wholeFarm, drillReplies{page: neverReplies, health: neverReplies}) }},
	{name: "only-checks-fail", happen: func(d *drill) { d.respond(wholeFarm, drillReplies{page: 200, health: 503}) }},
	{name: "only-pages-freeze", happen: func(d *drill) { d.respond(wholeFarm, drillReplies{page: neverReplies, health: 200}) }},
	{name: "web-port-closed", happen: func(d *drill) { d.closePorts(wholeFarm, drillWebPort) }},
	{name: "list-wrong", happen: func(d *drill) { d.list(absentFarm) }},
	{name: "most-retired", happen: func(d *drill) {
		d.list(restOfFarm)
		d.elapse(5 * time.Second)
		d.closePorts(mostOfFarm, drillWebPort, drillHealthPort)
	}},
	{name: "return-route-lost", needsIPVS: true, happen: func(d *drill) { d.addRoute(farmHosts(wholeFarm), "blackhole 198.51.100.0/24") }},
	{name: "gateway-dead", happen: func(d *drill) { d.addRoute(d.directorHosts(), "default via 10.0.0.99 metric 1") }},
	{name: "front-switch-dead", happen: func(d *drill) { d.unplug("front", d.directorHosts()...) }},
	{name: "back-link-lost", happen: func(d *drill) { d.unplug("back", d.master()) }},
	{name: "vip-deleted", happen: (*drill).deleteVIP},
	{name: "forwarding-off", needsIPVS: true, happen: (*drill).stopForwarding},
	{name: "master-dead", happen: (*drill).cutPower, needsPair: true},
	{name: "planned-failover", happen: (*drill).yield, needsPair: true},
	{name: "port-scan", happen: func(d *drill) { d.onRepair(d.sendCrowd(portScanners, ignoreVisit)) }},
	{name: "banned-clients", needsIPVS: true, happen: func(d *drill) {
		d.addRoute(farmHosts(wholeFarm), "blackhole 203.0.113.0/24")
		d.onRepair(d.sendCrowd(bannedClients, ignoreVisit))
	}},

	// The faults with a link come from public reports.

	// The router keeps an outdated hardware address for the VIP. Here it ignores announcements too.
	// https://github.com/rcbops/chef-cookbooks/issues/659
	{name: "router-arp-stale", happen: func(d *drill) {
		d.ipOn("client", "neigh replace 10.0.0.1 lladdr 02:00:00:00:00:99 dev eth0 nud permanent")
		d.onRepair(func() { d.ipOn("client", "neigh del 10.0.0.1 dev eth0") })
	}},
	// The directors reach everything but each other.
	// https://github.com/acassen/keepalived/issues/1884
	{name: "split-brain", needsPair: true, happen: func(d *drill) {
		isolate := func(state string) {
			for _, host := range d.directorHosts() {
				d.ip("", "link set %s-front type bridge_slave isolated %s", host, state)
				d.ip("", "link set %s-back type bridge_slave isolated %s", host, state)
			}
		}
		isolate("on")
		d.onRepair(func() { isolate("off") })
	}},
	// Another program flushes the IPVS table when it starts. The operator reloads.
	// https://github.com/kubernetes/kubernetes/issues/55857
	{name: "table-flushed", needsIPVS: true, happen: func(d *drill) {
		d.sh("ip netns exec %s ipvsadm -C", d.master())
		d.onRepair(d.writePolicy)
	}},
	// The master reaches most servers only through the router, which suits checks but not direct routing.
	// It breaks IPv4 NAT here too, since the router has the clients' addresses and will not forward their packets.
	// https://phabricator.wikimedia.org/T286924
	{name: "most-behind-router", happen: func(d *drill) {
		d.setSysctl("client", "net.ipv4.ip_forward", "1")
		master := []string{d.master()}
		for _, server := range []string{"192.168.0.3", "192.168.0.4", "192.168.0.5", "192.168.0.6"} {
			d.addRoute(master, server+" via 10.0.0.254")
		}
		d.onRepair(func() { d.setSysctl("client", "net.ipv4.ip_forward", "0") })
	}},
	// The servers reply through another gateway than the director. It is harmless under direct routing.
	// https://github.com/acassen/keepalived/issues/2243
	{name: "replies-bypass-director", needsIPVS: true, happen: func(d *drill) {
		d.addRoute(farmHosts(wholeFarm), "198.51.100.0/24 via 192.168.0.253")
	}},
	// Checks cannot connect, though the servers serve clients. The report names no cause; routes imitate a firewall.
	// https://github.com/haproxy/haproxy/issues/363
	{name: "checks-blocked", needsIPVS: true, happen: func(d *drill) {
		d.addRoute(farmHosts(wholeFarm), "blackhole 192.168.0.251")
		d.addRoute(farmHosts(wholeFarm), "blackhole 192.168.0.252")
	}},
	// Discovery fails and yields no servers, though all are healthy.
	// https://github.com/haproxy/haproxy/issues/345
	{name: "list-empty", happen: func(d *drill) { d.list(nil) }},
	// A network manager removes the master's own address.
	// https://github.com/acassen/keepalived/issues/1465
	{name: "own-address-lost", happen: func(d *drill) {
		master := d.master()
		address := map[string]string{"lb1": "10.0.0.2/24", "lb2": "10.0.0.3/24"}[master]
		d.ipOn(master, "addr del "+address+" dev eth0")
		d.onRepair(func() {
			d.ipOn(master, "addr replace "+address+" dev eth0", "route replace default via 10.0.0.254 metric 100")
		})
	}},
	// A snapshot cuts the master off for a moment, with its carrier up. It returns unaware that its peer announced the VIP.
	// https://github.com/acassen/keepalived/issues/166
	{name: "master-snapshot", needsPair: true, happen: func(d *drill) {
		master := d.master()
		d.ip("", "link set %[1]s-front nomaster\nlink set %[1]s-back nomaster", master)
		d.elapse(6 * time.Second)
		d.ip("", "link set %[1]s-front master front\nlink set %[1]s-back master back", master)
		d.onRepair(func() {
			d.ipOn("client", "neigh flush dev eth0")
			for _, host := range farmHosts(wholeFarm) {
				d.ipOn(host, "neigh flush dev eth1")
			}
		})
	}},
	// Only the standby's checks fail, which nobody notices until a planned switchover.
	// https://github.com/acassen/keepalived/issues/101
	{name: "failover-to-broken-standby", needsPair: true, happen: func(d *drill) {
		master := d.master()
		standby := d.standby()
		d.ip("", "link set %s-back nomaster", standby)
		d.onRepair(func() { d.ip("", "link set %s-back master back", standby) })
		d.elapse(20 * time.Second)
		d.command(master, "yield", "pair")
		d.onRepair(func() { d.command(master, "resume", "pair") })
	}},

	{name: "standby-starts-unplugged", needsPair: true, happen: func(d *drill) {
		standby := d.standby()
		d.daemons[standby].die(syscall.SIGTERM)
		d.unplug("back", standby)
		d.sh("ip netns exec %s ipvsadm -C", standby) // A reboot empties the table.
		d.boot(standby)
	}},
	// The servers' firewall rejects clients with an ICMP error, as firewalld does.
	{name: "clients-rejected", needsIPVS: true, happen: func(d *drill) { d.filter(farmHosts(wholeFarm), "INPUT -s 198.51.100.0/24 -j REJECT") }},
}

var drillMeanwhiles = []drillEvent{
	{name: "nothing", happen: func(*drill) {}},
	{name: "reload", happen: (*drill).writePolicy},
	{name: "restart", happen: func(d *drill) {
		master := d.master()
		d.daemons[master].die(syscall.SIGTERM)
		d.boot(master)
	}},
	{name: "drain", happen: func(d *drill) { d.command(d.master(), "drain", d.inFamily("192.168.0.1")) }},
}

// quietSites are public sites with more noise than clients. They meet only quietFaults, which concern their traffic.
var quietSites = []drillSite{
	{name: "quiet-nat", clients: rareClients, alone: true, noise: []drillCrowd{straySYNs}},
	{name: "quiet-direct", clients: rareClients, alone: true, noise: []drillCrowd{straySYNs}, direct: true, needsIPVS: true},
	{name: "idle-nat", clients: loneClient, alone: true, noise: servedScanners},
	{name: "idle-direct", clients: loneClient, alone: true, noise: servedScanners, direct: true, needsIPVS: true},
}

var quietFaults = []drillEvent{
	{name: "only-noise", happen: func(d *drill) { d.elapse(time.Minute) }},
	// The rush ends with the repair, so that the noise outnumbers the clients that prove the recovery.
	{name: "rush-dropped", needsIPVS: true, happen: func(d *drill) {
		d.filter(farmHosts(wholeFarm), "INPUT ! -s 192.168.0.0/24 -j DROP")
		d.onRepair(d.sendCrowd(manyClients, d.log.visit))
	}},
}

// httpsSite is the whole example. It meets only httpsFaults.
var httpsSite = drillSite{name: "https", clients: manyClients, patient: true, https: true}

var httpsFaults = []drillEvent{
	crossedFault("all-silent"),
	{name: "most-frozen", happen: func(d *drill) { d.respond(mostOfFarm, drillReplies{page: neverReplies, health: neverReplies}) }},
	// A maintenance flag is left on.
	// https://openbuildservice.org/2023/01/05/post-mortem/
	{name: "all-503", happen: func(d *drill) { d.respond(wholeFarm, drillReplies{page: 503, health: 503}) }},
	// A container runtime makes the firewall drop forwarded packets.
	// https://github.com/moby/moby/issues/39439
	{name: "forward-dropped", needsIPVS: true, happen: func(d *drill) { d.filter(d.directorHosts(), "FORWARD -j DROP") }},
	// A deploy restarts one server after another, without a drain.
	// https://github.com/kubernetes/kubernetes/issues/71514
	{name: "rolling-restart", happen: func(d *drill) {
		for _, n := range wholeFarm {
			d.farm[n].close(drillWebPort)
			d.elapse(10 * time.Second)
			d.openPorts(n, drillWebPort)
		}
	}},
	withoutBackup("front-switch-dead"),
	withoutBackup("own-address-lost"),
}

// withoutBackup returns a row of drillFaults that happens while the backup is stopped for maintenance.
func withoutBackup(fault string) drillEvent {
	return drillEvent{name: fault + "-without-backup", happen: func(d *drill) {
		standby := d.standby()
		d.daemons[standby].die(syscall.SIGTERM)
		crossedFault(fault).happen(d)
		d.onRepair(func() { d.boot(standby) })
	}}
}

// witnessSite has a page of several packets. It meets only witnessFaults: what directors cannot know, a sorry page,
// and what must not ring.
var witnessSite = drillSite{name: "witness", clients: manyClients, patient: true, witnessed: true, page: strings.Repeat("luavs-witness ", 230)}

var witnessFaults = []drillEvent{
	crossedFault("only-pages-freeze"),
	crossedFault("router-arp-stale"),
	crossedFault("gateway-dead"),
	crossedFault("all-killed"),
	crossedFault("master-dead"),
	{name: "one-silent", happen: func(d *drill) { d.unplug("back", farmHosts(oneOfFarm)...) }},
	{name: "most-pages-fail", happen: func(d *drill) { d.respond(mostOfFarm, drillReplies{page: 500, health: 200}) }},
	// The directors' own firewall drops the port.
	// https://github.com/kubernetes/kubernetes/issues/98465
	{name: "input-dropped", happen: func(d *drill) { d.filter(d.directorHosts(), "INPUT -i eth0 -p tcp --dport 80 -j DROP") }},
	// The master stops for maintenance, and the backup refuses one port. Here its firewall does.
	// https://wikitech.wikimedia.org/wiki/Incidents/20151118-LVS-PyBal
	{name: "standby-refuses", happen: func(d *drill) {
		master := d.master()
		d.filter([]string{d.standby()}, "INPUT -i eth0 -p tcp --dport 80 -j REJECT")
		d.daemons[master].die(syscall.SIGTERM)
		d.onRepair(func() { d.boot(master) })
	}},
	// Large packets vanish on the way to the clients.
	// https://github.com/cloudfoundry/guardian/issues/77
	{name: "mtu-black-hole", happen: func(d *drill) {
		d.filter([]string{"client"}, "INPUT -i eth0 -m length --length 1401:65535 -j DROP")
	}},
	// Only the witness is cut off. It keeps its own route to the pager.
	{name: "uplink-dead", happen: func(d *drill) { d.filter([]string{"client"}, "INPUT -d "+witnessAddress+" -j DROP") }},
}

// crossedFault returns a row of drillFaults.
func crossedFault(name string) drillEvent {
	return drillFaults[slices.IndexFunc(drillFaults, func(e drillEvent) bool { return e.name == name })]
}

// A drillSituation is one row of each table.
type drillSituation struct {
	site             drillSite
	fault, meanwhile drillEvent
}

func (s drillSituation) String() string {
	return s.site.name + "." + s.fault.name + "." + s.meanwhile.name
}

// drillSituations returns the situations of a data plane, or of both for "".
func drillSituations(dataPlane string) []drillSituation {
	withIPVS := ipvsSituations()
	withProxy := onProxies(slices.Concat(proxySituations(), withIPVS))
	return map[string][]drillSituation{"kernel": withIPVS, "proxy": withProxy, "": slices.Concat(withIPVS, withProxy)}[dataPlane]
}

// ipvsSituations returns the fewest situations in which every possible pair of rows occurs. Each fault meets each site
// and each meanwhile, and the meanwhiles shift by one from fault to fault, so that they meet each site too.
func ipvsSituations() (all []drillSituation) {
	for shift, fault := range drillFaults {
		sites := slices.DeleteFunc(slices.Clone(drillSites), func(s drillSite) bool { return s.alone && fault.needsPair })
		for i := range max(len(sites), len(drillMeanwhiles)) {
			all = append(all, drillSituation{sites[i%len(sites)], fault, drillMeanwhiles[(i+shift)%len(drillMeanwhiles)]})
		}
	}
	for _, site := range quietSites {
		all = append(all, site.meets(quietFaults...)...)
	}
	return slices.Concat(all, httpsSite.meets(httpsFaults...), witnessSite.meets(witnessFaults...))
}

// meets lets the site meet each fault, while the operator does nothing.
func (s drillSite) meets(faults ...drillEvent) (all []drillSituation) {
	for _, fault := range faults {
		all = append(all, drillSituation{s, fault, drillMeanwhiles[0]})
	}
	return all
}
