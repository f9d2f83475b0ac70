//go:build kernel

package e2e

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strings"
)

// connect builds the network of examples/production, in which each host is a network namespace. The host "client" is
// the router, and has the addresses of all clients. Under direct routing, the servers reply to it on the back network.
//
//	client ── front 10.0.0.0/24 ── lb1, lb2 ── back 192.168.0.0/24 ── web1 to web6
func (d *drill) connect() {
	front := map[string]string{"client": "10.0.0.254/24"}
	back := map[string]string{"client": "192.168.0.253/24"}
	for i, host := range d.directorHosts() {
		front[host] = fmt.Sprintf("10.0.0.%d/24", 2+i)
		back[host] = fmt.Sprintf("192.168.0.%d/24", 251+i)
	}
	for _, n := range wholeFarm {
		back[farmHost(n)] = fmt.Sprintf("192.168.0.%d/24", n)
	}
	d.segment("front", "eth0", front)
	d.segment("back", "eth1", back)
	d.ip("", "link set front type bridge mcast_snooping 0\nlink set back type bridge mcast_snooping 0")

	// An IPv6 site keeps its IPv4 addresses, which connection synchronisation needs.
	configure := func(host string, commands ...string) {
		addresses := []string{"addr replace dev eth1 " + back[host]}
		d.setSysctl(host, "net.ipv6.conf.eth1.accept_dad", "0")
		if front[host] != "" {
			addresses = append(addresses, "addr replace dev eth0 "+front[host])
			d.setSysctl(host, "net.ipv6.conf.eth0.accept_dad", "0")
		}
		d.ipOn(host, append(addresses, commands...)...)
	}
	d.setSysctl("client", "net.ipv6.ip_nonlocal_bind", "1")
	configure("client", "addr add 10.0.0.101/24 dev eth0", "route add local 198.51.100.0/24 dev lo", "route add local 203.0.113.0/24 dev lo")
	for _, host := range d.directorHosts() {
		if !d.site.proxied {
			d.applySysctlFile(host)
		}
		configure(host, "route add default via 10.0.0.254 metric 100")
	}
	if d.site.alone {
		d.ipOn("lb1", addStaticVIP, "addr add 192.168.0.254/24 dev eth1 preferred_lft 0")
	}
	for _, host := range farmHosts(wholeFarm) {
		switch {
		case d.site.proxied:
			configure(host, "route add default via 192.168.0.253")
		case d.site.direct:
			d.setSysctl(host, "net.ipv4.conf.all.arp_ignore", "1")
			d.setSysctl(host, "net.ipv4.conf.all.arp_announce", "2")
			configure(host, "addr add 10.0.0.1 dev lo", "route add default via 192.168.0.253")
		default:
			configure(host, "route add default via 192.168.0.254")
		}
	}
}

const addStaticVIP = "addr add 10.0.0.1 dev eth0 preferred_lft 0"

var (
	drillAddrPort = regexp.MustCompile(`((?:10\.0|192\.168)\.0\.\d+):`)
	drillToIPv6   = strings.NewReplacer(
		"10.0.0.", "fd00:10::", "192.168.0.", "fd00:192::", "198.51.100.", "2001:db8:1::", "203.0.113.", "2001:db8:2::", "/24", "/64",
		"ipv4/ip_forward", "ipv6/conf/all/forwarding", "ipv4.ip_forward", "ipv6.conf.all.forwarding")
)

// inFamily translates a policy, command or address for an IPv6 site, so that each is written only once.
func (d *drill) inFamily(text string) string {
	if !d.site.ipv6 {
		return text
	}
	return drillToIPv6.Replace(drillAddrPort.ReplaceAllString(text, "[$1]:"))
}

func (d *drill) ipOn(host string, commands ...string) {
	d.t.Helper()
	d.ip("-n "+host, "%s", d.inFamily(strings.Join(commands, "\n")))
}

// on calls a function in the network namespace of a host.
func (d *drill) on(host string, f func() error) {
	d.t.Helper()
	if d.threads[host] == nil {
		d.threads[host] = d.threadsOf(host)
	}
	var err error
	failed := d.threads[host](func() { err = f() })
	d.must(cmp.Or(failed, err))
}

func (d *drill) setSysctl(host, name, value string) {
	d.t.Helper()
	path := "/proc/sys/" + strings.ReplaceAll(d.inFamily(name), ".", "/")
	d.on(host, func() error { return os.WriteFile(path, []byte(value), 0) })
}

func (d *drill) applySysctlFile(host string) {
	for line := range strings.Lines(d.exampleFile("sysctl.conf")) {
		name, value, isSetting := strings.Cut(line, " = ")
		if isSetting && !strings.HasPrefix(name, "#") {
			d.setSysctl(host, name, value)
		}
	}
}

// unplug turns off the switch ports of some hosts, which lose their carrier.
func (d *drill) unplug(network string, hosts ...string) {
	set := func(state string) {
		var commands strings.Builder
		for _, host := range hosts {
			fmt.Fprintf(&commands, "link set %s-%s %s\n", host, network, state)
		}
		d.ip("", "%s", &commands)
	}
	set("down")
	d.onRepair(func() { set("up") })
}

func (d *drill) addRoute(hosts []string, route string) {
	for _, host := range hosts {
		d.ipOn(host, "route add "+route)
		d.onRepair(func() { d.ipOn(host, "route del "+route) })
	}
}

// filter adds a firewall rule on some hosts.
func (d *drill) filter(hosts []string, rule string) {
	iptables := "iptables-legacy"
	if d.site.ipv6 {
		iptables = "ip6tables-legacy"
	}
	for _, host := range hosts {
		d.sh("ip netns exec %s %s -A %s", host, iptables, d.inFamily(rule))
		d.onRepair(func() { d.sh("ip netns exec %s %s -D %s", host, iptables, d.inFamily(rule)) })
	}
}

// deleteVIP leaves the repair to LuaVS if the address belongs to a vrrp.
func (d *drill) deleteVIP() {
	d.ipOn(d.master(), "addr del 10.0.0.1 dev eth0")
	if d.site.alone {
		d.onRepair(func() { d.ipOn("lb1", addStaticVIP) })
	}
}

func (d *drill) stopForwarding() {
	master := d.master()
	d.setSysctl(master, "net.ipv4.ip_forward", "0")
	d.onRepair(func() { d.applySysctlFile(master) })
}
