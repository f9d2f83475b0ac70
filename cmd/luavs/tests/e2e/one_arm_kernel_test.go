//go:build kernel

package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/cmd/luavs/doctor"
	"luavs/internal/testkit/doctest"
)

const networkPage = "how-to/network.md"

// openOneArmClinic returns a clinic whose NAT server keeps its own router.
func openOneArmClinic(t *testing.T) *clinic {
	c := newClinic(t, someServices(natVIP, natVIP6))
	c.ip("-n web1", "route add default via 192.168.0.253\nroute add ::/0 via fd01::253")
	c.daemon = c.runOn("director", c.site)
	return c
}

// expectFullNAT expects served clients, and a doctor that finds no fault and leaves the server's routes alone.
func (c *clinic) expectFullNAT() {
	c.t.Helper()
	c.expectCorrect(network{about: "full NAT", named: true})
	for _, server := range []string{"192.168.0.1", "fd01::1"} {
		script, _ := c.doctor("--server", server)
		if !strings.Contains(string(script), "needs no route") || strings.Contains(string(script), "default via") {
			c.t.Errorf("under full NAT, %s is told to run\n%s", server, script)
		}
	}
}

func TestKernelDoctorAdvisesSourceNAT(t *testing.T) {
	c := openOneArmClinic(t)
	for _, vip := range []string{natVIP, natVIP6} {
		eventually(t, "the doctor's advice serves the client of "+vip, func() bool {
			if c.get(firstClient, vip) == nil {
				return true
			}
			// Without probes, the doctor knows as little about the server's gateway as a director with one interface does.
			findings := c.examine("--passive", "--client", firstClient.ipFor(vip).String())
			c.followAdvice(findings, doctor.NATReturnPath)
			return false
		})
	}
	c.expectFullNAT()
}

// newOneArmPair returns a pair with one network. The client's host is also the router of the servers.
//
//	client 10.0.0.9 ─┬─ lb1 10.0.0.2, lb2 10.0.0.3
//	                 └─ web1 10.0.0.11, web2 10.0.0.12
func newOneArmPair(t *testing.T, vip string) *pair {
	p := newPair(t, vip)
	for i, name := range []string{"web1", "web2"} {
		p.host(name, fmt.Sprintf("10.0.0.%d/24", 11+i), "10.0.0.9", "link set to-"+name+" master outer")
		p.start(name)
	}
	p.program("iptables", `exec iptables-legacy "$@"`) // User Mode Linux has no nftables for IPv4.
	t.Setenv("PATH", p.dir+":"+os.Getenv("PATH"))
	for _, d := range p.lb {
		p.sh("ip netns exec %s sh -ec '%s'", d.name, strings.ReplaceAll(doctest.Snippet(t, networkPage, "snat-director"), "10.0.0.1", vip))
	}
	p.lab.client = &http.Client{Timeout: clientTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: p.dialFrom("client")}}
	return p
}

func TestKernelSourceNATKeepsConnectionsInAFailover(t *testing.T) {
	p := newOneArmPair(t, "10.0.0.1")
	for _, d := range p.lb {
		p.sh("ip netns exec %s sysctl -w net.ipv4.ip_forward=1", d.name)
	}
	p.policy("web.lua", `virtual_server "10.0.0.1:80" { real_server "10.0.0.11:80" }`+vrrpPolicy(`sync = "eth0"`))
	p.bootBoth()
	master, backup := p.awaitMaster()
	conns := p.connect()
	backup.awaitSynchronised(conns)

	master.says("vrrp web, backup", "yield", "web")
	backup.awaitServing()
	p.expectAlive("a failover", conns, len(conns))

	master.says("web no longer yields", "resume", "web")
	master.says("exit 0", "fit", "web")
	backup.says("vrrp web, backup", "yield", "web")
	master.awaitServing()
	p.expectAlive("a failback", conns, len(conns))
}

// Responses to the VIP arrive at the master, so the connections of a backup must come from another address.
func TestKernelSourceNATServesTheBackupItself(t *testing.T) {
	const vip = "10.0.0.1"
	p := newOneArmPair(t, vip)
	for _, d := range p.lb {
		p.sh("ip netns exec %s sysctl -w net.ipv4.ip_forward=1", d.name)
	}
	p.policy("web.lua", `virtual_server "10.0.0.1:80" {
  check = check.http { via = "service", every = "500ms", rise = 1 },
  real_server "10.0.0.11:80",
}`+vrrpPolicy(""))
	p.bootBoth()
	master, backup := p.awaitMaster()
	expectServed := func(host, when string) {
		p.lab.client = &http.Client{Timeout: clientTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: p.dialFrom(host)}}
		eventually(t, "a client on "+host+" is served "+when, func() bool {
			name, _ := p.askAt(vip + ":80")
			return name == "web1"
		})
	}

	backup.says("1 of 1 server up", "status")
	backup.says("exit 0", "fit", "web")
	for _, host := range []string{"client", master.name, backup.name} {
		expectServed(host, "while only the master has the VIP")
	}

	// As in a cloud, the backup now has the VIP too, and its connections start with that source. It must not answer ARP
	// for it.
	p.sh("ip netns exec %s sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2", backup.name)
	p.ip("-n "+backup.name, "addr add %s/32 dev lo", vip)
	expectServed(backup.name, "with the VIP on lo")
}

// A control-plane node must reach the other API servers through the VIP while its own is stopped.
func TestKernelSetupForAPIServersServesTheirOwnNodes(t *testing.T) {
	l := newSetupsLab(t)
	l.start("web2")
	l.program("iptables", `exec iptables-legacy "$@"`) // User Mode Linux has no nftables for IPv4.
	t.Setenv("PATH", l.dir+":"+os.Getenv("PATH"))
	l.follow("director", networkPage, "snat-director")
	// Package registrytest runs the recipe's check against a real API server.
	plainHTTP := strings.NewReplacer(":6443", ":80", "check.https", "check.http", `, roots = "/etc/luavs/kubernetes-ca.crt"`, "")
	l.runOn("director", l.policy("setup.lua", plainHTTP.Replace(doctest.Snippet(t, setupsPage, "kubernetes"))))

	for _, node := range []string{"web1", "web2"} {
		l.client = &http.Client{Timeout: clientTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: l.dialFrom(node)}}
		eventually(t, node+" reaches the API server of web2", func() bool {
			name, _ := l.askAt("10.0.0.1:80")
			return name == "web2"
		})
	}
}

func TestExtendedKernelFloatingIPOutlastsAFailingProvider(t *testing.T) {
	const vip = "203.0.113.10"
	p := newOneArmPair(t, vip)
	p.sh("ip netns exec client sysctl -w net.ipv4.ip_forward=1")
	claim := p.program("claim", "echo the provider is down >&2; exit 1")
	local := strings.NewReplacer(
		"/usr/local/bin/claim-floating-ip", claim,
		`notify.mail { to = "pager@example.org",`, `notify.call { function(message) print("paged: " .. message.text) end,`,
	)
	policy := p.policy("web.lua", local.Replace(doctest.Snippet(t, failoverPage, "cloud-policy")))
	boot := func(d *director) {
		p.follow(d.name, failoverPage, "cloud-director")
		socket := filepath.Join(p.dir, d.name+".sock")
		d.luavs = p.watch(luavsOn(d.name, "run", "--listen", socket, "--state", "none", "--allow-exec", "--exec-user", "root", policy), socket)
	}
	expectServed := func(when string) {
		eventually(t, "the client is served "+when, func() bool {
			_, err := p.askAt(vip + ":80")
			return err == nil
		})
	}
	first, second := p.lb[0], p.lb[1]

	boot(first)
	eventually(t, "the pager has the failure", func() bool {
		_, paged, _ := strings.Cut(first.luavs.logged(), "paged: ")
		return strings.Contains(paged, "exit code 1")
	})
	p.program("claim", `ip -n client route replace `+vip+` via "$(ip -o -4 addr show dev eth0 | grep -o '10.0.0.[23]' | head -n 1)"`)
	expectServed("once the provider works")

	boot(second)
	second.says("exit 0", "fit", "web")
	first.cut("outer")
	expectServed("after a failover")
}
