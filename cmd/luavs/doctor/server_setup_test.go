package doctor

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/ipvs"
)

func TestServerSetup(t *testing.T) {
	floats := func(s *scene) {
		s.assign(address{Prefix: netip.MustParsePrefix("192.168.0.254/24"), link: s.back})
		s.site.Floating = map[netip.Addr]bool{s.vip: true, netip.MustParseAddr("192.168.0.250"): true}
	}
	snat := func(match string) change { return iptables("nat", "POSTROUTING", match+" -j MASQUERADE") }
	ipip := tunnel(ipvs.Encapsulation{})
	for name, c := range map[string]struct {
		changes       changes
		want, without string
	}{
		"NAT":                     {nil, "default via 192.168.0.254", "arp_ignore"},
		"a floating gateway":      {changes{floats}, "default via 192.168.0.250", "192.168.0.254"},
		"NAT and DR":              {changes{alsoDR}, "ip rule add from 192.168.0.1 ipproto 6 sport 80 table 1000", "192.168.0.254\n"},
		"UDP under DR":            {changes{dr, (*scene).useUDP}, "must bind to 10.0.0.1:80", "or on all addresses"},
		"NAT behind a router":     {changes{behindRouter}, "not adjacent", "default via"},
		"the director itself":     {changes{dr, toServer(func(r *route) { r.kind = local })}, "needs no network setup", "dev lo"},
		"DR":                      {changes{dr}, "arp_ignore=1", "TCPMSS"},
		"DR over IPv6":            {changes{ipv6, dr}, "fd00::1/128 dev lo", "arp_ignore"},
		"IPIP":                    {changes{ipip}, "10.0.0.1/32 dev tunl0", "dev lo"},
		"its MSS":                 {changes{ipip}, "--set-mss 1440", "fou"},
		"UDP has none":            {changes{ipip, (*scene).useUDP}, "rp_filter=2", "TCPMSS"},
		"IPv6 in IPv4":            {changes{ipv6, ipip}, "dev sit0", "rp_filter"},
		"GRE":                     {changes{tunnel(ipvs.Encapsulation{Type: ipvs.GRE})}, "dev gre0", "tunl0"},
		"GUE":                     {changes{tunnel(ipvs.Encapsulation{Type: ipvs.GUE, Port: 6080})}, "fou add port 6080 gue", "fou6"},
		"full NAT":                {changes{snat("-m ipvs --vaddr 10.0.0.1")}, "needs no route", "default via"},
		"full NAT of another VIP": {changes{snat("-m ipvs --vaddr 10.0.0.9")}, "default via", "source NAT"},
		"SNAT of neighbours":      {changes{snat("-s 192.168.0.0/24 -d 192.168.0.0/24 -m ipvs")}, "default via", "source NAT"},
		"a general rule":          {changes{snat("-o eth1.7"), set(vsConntrack, 1)}, "needs no route", "default via"},
		"which IPVS bypasses":     {changes{snat("-o eth1.7")}, "default via", "source NAT"},
		"a rule for a mark":       {changes{snat("-m mark --mark 4"), set(vsConntrack, 1)}, "default via", "source NAT"},
		"a mark without VIPs":     {changes{marked}, "mark 7", "default via"},
	} {
		s := newScene()
		for _, change := range c.changes {
			change(s)
		}
		setup, found := ServerSetup(s.site, s.Facts, s.server)
		got := strings.Join(append(setup.Commands, setup.Notes...), "\n")
		if !found || !strings.Contains(got, c.want) || strings.Contains(got, c.without) {
			t.Errorf("%s: want %q without %q, got\n%s", name, c.want, c.without, got)
		}
		if _, found := ServerSetup(s.site, s.Facts, client); found {
			t.Errorf("%s: a client is taken for a server", name)
		}
	}
}
