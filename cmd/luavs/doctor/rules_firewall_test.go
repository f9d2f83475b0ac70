package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/cmd/luavs/doctor/packet"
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
	hasServed := func(s *scene) {
		entry := s.table[s.service.ServiceKey]
		entry.Stats.OutPackets = 1
		s.table[s.service.ServiceKey] = entry
	}
	const drop, established = "-j DROP", "-m conntrack --ctstate ESTABLISHED -j ACCEPT"
	const onlySYN = "-p tcp ! --tcp-flags SYN SYN -m conntrack --ctstate NEW -j DROP"
	examineAll(t, []ruleCase{
		{"requests are dropped", changes{input(drop)}, "problem firewall-drops: advice -I INPUT"},
		{"those for another port", changes{input("-p tcp --dport 22 -j DROP")}, ""},
		{"some clients are exempt", changes{input("-s 172.16.0.0/24 -j ACCEPT", drop)}, "hint firewall-drops: advice --client"},
		{"and are served", changes{hasServed, input("-s 172.16.0.0/24 -j ACCEPT", drop)}, ""},
		{"the named client is", changes{named, input("-s 172.16.0.0/24 -j ACCEPT", drop)}, ""},
		{"some clients are dropped", changes{input("-s 172.16.0.0/24 -j DROP")}, ""},
		{"the named client is dropped", changes{named, input("-s 172.16.0.0/24 -j DROP")}, "problem firewall-drops: advice -s 172.16.0.1"},
		{"the likely interface", changes{input("-i eth0 -j DROP")}, "hint firewall-drops"},
		{"another interface", changes{input("-i eth9 -j DROP")}, ""},
		{"later packets look new", changes{untracked, input(onlySYN)}, "problem firewall-drops: --tcp-flags SYN NONE -j ACCEPT"},
		{"unless IPVS tracks them", changes{tracked, input(onlySYN)}, ""},
		{"requests are diverted", changes{iptables("nat", "PREROUTING", "-j REDIRECT")}, "hint firewall-dnat: advice -I PREROUTING"},

		{"packets for the server", changes{output("-d 192.168.0.1 -j DROP")}, "problem firewall-drops"},
		{"for a spare", changes{spare, output("-d 192.168.0.1 -j DROP")}, "hint firewall-drops"},
		{"DR keeps the VIP", changes{dr, output("-d 192.168.0.1 -j DROP")}, ""},
		{"a tunnel is not TCP", changes{ipip, output("-p tcp -j DROP")}, ""},
		{"it is IPIP", changes{ipip, output("-p 4 -j DROP")}, "problem firewall-drops"},

		{"untracked responses", changes{untracked, forward(established, drop)}, "problem firewall-drops: conntrack=1"},
		{"no responses at all", changes{untracked, forward(drop)}, "problem firewall-drops: --sport 80 '!' --tcp-flags SYN,ACK SYN"},
		{"none of UDP", changes{on(ipvs.UDP, 53), forward(drop)}, "problem firewall-drops: advice -I FORWARD"},
		{"none to a banned client", changes{named, forward("-d 172.16.0.1 -j DROP")}, "problem firewall-drops: advice -d 172.16.0.1"},
		{"an exception for the interfaces", changes{forward("-i eth1.7 -o eth0 -j ACCEPT", drop)}, ""},
		{"one that cannot be evaluated", changes{hasServed, forward("-m set --match-set servers src -j ACCEPT", drop)}, ""},
		{"tracked responses", changes{tracked, forward(established, drop)}, ""},
		{"DR has no responses", changes{dr, forward(drop)}, ""},

		{"source NAT needs conntrack", changes{untracked, masquerade("-o eth1.7")}, "hint snat-without-conntrack: advice conntrack=1"},
		{"a general rule hides clients", changes{untracked, clientsWait, masquerade("")}, "problem snat-without-conntrack: advice hide the clients of web"},
		{"the advice protects DR", changes{untracked, clientsWait, alsoDR, masquerade("")}, "problem snat-without-conntrack: advice --dport 81 -j ACCEPT; sysctl"},
		{"a rule for the servers", changes{untracked, masquerade("-d 192.168.0.0/24")}, "hint snat-without-conntrack: conntrack=1"},
		{"a rule for IPVS", changes{untracked, masquerade("-m ipvs --vaddr 10.0.0.1")}, "hint snat-without-conntrack: conntrack=1"},
		{"one client waits", changes{untracked, clientWaits, masquerade("")}, "hint snat-without-conntrack"},
		{"the named one", changes{untracked, named, clientWaits, alsoDR, masquerade("")}, "problem snat-without-conntrack"},
		{"and clients wait", changes{untracked, clientsWait, masquerade("-o eth1.7")}, "problem snat-without-conntrack"},
		{"it has conntrack", changes{tracked, masquerade("-o eth1.7")}, ""},
		{"it is for the Internet", changes{untracked, masquerade("-s 192.168.0.0/24")}, ""},
		{"it brings responses back", changes{tracked, masquerade("-o eth1.7"), probed(packet.Reply{}, packet.Reply{Accepted: true}, packet.Reply{})}, ""},
	})
}

func TestRulesOfConnectionTracking(t *testing.T) {
	const established, invalid = "-m conntrack --ctstate ESTABLISHED -j ACCEPT", "-m conntrack --ctstate INVALID -j DROP"
	stateful := iptables("filter", "INPUT", established, invalid, "-s 172.16.0.0/24 -p tcp --dport 80:81 -j ACCEPT", "-j DROP")
	statefulForward := iptables("filter", "FORWARD", established, "-j DROP")
	tracked, untracked := set(vsConntrack, 1), set(vsConntrack, 0)
	masquerade := func(match string) change { return iptables("nat", "POSTROUTING", match+" -j MASQUERADE") }
	dnat := func(rule string) change { return iptables("nat", "PREROUTING", "-p tcp --dport 8080 "+rule) }
	accepted := packet.Reply{Accepted: true}
	throughDirector := probed(accepted, accepted, packet.Reply{Accepted: true, LastHop: serverMAC})
	around := probed(accepted, accepted, packet.Reply{})
	const exempts = "-I INPUT -p tcp -d 10.0.0.1 --dport 81 --tcp-flags SYN NONE -j ACCEPT\n"
	examineAll(t, []ruleCase{
		{"tracked DR", changes{dr, named, tracked, stateful}, "problem firewall-drops: -I INPUT -p tcp -d 10.0.0.1 --dport 80 --tcp-flags SYN NONE"},
		{"on its way out", changes{dr, tracked, iptables("filter", "OUTPUT", invalid)}, "problem firewall-drops: -I OUTPUT"},
		{"the director may see the responses", changes{dr, named, tracked, stateful, set4("all", "accept_local", 1)}, "hint firewall-drops"},
		{"it does", changes{dr, named, tracked, stateful, set4("all", "accept_local", 1), throughDirector}, ""},
		{"a rule ends the tracking", changes{dr, named, tracked, iptables("raw", "PREROUTING", "-d 10.0.0.1 -j CT --notrack"), stateful}, ""},
		{"untracked DR", changes{dr, named, untracked, stateful}, "hint firewall-drops-fin: --tcp-flags SYN NONE"},
		{"without tcp_loose", changes{dr, named, untracked, set(conntrackLoose, 0), stateful}, "problem firewall-drops"},
		{"tracked NAT", changes{named, tracked, stateful, statefulForward}, ""},
		{"tracked DR with source NAT", changes{dr, tracked, masquerade("-o eth1.7")}, "problem snat-under-dr: -t nat -I POSTROUTING"},
		{"which spares the VIP", changes{dr, tracked, masquerade("-d 192.168.0.0/24")}, ""},

		{"DNAT", changes{untracked, dnat("-j DNAT --to-destination 10.0.0.1:80")}, "problem dnat-without-conntrack: conntrack=1"},
		{"a redirect", changes{untracked, dnat("-j REDIRECT --to-ports 80")}, "hint dnat-without-conntrack"},
		{"of another address", changes{untracked, dnat("-d 10.0.0.2 -j REDIRECT --to-ports 80")}, ""},
		{"to another port", changes{untracked, dnat("-j DNAT --to-destination 10.0.0.1")}, ""},
		{"with tracking", changes{tracked, dnat("-j DNAT --to-destination 10.0.0.1:80")}, ""},

		{"source NAT that no server needs", changes{untracked, masquerade("-o eth1.7"), throughDirector}, ""},
		{"source NAT for the virtual server", changes{tracked, masquerade("-m ipvs --vaddr 10.0.0.1"), around}, ""},
		{"tracking would break DR", changes{named, untracked, alsoDR, stateful, statefulForward},
			"problem firewall-drops, hint firewall-drops-fin, hint firewall-drops-fin: " + exempts + trackConnections},
		{"or hide clients", changes{untracked, throughDirector, masquerade("-o eth1.7"), statefulForward}, "problem firewall-drops: advice hide the clients of web"},
		{"or stop packets for servers", changes{untracked, statefulForward, iptables("filter", "OUTPUT", "-m state --state NEW -j DROP")},
			"problem firewall-drops: advice cause firewall-drops in web"},
	})
}

func TestWhatTheOperatorMustJudgeIsSaid(t *testing.T) {
	for want, changes := range map[string]changes{
		"hide the clients of web": {set(vsConntrack, 0), iptables("nat", "POSTROUTING", "-d 192.168.0.1 -j MASQUERADE")},
		"--client 172.16.0.1":     {clientWaits},
	} {
		s := newScene()
		for _, change := range changes {
			change(s)
		}
		got := Examine(s.site, s.Facts)
		if !slices.ContainsFunc(got, func(f Finding) bool { return strings.Contains(f.Evidence+f.Advice, want) }) {
			t.Errorf("want %q in %+v", want, got)
		}
	}
}
