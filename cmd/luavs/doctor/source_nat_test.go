package doctor

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/ipvs"
)

func TestTheManualHasTheCommandsForSourceNAT(t *testing.T) {
	const page = "how-to/network.md"
	vip := netip.MustParseAddr("10.0.0.1")
	for marker, commands := range map[string][]string{
		"snat-director":   sourceNAT{vip: vip}.commands(),
		"snat-subnet":     sourceNAT{vip: vip, clients: netip.MustParsePrefix("192.168.0.0/24")}.rules(),
		"snat-masquerade": sourceNAT{vip: vip, isVIPShared: true}.rules(),
	} {
		got, want := strings.TrimSpace(doctest.Snippet(t, page, marker)), strings.Join(commands, "\n")
		if got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", marker, got, want)
		}
	}
}

func TestAdviceForSourceNAT(t *testing.T) {
	const (
		bypassed = "problem nat-return-path: advice "
		ofVIP    = "-m ipvs --vaddr 10.0.0.1 --vmethod MASQ "
		toVIP    = ofVIP + "-m addrtype ! --src-type LOCAL -j SNAT --to-source 10.0.0.1"
		own      = ofVIP + "-m addrtype --src-type LOCAL -j MASQUERADE"
	)
	fails := func(s *scene) { named(s); clientWaits(s) }
	neighbour := func(s *scene) { s.connections.own = []netip.Prefix{netip.PrefixFrom(s.server.Next(), 1)} }
	announced := func(s *scene) { s.site.Floating = map[netip.Addr]bool{s.vip: true} }
	elected := func(s *scene) { s.useVRRP(true) }
	examineAll(t, []ruleCase{
		{"one arm", changes{fails}, bypassed + "POSTROUTING " + toVIP + "; iptables -t nat -A POSTROUTING " + own + "; " + trackConnections},
		{"a pair", changes{fails, elected}, bypassed + toVIP},
		{"a neighbour", changes{fails, neighbour}, "problem client-in-server-subnet: advice -d 128.0.0.0/1 " + toVIP},
		{"a server has the VIP", changes{fails, alsoDR}, bypassed + ofVIP + "-j MASQUERADE"},
		{"other directors have it", changes{fails, announced}, bypassed + ofVIP + "-j MASQUERADE"},
		{"the rule exists", changes{fails, set(vsConntrack, 1), iptables("nat", "POSTROUTING", toVIP)}, bypassed + "has a rule"},
		{"only the director is translated", changes{fails, set(vsConntrack, 1), iptables("nat", "POSTROUTING", own)}, bypassed + toVIP},
	})
}

func TestTheDaemonAdvisesSourceNAT(t *testing.T) {
	f := newFlow(ipvs.NAT)
	f.connect(client, true)
	f.connect(client.Next(), true)
	f.read()

	got := f.Findings()

	if len(got) != 1 || !strings.Contains(got[0].Advice, "--to-source 10.0.0.1;") {
		t.Errorf("got %+v, want the advice to translate to the VIP", got)
	}
}

func TestTheDaemonWarnsOfASecondRuleOnlyIfOneCanBeInEffect(t *testing.T) {
	for _, tracked := range []bool{false, true} {
		f := newFlow(ipvs.NAT)
		f.sample.tracked = tracked
		f.connect(client, true)
		f.connect(client.Next(), true)
		f.read()

		got := f.Findings()

		if len(got) != 1 || strings.Contains(got[0].Advice, "do not add another") != tracked {
			t.Errorf("tracked is %v: got %+v", tracked, got)
		}
	}
}
