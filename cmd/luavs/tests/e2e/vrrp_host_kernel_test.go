//go:build kernel

package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

// shows waits until the output of an ip command on the director has a text, or lacks it.
func (d *director) shows(want bool, command, text string) {
	d.t.Helper()
	eventually(d.t, fmt.Sprintf("ip %s on %s has %q: %v", command, d.name, text, want), func() bool {
		return strings.Contains(d.sh("ip -n %s %s", d.name, command), text) == want
	})
}

// bootInTurn makes the director with the lower address master.
func (p *pair) bootInTurn() (master, backup *director) {
	p.t.Helper()
	master, backup = p.lb[0], p.lb[1]
	master.boot()
	master.says(", master", "status")
	backup.boot()
	backup.says("is master; this director is eligible", "status")
	return master, backup
}

func TestKernelVRRPLeavesTheHostAsItWas(t *testing.T) {
	p := newPair(t, "fd00::1")
	p.addServers()
	p.ip("-n lb1", "route add default via 10.0.0.9")
	p.policy("web.lua", `vrrp "web" { interface = "eth0", id = 51, lifetime = 5,
		addresses = { "fd00::1/64", "fd01::1/64", { "192.168.0.254/24", interface = "eth1", label = "eth1:gw" } },
		routes = { { "default", via = "192.168.0.1" }, { "fd02::/64", via = "fd01::9", table = 100 }, { "10.7.0.0/16", blackhole = true },
			{ "10.8.0.0/16", via = "10.99.0.1", interface = "eth1", onlink = true } },
		rules = { { from = "192.168.0.254", table = 100 }, { to = "fd02::/64", fwmark = 7, table = 100 } } }`)
	master, backup := p.bootInTurn()
	expectRouting := func(d *director, want bool) {
		t.Helper()
		d.shows(want, "route get 203.0.113.1", "via 192.168.0.1")
		d.shows(want, "-6 route show table all", "fd02::/64 via fd01::9")
		d.shows(want, "-6 route", "fd01::/64")
		d.shows(want, "route", "blackhole 10.7.0.0/16")
		d.shows(want, "route", "10.8.0.0/16 via 10.99.0.1")
		d.shows(want, "rule", "from 192.168.0.254 lookup 100")
		d.shows(want, "-6 rule", "to fd02::/64 fwmark 0x7 lookup 100")
		d.shows(want, "addr", "eth1:gw")
	}
	expectRouting(master, true)

	// A network manager sets the director's own address again, which leaves the virtual one as the primary.
	p.ip("-n lb1", "addr flush dev eth1\nrule del from 192.168.0.254")
	master.shows(true, "addr", "192.168.0.254/24")
	p.ip("-n lb1", "addr add 192.168.0.251/24 dev eth1")
	expectRouting(master, true)
	if n := strings.Count(p.sh("ip -n lb1 rule"), "lookup 100"); n != 1 {
		t.Errorf("the rule is there %d times", n)
	}

	// The addresses expire after a crash, and the next process removes the rest.
	master.signal(syscall.SIGKILL)
	master.shows(false, "addr", "fd00::1/64")
	master.shows(false, "addr", "192.168.0.254/24")
	expectRouting(backup, true)
	master.boot()
	expectRouting(master, false)
	master.shows(true, "addr", "192.168.0.251/24")
	master.shows(true, "route", "default via 10.0.0.9")
	master.shows(true, "-6 route", "fd00::/64 dev eth0 proto kernel metric 256 pref")

	master.says("is master; this director is eligible", "status")
	backup.says("vrrp web, backup", "yield", "web")
	backup.shows(false, "-6 route", "fd01::/64")
	backup.shows(true, "-6 route", "fd00::/64 dev eth0 proto kernel metric 256 pref")
}

func TestKernelVRRPNeverTakesTheOnlyAddress(t *testing.T) {
	p := newPair(t, "10.0.0.2")
	p.policy("web.lua", `vrrp "web" { interface = "eth0", id = 51, addresses = "10.0.0.2/24" }`)
	d := p.lb[0]
	d.boot()
	d.says("has no source address for advertisements", "status")
	d.signal(syscall.SIGTERM)
	if !d.holds() {
		t.Error("the director has lost its own address")
	}
}

func TestExtendedKernelVRRPFollowsItsInterfaces(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	p.policy("web.lua", `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
		vrrp "web" { interface = "eth0", id = 51, sync = "eth1", prefer = "10.0.0.2",
		  addresses = { "10.0.0.1", "fd00::1", { "192.168.0.254/24", interface = "eth1" } }, on = { fit = function() print "FIT AGAIN" end } }`)
	p.sh("for d in lb1 lb2; do ip netns exec $d sysctl -qw net.ipv4.vs.backup_only=1; done")
	master, backup := p.bootInTurn()
	p.roles()

	p.expect("another MAC", p.observe(0, func() { p.ip("-n lb1", "link set eth0 address 02:00:00:00:00:77") }), outcome{lost: many})

	p.ip("", "link del lb2-inner")
	backup.says("there is no interface eth1", "status")
	p.ip("", "link add lb2-inner type veth peer name eth1 netns lb2\nlink set lb2-inner master inner up")
	p.ip("-n lb2", "addr add 192.168.0.252/24 dev eth1\nlink set eth1 up")
	backup.says("All is well", "status")
	conns := p.connect()
	backup.awaitSynchronised(conns)

	p.sh("ip netns exec lb1 sysctl -qw net.ipv6.conf.eth0.disable_ipv6=1")
	master.says("ineligible: cannot add fd00::1/128 on eth0", "status")
	backup.shows(true, "addr", "fd00::1/128")
	// In a handover, the former master keeps the addresses until it hears the new one.
	eventually(t, "the handover is complete", func() bool { return backup.holds() && !master.holds() })
	p.expect("the master stays unable", p.observe(3*takeOverAdverts, func() {}), outcome{})
	p.expectAlive("after a new sync interface", conns, 20)

	p.sh("ip netns exec lb1 sysctl -qw net.ipv6.conf.eth0.disable_ipv6=0")
	master.shows(true, "addr", "fd00::1/128")
	eventually(t, "the handler for fit runs", func() bool { return strings.Contains(master.luavs.logged(), "FIT AGAIN") })
}

func TestKernelVRRPWithAVirtualMAC(t *testing.T) {
	failOverWithVirtualMAC(t, "10.0.0.1", "00:00:5e:00:01:33")
}

func TestExtendedKernelVRRPWithAVirtualMACForIPv6(t *testing.T) {
	failOverWithVirtualMAC(t, "fd00::1", "00:00:5e:00:02:33")
}

func failOverWithVirtualMAC(t *testing.T, vip, mac string) {
	p := newPair(t, vip)
	p.sh("for d in lb1 lb2; do ip netns exec $d sysctl -qw net.ipv4.conf.all.rp_filter=1; done")
	p.policy("web.lua", `vrrp "web" { interface = "eth0", id = 51, virtual_mac = true, addresses = "`+vip+`", every = `+advertInterval()+` }`)
	master, backup := p.bootInTurn()
	p.roles()
	if got := p.sh("ip -n client neigh show %s", vip); !strings.Contains(got, mac) {
		t.Errorf("the client has learnt %s", got)
	}
	p.ip("-n client", "neigh replace %s lladdr %s dev eth0 nud permanent", vip, mac) // as a router that ignores gratuitous ARP
	p.expect("killed, back at once", p.observe(takeOverAdverts, func() { master.signal(syscall.SIGKILL); master.boot() }), outcome{})
	p.stopMaster()
	master.shows(false, "link", mac)
	p.cutMaster()
	for _, d := range []*director{master, backup} {
		d.says("All is well", "status")
	}
}

// NetworkManager gives the route of the host a metric.
func TestKernelAVirtualMACLeavesTheSubnetToTheHost(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	for i, d := range p.lb {
		p.ip("-n "+d.name, "addr replace 10.0.0.%d/24 dev eth0 metric 100", i+2)
		p.sh("ip netns exec %s sysctl -qw net.ipv4.conf.eth0.rp_filter=1", d.name)
	}
	p.policy("web.lua", `vrrp "web" { interface = "eth0", id = 51, virtual_mac = true, addresses = "10.0.0.1/24", every = `+advertInterval()+` }`)
	master, backup := p.bootInTurn()

	route := p.sh("ip -n %s route get 10.0.0.9", master.name)
	if !strings.Contains(route, "dev eth0 src 10.0.0.2") {
		t.Fatalf("the master reaches its subnet by %s", route)
	}
	eventually(t, "the backup is eligible", func() bool { return backup.vrrp().Fit })
	master.luavs.order("yield", "web")
	eventually(t, "only the backup has the VIP", func() bool { return backup.holds() && !master.holds() })
}
