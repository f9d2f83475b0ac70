//go:build kernel

package e2e

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/cmd/luavs/doctor"
	"luavs/internal/testkit/checktest"
)

// TestExtendedKernelDoctorBetweenDirectors lets a backup admit only clients, and opens its firewall as the doctor advises.
func TestExtendedKernelDoctorBetweenDirectors(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	secret := filepath.Join(p.dir, "pair.secret")
	checktest.Write(t, secret, []byte(strings.Repeat("secret", 6)))
	p.policy("web.lua", `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
		vrrp "web" { interface = "eth0", id = 51, addresses = { "10.0.0.1", { "192.168.0.254/24", interface = "eth1" } }, sync = "eth1" }
		share { peers = { "10.0.0.2", "10.0.0.3" }, secret_file = "`+secret+`" }`)
	p.bootBoth()
	_, backup := p.awaitMaster()
	examine := func() string {
		out, _ := luavsOn(backup.name, "doctor", "--passive", "--listen", backup.luavs.socket).CombinedOutput()
		return string(out)
	}
	followAdvice := func(name doctor.Name) {
		t.Helper()
		out := examine()
		advice := regexp.MustCompile(`(?s)HINT ` + string(name) + `\n.*?lets them pass: ([^\n]*)`).FindStringSubmatch(out)
		if advice == nil {
			t.Fatalf("want %s with a command in\n%s", name, out)
		}
		p.sh("ip netns exec %s %s", backup.name, advice[1])
	}
	hasConnections := func() bool {
		return strings.Contains(p.sh("ip netns exec %s cat /proc/net/ip_vs_conn", backup.name), "ESTABLISHED")
	}

	p.sh("ip netns exec %s iptables-legacy -A INPUT -d 10.0.0.1 -j ACCEPT", backup.name)
	p.sh("ip netns exec %s iptables-legacy -P INPUT DROP", backup.name)
	backup.says("vrrp web, master", "status")
	followAdvice(doctor.FirewallDropsVRRP)
	master, _ := p.roles()
	if master == backup {
		backup.says("vrrp web, backup", "yield", "web")
		p.roles()
	}
	p.connect()
	backup.luavs.awaitResyncs(2)
	if hasConnections() {
		t.Fatal("connections are synchronised through a closed firewall")
	}
	followAdvice(doctor.FirewallDropsSync)
	backup.awaitSynchronised(p.connect())

	backup.says("peer-unreachable", "status")
	for range 3 { // UDP, and TCP in each direction
		followAdvice(doctor.FirewallDropsShare)
	}
	eventually(t, "the peer is reachable", func() bool { return !strings.Contains(backup.command("status"), "peer-unreachable") })
	if out := examine(); regexp.MustCompile(`firewall-drops-(vrrp|sync|share)`).MatchString(out) {
		t.Errorf("after the advice:\n%s", out)
	}
}
