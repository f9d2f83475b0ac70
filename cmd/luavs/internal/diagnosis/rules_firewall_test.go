package diagnosis

import (
	"fmt"
	"strings"
	"testing"

	"luavs/cmd/luavs/internal/diagnosis/firewall"
	"luavs/cmd/luavs/internal/diagnosis/probe"
	"luavs/ipvs"
)

// iptables adds a table with one chain, which has rules and then accepts.
func iptables(table, chain string, rules ...string) change {
	text := fmt.Sprintf("*%s\n:%s ACCEPT [0:0]\n-A %[2]s %s", table, chain, strings.Join(rules, "\n-A "+chain+" "))
	return func(s *scene) { s.firewall = append(s.firewall, firewall.ParseIptables("iptables", "ip", text)...) }
}

func TestRulesOfTheFirewall(t *testing.T) {
	input := func(rules ...string) change { return iptables("filter", "INPUT", rules...) }
	output := func(rules ...string) change { return iptables("filter", "OUTPUT", rules...) }
	forward := func(rules ...string) change { return iptables("filter", "FORWARD", rules...) }
	masquerade := func(match string) change { return iptables("nat", "POSTROUTING", match+" -j MASQUERADE") }
	tracked, untracked := set(vsConntrack, 1), set(vsConntrack, 0)
	ipip := func(s *scene) {
		s.service.Servers[0].Forward = ipvs.Tunnel
		toServer(func(r *route) { r.mtu = 9000 })(s)
	}
	const drop, established = "-j DROP", "-m conntrack --ctstate ESTABLISHED -j ACCEPT"
	const onlySYN = "-p tcp ! --tcp-flags SYN SYN -m conntrack --ctstate NEW -j DROP"
	examineAll(t, []ruleCase{
		{"requests are dropped", changes{input(drop)}, "problem firewall-drops: -I INPUT"},
		{"those for another port", changes{input("-p tcp --dport 22 -j DROP")}, ""},
		{"some clients are exempt", changes{input("-s 172.16.0.0/24 -j ACCEPT", drop)}, "hint firewall-drops"},
		{"the named client is", changes{named, input("-s 172.16.0.0/24 -j ACCEPT", drop)}, ""},
		{"some clients are dropped", changes{input("-s 172.16.0.0/24 -j DROP")}, ""},
		{"the named client is dropped", changes{named, input("-s 172.16.0.0/24 -j DROP")}, "problem firewall-drops: -s 172.16.0.1"},
		{"the likely interface", changes{input("-i eth0 -j DROP")}, "hint firewall-drops"},
		{"another interface", changes{input("-i eth9 -j DROP")}, ""},
		{"later packets look new", changes{untracked, input(onlySYN)}, "problem firewall-drops"},
		{"unless IPVS tracks them", changes{tracked, input(onlySYN)}, ""},
		{"requests are diverted", changes{iptables("nat", "PREROUTING", "-j REDIRECT")}, "hint firewall-dnat"},

		{"packets for the server", changes{output("-d 192.168.0.1 -j DROP")}, "problem firewall-drops"},
		{"for a spare", changes{spare, output("-d 192.168.0.1 -j DROP")}, "hint firewall-drops"},
		{"DR keeps the VIP", changes{dr, output("-d 192.168.0.1 -j DROP")}, ""},
		{"a tunnel is not TCP", changes{ipip, output("-p tcp -j DROP")}, ""},
		{"it is IPIP", changes{ipip, output("-p 4 -j DROP")}, "problem firewall-drops"},

		{"untracked responses", changes{untracked, forward(established, drop)}, "problem firewall-drops"},
		{"tracked responses", changes{tracked, forward(established, drop)}, ""},
		{"DR has no responses", changes{dr, forward(drop)}, ""},

		{"source NAT needs conntrack", changes{untracked, masquerade("-o eth1.7")}, "hint snat-without-conntrack: conntrack=1"},
		{"and clients wait", changes{untracked, clientsWait, masquerade("-o eth1.7")}, "problem snat-without-conntrack"},
		{"it has conntrack", changes{tracked, masquerade("-o eth1.7")}, ""},
		{"it is for the Internet", changes{untracked, masquerade("-s 192.168.0.0/24")}, ""},
		{"it brings responses back", changes{tracked, masquerade("-o eth1.7"), probed(probe.Reply{}, probe.Reply{Accepted: true}, probe.Reply{})}, ""},
	})
}
