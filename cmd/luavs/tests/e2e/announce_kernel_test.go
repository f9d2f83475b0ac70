//go:build kernel

package e2e

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/doctest"
)

const announcedVIP = "203.0.113.10"

func (l *lab) startBIRD(host, conf string) {
	path := l.program(host+".bird", conf)
	bird := exec.Command("ip", "netns", "exec", host, "/usr/sbin/bird", "-f", "-c", path, "-s", path+".sock")
	bird.Stderr = l.t.Output()
	if err := bird.Start(); err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { bird.Process.Kill(); bird.Wait() })
}

// routerConf returns the configuration of the BIRD at 10.0.0.9, which spreads clients over the directors.
func routerConf(directors ...string) string {
	conf := "router id 10.0.0.9; protocol device {} protocol kernel { merge paths; ipv4 { export all; }; }"
	for _, addr := range directors {
		conf += fmt.Sprintf("\nprotocol bgp { local as 65000; neighbor %s as 65001; ttl security; ipv4 { import all; export none; }; }", addr)
	}
	return conf
}

func TestExtendedKernelAnnounceByBIRD(t *testing.T) {
	p := newPair(t, announcedVIP)
	p.addServers()
	p.policy("web.lua", doctest.Snippet(t, failoverPage, "announce-policy"))
	p.startBIRD("lb1", doctest.Snippet(t, failoverPage, "bird-conf"))
	p.startBIRD("client", routerConf("10.0.0.2"))
	d := p.lb[0]
	routed := func(want bool) {
		t.Helper()
		eventually(t, fmt.Sprint("the router has the route: ", want), func() bool {
			return (p.reached() != nil) == want && strings.Contains(p.sh("ip -n client route"), announcedVIP) == want
		})
	}
	d.boot()
	routed(true)
	p.expect("restart", p.observe(0, func() {
		d.signal(syscall.SIGTERM)
		d.boot()
		d.luavs.awaitResyncs(3) // an address that is not renewed has expired by then
	}), outcome{})
	p.stop("web1")
	p.stop("web2")
	routed(false)
	p.start("web1")
	routed(true)
	d.luavs.expectNoAlarm()
	d.signal(syscall.SIGKILL)
	routed(false)
}

// An ecmpSite has three directors behind a router. Its servers reply through that router.
//
//	client 198.51.100.x ── router ─┬─ lb1, lb2, lb3 ─┬─ web1, web2, web3
//	                               └─────────────────┘
type ecmpSite struct {
	*lab
	lb      [3]*director
	clients int // addresses that have connected
}

func newECMPSite(t *testing.T, policy string) *ecmpSite {
	s := &ecmpSite{lab: &lab{t: t, dir: t.TempDir(), servers: map[string]*http.Server{}}}
	outer, inner := map[string]string{"router": "10.0.0.9/24"}, map[string]string{"router": "192.168.0.254/24"}
	var addrs []string
	for i := range s.lb {
		d := &director{pair: &pair{lab: s.lab}, name: fmt.Sprint("lb", i+1)}
		s.lb[i], addrs = d, append(addrs, fmt.Sprint("10.0.0.", i+2))
		outer[d.name], inner[d.name] = addrs[i]+"/24", fmt.Sprintf("192.168.0.%d/24", 251+i)
		inner[fmt.Sprint("web", i+1)] = fmt.Sprintf("192.168.0.%d/24", i+1)
	}
	s.segment("outer", "eth0", outer)
	s.segment("inner", "eth1", inner)
	s.segment("far", "eth2", map[string]string{"router": "172.16.0.1/24", "client": "172.16.0.2/24"})
	s.ip("-n client", "addr add 198.51.100.1/24 dev lo\nroute add default via 172.16.0.1")
	s.ip("-n router", "route add 198.51.100.0/24 via 172.16.0.2")
	s.sh("ip netns exec router sysctl -qw net.ipv4.ip_forward=1")
	s.startBIRD("router", routerConf(addrs...))
	s.policy("web.lua", policy)
	for i, d := range s.lb {
		server := fmt.Sprint("web", i+1)
		s.sh("ip netns exec %s sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2", server)
		s.ip("-n "+server, "addr add %s/32 dev lo\nroute add default via 192.168.0.254", announcedVIP)
		s.start(server)
		s.ip("-n "+d.name, "route add default via 10.0.0.9")
		s.startBIRD(d.name, strings.Replace(doctest.Snippet(t, failoverPage, "bird-conf"), addrs[0], addrs[i], 1))
	}
	return s
}

// boot starts the daemon of a director, which deletes its virtual server when it stops.
func (s *ecmpSite) boot(d *director) {
	socket := filepath.Join(s.dir, d.name+".sock")
	cmd := luavsOn(d.name, "run", "--director", d.name, "--listen", socket, "--state", "none", "--on-exit", "flush",
		"--allow-address", announcedVIP, filepath.Join(s.dir, "policies"))
	d.luavs = s.watch(cmd, socket)
}

// stopAndWithdraw stops the daemon of a director. It must remove the VIP itself, and not leave that to its lifetime.
func (s *ecmpSite) stopAndWithdraw(d *director) {
	s.t.Helper()
	d.luavs.end()
	if left := s.sh("ip -n %s addr show to %s", d.name, announcedVIP); left != "" {
		s.t.Errorf("%s still has the VIP:\n%s", d.name, left)
	}
}

// awaitPaths waits until the router uses so many directors.
func (s *ecmpSite) awaitPaths(want int) {
	s.t.Helper()
	eventually(s.t, fmt.Sprint("the router has ", want, " paths"), func() bool {
		return strings.Count(s.sh("ip -n router route show %s", announcedVIP), " via ") == want
	})
}

// survivors opens a connection from each of some new clients, and counts those that live after a change of the routes.
func (s *ecmpSite) survivors(clients int, change func()) (alive int) {
	s.t.Helper()
	var all []net.Conn
	for range clients {
		s.clients++
		dial := s.dialWith("client", &net.Dialer{Timeout: clientTimeout, LocalAddr: &net.TCPAddr{IP: net.IPv4(198, 51, 100, byte(s.clients))}})
		c, err := dial(s.t.Context(), "tcp", announcedVIP+":80")
		if err != nil || !isAlive(c) {
			s.t.Fatal("the client is not served:", err)
		}
		defer c.Close()
		all = append(all, c)
	}
	change()
	for _, c := range all {
		if isAlive(c) {
			alive++
		}
	}
	return alive
}

func TestExtendedKernelECMPKeepsConnections(t *testing.T) {
	example, err := os.ReadFile("../../../../examples/many-directors/policy.lua") // no etcd responds, so each director is on its own
	if err != nil {
		t.Fatal(err)
	}
	for name, policy := range map[string]string{"example": string(example), "guide": doctest.Snippet(t, failoverPage, "announce-policy")} {
		t.Run(name, func(t *testing.T) { newECMPSite(t, policy).moveConnections() })
	}
}

func (s *ecmpSite) moveConnections() {
	const clients = 40
	first, last := s.lb[0], s.lb[2]
	s.boot(first)
	s.boot(s.lb[1])
	s.awaitPaths(2)
	for _, step := range []struct {
		name   string
		action func()
		paths  int
	}{
		{"a director joins", func() { s.boot(last) }, 3},
		{"a director yields", func() { first.says("exit 0", "yield", announcedVIP) }, 2},
		{"it resumes", func() { first.says("exit 0", "resume", announcedVIP) }, 3},
		{"a director stops and flushes", func() { s.stopAndWithdraw(first) }, 2},
		{"a director loses power", func() { last.cut("outer") }, 1},
	} {
		alive := s.survivors(clients, func() { step.action(); s.awaitPaths(step.paths) })
		if alive != clients {
			s.t.Errorf("%s: %d of %d connections live", step.name, alive, clients)
		}
	}

	// This shows that the router does move connections.
	s.boot(first)
	s.awaitPaths(2)
	s.sh("ip netns exec %s sysctl -qw net.ipv4.vs.sloppy_tcp=0", first.name)
	alive := s.survivors(clients, func() { s.lb[1].luavs.end(); s.awaitPaths(1) })
	s.t.Logf("without sloppy_tcp, %d of %d connections live", alive, clients)
	if alive == clients {
		s.t.Error("no connection was moved")
	}
}
