//go:build kernel

package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

func TestExtendedKernelVRRPOverADirectCable(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.advertLink = "hb"
	p.ip("-n lb1", "link add hb up type veth peer name hb netns lb2\naddr add 10.2.0.2/24 dev hb")
	p.ip("-n lb2", "addr add 10.2.0.3/24 dev hb\nlink set hb up")
	p.policy("web.lua", `vrrp "web" { interface = "hb", id = 51, addresses = { { "10.0.0.1", interface = "eth0" } } }`)
	master, backup := p.bootInTurn()
	p.roles()
	p.expect("the cable is pulled", p.observe(0, func() {
		p.ip("-n lb1", "link set hb down")
		p.awaitPackets(30, "eth0", isARP) // the backup asks who has the address, and the master responds
	}), outcome{})
	backup.says("PROBLEM interface hb is down", "status")
	p.expect("master loses power", p.observe(0, func() {
		master.cut("outer")
		backup.awaitServing()
	}), takeOver)
	master.mend("outer")
	master, _ = p.awaitMaster()
	p.expect("the cable is back", p.observe(takeOverAdverts, func() { p.ip("-n lb1", "link set hb up") }), outcome{})
	master.says("All is well", "status")
}

func TestExtendedKernelVRRPAcrossARouterWithOnlyHandlers(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.segment("far", "eth1", map[string]string{"client": "10.0.1.9/24", "lb2": "10.0.1.3/24"})
	p.sh("ip netns exec client sysctl -qw net.ipv4.ip_forward=1; ip -n lb1 route add default via 10.0.0.9")
	p.ip("-n lb2", "link del eth0\nlink set eth1 down\nlink set eth1 name eth0 up\nroute add default via 10.0.1.9")
	p.ip("", "link add lb2-outer type dummy") // for the clean-up
	p.policy("web.lua", `vrrp "web" { interface = "eth0", id = 51, peers = { "10.0.0.2", "10.0.1.3" }, prefer = "10.0.0.2",
		on = { master = function() print "CLAIM" end } }`)
	master, backup := p.bootInTurn()
	claims := func(d *director, want int) {
		t.Helper()
		eventually(t, fmt.Sprintf("%s has claimed %d times", d.name, want), func() bool { return strings.Count(d.luavs.logged(), "CLAIM") == want })
	}
	claims(master, 1)
	backup.cut("far")
	claims(backup, 1)
	backup.signal(syscall.SIGTERM) // only its saved state knows of the split
	backup.mend("far")
	backup.boot()
	claims(master, 2)
	claims(backup, 0)
}

func TestExtendedKernelVRRPGroupsAndTrackedChecks(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	p.ip("-n lb1", "link add uplink up type dummy\nlink add spare up type dummy")
	p.ip("-n lb2", "link add uplink up type dummy\nlink add spare up type dummy")
	p.policy("web.lua", `
		vrrp "outer" { interface = "eth0", id = 51, group = "nat", addresses = "10.0.0.1", track = check.interface "uplink" }
		vrrp "inner" { interface = "eth1", id = 52, group = "nat", addresses = "192.168.0.254/24", track = { { check.interface "spare", weight = -20 } } }`)
	master, backup := p.bootInTurn()
	p.roles()
	move := func(what string, action func()) {
		t.Helper()
		p.expect(what, p.observe(0, func() {
			action()
			backup.awaitServing()
			p.roles()
		}), handOver)
		master, backup = backup, master
		master.shows(true, "addr", "192.168.0.254/24")
		backup.shows(false, "addr", "192.168.0.254/24")
		if !master.holds() {
			t.Fatalf("%s: the outer address has not moved", what)
		}
	}
	move("a tracked check fails", func() { p.ip("-n lb1", "link set uplink down") })
	backup.says("vrrp outer of its group: tracked check interface uplink is down", "status")
	p.ip("-n lb1", "link set uplink up")
	move("a weight", func() { p.ip("-n lb2", "link set spare down") })
	backup.says("weight -20; the priority is 80", "status")
	move("the inner link fails", func() { p.ip("", "link set lb1-inner down") })
}

func TestExtendedKernelVRRPGroupWithAnUntrackedLink(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	p.policy("web.lua", `
		vrrp "outer" { interface = "eth0", id = 51, group = "nat", addresses = "10.0.0.1" }
		vrrp "inner" { interface = "eth1", id = 52, group = "nat", addresses = "192.168.0.254/24", track_link = false }`)
	master, backup := p.bootInTurn()
	p.roles()
	p.expect("the inner link fails", p.observe(2*takeOverAdverts, func() { p.ip("", "link set lb1-inner down") }), outcome{})
	backup.shows(false, "addr", "192.168.0.254/24")
	p.expect("the inner link is back", p.observe(2*takeOverAdverts, func() { p.ip("", "link set lb1-inner up") }), outcome{})
	master.shows(true, "addr", "192.168.0.254/24")
}

func TestExtendedKernelVRRPOptionsBesideKeepalived(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.lb[1].conf = "global_defs {\nvrrp_mcast_group4 224.0.0.81\n}\n" +
		vrrpConf("10.0.0.1", "version 3\nvirtual_ipaddress_excluded {\n10.0.0.77\n}")
	const policy = `vrrp "web" { interface = "eth0", id = 51, priority = 100, multicast = "224.0.0.81", every = %q,
		addresses = { "10.0.0.1", { "10.0.0.77", advertise = false } } }`
	p.policy("web.lua", fmt.Sprintf(policy, "1s"))
	p.bootBoth()
	p.stopMaster()
	p.stopMaster()
	p.policy("web.lua", fmt.Sprintf(policy, "2s"))
	p.lb[0].says("vrrp web, backup", "yield", "web")
	p.lb[0].says("10.0.0.3 advertises every 1s, and this director every 2s", "status")
}
