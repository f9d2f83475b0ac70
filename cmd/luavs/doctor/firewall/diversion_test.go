package firewall

import (
	"testing"

	"luavs/ipvs"
)

// prerouting returns a table with some rules in its chain PREROUTING.
func prerouting(table string, rules ...string) Ruleset {
	text := "*" + table + "\n:PREROUTING ACCEPT [0:0]\n"
	for _, rule := range rules {
		text += "-A PREROUTING " + rule + "\n"
	}
	return ParseIptables("iptables", "ip", text)
}

func TestWhichRulesDivertToAnAddress(t *testing.T) {
	for rule, want := range map[string]bool{
		"-p tcp --dport 81 -j DNAT --to-destination 10.0.0.1:80": true,
		"-p udp -j DNAT --to-destination 10.0.0.1:80":            false,
		"-p tcp -j DNAT --to-destination 10.0.0.2:80":            false,
		"-p tcp -j DNAT --to-destination 10.0.0.1:81":            false,
		"-p tcp --dport 80 -j DNAT --to-destination 10.0.0.1":    true,
		"-p tcp --dport 81 -j DNAT --to-destination 10.0.0.1":    false,
		"-p tcp -d 10.0.0.1 -j REDIRECT --to-ports 80":           true,
		"-p tcp -d 10.0.0.2 -j REDIRECT --to-ports 80":           false,
		"-j REDIRECT": false,
		"-j ACCEPT":   false,
	} {
		rules := prerouting("nat", rule).DivertedTo(ipvs.AddrKey(ipvs.TCP, request.To))

		if got := len(rules) > 0; got != want {
			t.Errorf("%s: diverts to %v: got %v, want %v", rule, request.To, got, want)
		}
	}
}

func TestLocalPacketsAreNotThoseOfOtherHosts(t *testing.T) {
	rs := ParseIptables("iptables", "ip", "*nat\n:OUTPUT ACCEPT [0:0]\n-A OUTPUT -j DNAT --to-destination 10.0.0.1")

	if got := rs.DivertedTo(ipvs.AddrKey(ipvs.TCP, request.To)); len(got) > 0 {
		t.Errorf("got the rules %v, want none", got)
	}
}
