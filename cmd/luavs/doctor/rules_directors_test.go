package doctor

import (
	"net/netip"
	"testing"

	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

func TestRulesOfTrafficBetweenDirectors(t *testing.T) {
	own, peer := netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("10.0.0.3")
	director := func(s *scene) {
		s.site.Services = nil
		s.links = map[int]link{s.front.index: s.front}
		s.loseVIP()
		s.subnets = nil
		s.assign(address{Prefix: netip.PrefixFrom(own, 24), link: s.front})
		s.routes[lookup{to: peer}] = route{kind: unicast, link: s.front}
	}
	router := func(spec vrrp.Spec) change {
		return func(s *scene) {
			director(s)
			spec.Interface, spec.Addresses = "eth0", []vrrp.Address{{Prefix: hostPrefix(s.vip)}}
			s.site.Routers = []vrrp.Spec{spec}
		}
	}
	shares := func(s *scene) {
		director(s)
		s.site.SharePeers = []netip.AddrPort{netip.AddrPortFrom(own, 8849), netip.AddrPortFrom(peer, 8849)}
	}
	runs := func(d ipvs.Daemon) change { return func(s *scene) { s.syncDaemons = []ipvs.Daemon{d} } }
	admitsOnly := func(matches ...string) change {
		var rules []string
		for _, match := range matches {
			rules = append(rules, match+" -j ACCEPT")
		}
		return iptables("filter", "INPUT", append(rules, "-j DROP")...)
	}
	multicast, unicast := router(vrrp.Spec{ID: 51}), router(vrrp.Spec{ID: 51, Peers: []netip.Addr{peer}})
	syncs := router(vrrp.Spec{ID: 51, Peers: []netip.Addr{own, peer}, Sync: "eth0"})
	const replies, tcp, udp = "-m conntrack --ctstate ESTABLISHED", "-p tcp --dport 8849", "-p udp --dport 8849"
	examineAll(t, []ruleCase{
		{"no firewall", changes{syncs}, ""},
		{"announce sends nothing", changes{router(vrrp.Spec{}), admitsOnly()}, ""},
		{"multicast", changes{multicast, admitsOnly()}, "hint firewall-drops-vrrp: advice -I INPUT -p vrrp -d 224.0.0.18 -j ACCEPT"},
		{"VRRP by name", changes{multicast, admitsOnly("-p vrrp")}, ""},
		{"multicast by type", changes{multicast, iptables("filter", "INPUT", "-m addrtype --dst-type MULTICAST -j DROP")}, "hint firewall-drops-vrrp"},
		{"an unknown sender may be admitted", changes{multicast, admitsOnly("-s 10.0.0.3")}, ""},
		{"only multicast is admitted", changes{unicast, admitsOnly("-d 224.0.0.18")}, "hint firewall-drops-vrrp: advice -s 10.0.0.3 -d 10.0.0.2"},
		{"outgoing", changes{unicast, iptables("filter", "OUTPUT", "-p 112 -j DROP")}, "hint firewall-drops-vrrp: advice -I OUTPUT -p vrrp -s 10.0.0.2 -d 10.0.0.3"},
		{"masquerading drops nothing", changes{unicast, iptables("nat", "POSTROUTING", "-j MASQUERADE")}, ""},

		{"sync", changes{syncs, admitsOnly("-p 112")}, "hint firewall-drops-sync: advice -p udp -s 10.0.0.3 -d 224.0.0.81 --dport 8848"},
		{"sync goes to a group", changes{syncs, admitsOnly("-s 10.0.0.3 -d 10.0.0.2")}, "hint firewall-drops-sync"},
		{"the peer is admitted", changes{syncs, admitsOnly("-s 10.0.0.3")}, ""},
		{"on another interface", changes{syncs, admitsOnly("-p 112", "-i eth1")}, "hint firewall-drops-sync"},
		{"another program's backup", changes{director, runs(ipvs.Daemon{Role: ipvs.Backup, Interface: "eth0", Port: 9000}), admitsOnly()}, "hint firewall-drops-sync: advice --dport 9000"},
		{"a master only sends", changes{director, runs(ipvs.Daemon{Role: ipvs.Master, Interface: "eth0"}), admitsOnly()}, ""},

		{"sync with the kernel's defaults", changes{syncs, set(vsSyncThreshold, 50), set(vsSyncRefresh, 0)}, "hint sync-refresh-off: sync_threshold=0 0"},
		{"only the refresh period", changes{syncs, set(vsSyncThreshold, 50), set(vsSyncRefresh, 10)}, "hint sync-refresh-off: once in 50 packets"},
		{"only the threshold", changes{syncs, set(vsSyncThreshold, 0), set(vsSyncRefresh, 0)}, "hint sync-refresh-off: sync_refresh_period is 0"},
		{"periodic refresh", changes{syncs, set(vsSyncThreshold, 0), set(vsSyncRefresh, 10)}, ""},
		{"every packet is synchronised", changes{syncs, set(vsSyncThreshold, 1), set(vsSyncRefresh, 0)}, ""},
		{"the defaults without sync", changes{unicast, set(vsSyncThreshold, 50), set(vsSyncRefresh, 0)}, ""},

		{"share", changes{shares, admitsOnly(replies, tcp, udp)}, ""},
		{"share without TCP", changes{shares, admitsOnly(replies, udp)}, "hint firewall-drops-share: advice -p tcp -s 10.0.0.3 -d 10.0.0.2 --dport 8849"},
		{"share without UDP", changes{shares, admitsOnly(replies, tcp)}, "hint firewall-drops-share: advice -p udp"},
		{"share without replies", changes{shares, admitsOnly(tcp, udp)}, "hint firewall-drops-share: advice --sport 8849"},
	})
}
