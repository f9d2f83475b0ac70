//go:build kernel && soak

package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// These tests need a kernel with both IPVS and nftables, and change /etc. make test-nftables runs them in a guest.

func init() { iptablesVariant = "nft" }

var fewServices = someServices(natVIP, drVIP, drVIP6)

func TestKernelDoctorNftables(t *testing.T) {
	const (
		stateful = `iptables -F; ip6tables -F; nft -f - <<'RULES'
table inet site {
	chain input {
		type filter hook input priority filter; policy drop
		ct state vmap { established : accept, related : accept, invalid : drop }
		meta l4proto ipv6-icmp accept
		ip saddr 10.9.0.0/28 tcp dport 80 accept
		ip6 saddr fd09::/122 tcp dport 80 accept
	}
	chain forward { type filter hook forward priority filter; }
	chain prerouting { type nat hook prerouting priority dstnat; }
	chain raw { type filter hook prerouting priority raw; }
}
RULES
nft `
		undo = "nft delete table inet site\n" + resetFirewall
	)
	openClinic(t, fewServices).see([]network{
		{about: "untracked DR", undo: undo, setup: track + stateful + "'add rule inet site raw ip daddr 10.0.0.3 notrack; add rule inet site raw ip6 daddr fd00::3 notrack'"},
	}, []network{
		{about: "tracked DR", want: doctor.FirewallDrops, vip: drVIP6, undo: undo, setup: track + stateful + "list tables"},
		{about: "untracked responses", want: doctor.FirewallDrops, vip: natVIP, undo: undo, setup: stateful + "add rule inet site forward ct state invalid drop"},
		{about: "no forwarding at all", want: doctor.FirewallDrops, vip: natVIP, undo: undo, setup: stateful + "add rule inet site forward drop"},
		{about: "a closed port", want: doctor.FirewallDrops, named: true, advised: true, vip: natVIP, undo: undo, setup: stateful + "insert rule inet site input ip daddr 10.0.0.1 drop"},
		{want: doctor.DNATUntracked, vip: "10.0.0.1:8080", undo: undo, setup: stateful + "add rule inet site prerouting tcp dport 8080 dnat ip to 10.0.0.1:80"},
	})
}

func TestKernelDoctorAcceptsNativeSourceNAT(t *testing.T) {
	c := openOneArmClinic(t)
	commands := doctest.Snippet(t, networkPage, "snat-director")
	sysctls := commands[strings.Index(commands, "sysctl"):]
	rules := doctest.Snippet(t, networkPage, "snat-nft")
	ipv6 := strings.NewReplacer(" ip ", " ip6 ", "10.0.0.1", "fd00::1")

	c.on("director", strings.Join([]string{rules, ipv6.Replace(rules), sysctls}, "\n"))

	c.expectFullNAT()
}

func TestKernelDoctorUfw(t *testing.T) {
	c := openClinic(t, fewServices)
	c.on("director", "iptables -F; ip6tables -F; ufw allow proto tcp from fd09::/122 to any port 80; ufw allow proto tcp from 10.9.0.0/28 to 10.0.0.3 port 80; ufw --force enable")
	c.treat(network{about: "ufw", want: doctor.FirewallDrops, named: true, advised: true, vip: natVIP})
	c.expectCorrect(network{about: "ufw after a reload", setup: "ufw reload", named: true})
}

func TestKernelDoctorFirewalld(t *testing.T) {
	c := openClinic(t, fewServices)
	c.on("director", "iptables -F; ip6tables -F")
	firewalld := exec.Command("ip", "netns", "exec", "director", "firewalld", "--nofork", "--nopid")
	if err := firewalld.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		firewalld.Process.Kill()
		firewalld.Wait()
	})
	servertest.AwaitWithin(t, 10*time.Minute, func() error { return exec.Command("firewall-cmd", "--state").Run() })
	const allow = `firewall-cmd --add-rich-rule 'rule family=ipv6 source address=fd09::/122 port port=80 protocol=tcp accept' ` +
		`--add-rich-rule 'rule family=ipv4 source address=10.9.0.0/28 destination address=10.0.0.3 port port=80 protocol=tcp accept'`
	c.treat(network{about: "firewalld", want: doctor.FirewallDrops, named: true, advised: true, vip: natVIP, setup: allow})
	c.expectCorrect(network{about: "firewalld after the fixes", named: true})
}

func TestKernelDoctorUnusualNftables(t *testing.T) {
	marks := func(about, table, chain, rules string) unusualNetwork {
		return unusualNetwork{about: about, marked: true, lose: "nft flush ruleset",
			setup: fmt.Sprintf("%s nft 'table %s { chain seven { meta mark set 7; }; chain %s priority -150; %s; }; }'", addVIP, table, chain, rules)}
	}
	const prerouting = "prerouting { type filter hook prerouting"
	visitAll(t, []unusualNetwork{
		marks("a set", "inet site", prerouting, "tcp dport { 80, 443 } meta mark set 7"),
		marks("a map", "inet site", prerouting, "meta mark set tcp dport map { 80 : 7, 443 : 8 }"),
		marks("a verdict map", "inet site", prerouting, "tcp dport vmap { 80 : jump seven }"),
		marks("netdev", "netdev site", "in { type filter hook ingress device eth0", "tcp dport 80 meta mark set 7"),
		marks("a native rule in a table of iptables", "ip mangle", "PREROUTING { type filter hook prerouting", "tcp dport 80 meta mark set 7"),
		marks("a native table with a classic name", "ip mangle", prerouting, "tcp dport 80 meta mark set 7"),
	})
}
