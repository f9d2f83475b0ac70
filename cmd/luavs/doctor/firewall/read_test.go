package firewall

import (
	"fmt"
	"testing"
)

func TestRealNativeRulesInTheTablesOfIptables(t *testing.T) {
	after := inNewNamespace(t)
	for rules, want := range map[string]Reach{
		"0; policy drop": All,
		"5; policy drop": All,
		"0; policy drop; tcp dport { 22, 25 } accept": All,
		"0; tcp dport @closed drop":                   passes,
		"0; jump sub":                                 Some,
		"0; tcp dport vmap { 80 : drop }":             All,
		"0; ip daddr 10.0.0.0-10.0.0.9 drop":          All,
		"0; ip dscp cs1 drop":                         Some,
		"0; meta mark set 7; drop":                    All,
	} {
		for _, chain := range []string{"input", "INPUT"} {
			rs := after("nft", fmt.Sprintf(`flush ruleset; table ip filter { set closed { type inet_service; elements = { 25 }; }
				chain sub { ip saddr { 10.9.0.1, 10.9.0.3 } drop; }
				chain %s { type filter hook input priority %s; }; }`, chain, rules))
			if got := worst(rs).Reach; got != want {
				t.Errorf("chain %s, priority %s: got reach %d, want %d", chain, rules, got, want)
			}
		}
	}

	after("nft", "flush ruleset; table ip filter { chain input { type filter hook input priority 0; policy drop; }; }")
	rs := after("iptables-nft", "-A", "INPUT", "-p", "tcp", "-m", "multiport", "--dports", "80,443", "-j", "REJECT")
	if got := rs.Trace(request, Input); len(got) != 2 || got[0].Reach != All || got[1].Reach != All {
		t.Errorf("a table with a chain of each program has the obstacles %v", got)
	}
}

func TestRealMixedFirewalls(t *testing.T) {
	after := inNewNamespace(t)
	const nativeMark = "nft 'table ip mangle { chain PREROUTING { type filter hook prerouting priority mangle; meta mark set 7; }; }'"
	for script, want := range map[string]Reach{
		"nft 'table inet t { flags dormant; chain in { type filter hook input priority 0; policy drop; }; }'": passes,
		"iptables-nft -P INPUT DROP; nft 'add table ip filter { flags dormant; }'":                            passes,
		"iptables-nft -A INPUT -p tcp -m multiport --dports 80,443 -j DROP; " + nativeMark:                    All,
		"iptables-nft -A INPUT -j REJECT; nft add rule ip filter INPUT ct state invalid drop":                 All,
	} {
		if got := worst(after("sh", "-ec", "nft flush ruleset; "+script)).Reach; got != want {
			t.Errorf("%s: got reach %d, want %d", script, got, want)
		}
	}
}

func TestAMatchThatNftCannotListLeavesThePolicyInDoubt(t *testing.T) {
	rs, err := parseNftables([]byte(`{"nftables": [
		{"chain": {"family": "ip", "table": "filter", "name": "INPUT", "hook": "input", "policy": "drop"}},
		{"rule": {"family": "ip", "table": "filter", "chain": "INPUT",
			"expr": [{"xt": {"type": "match", "name": "multiport"}}, {"accept": null}]}}]}`))
	if got := worst(rs).Reach; err != nil || got != Some {
		t.Errorf("got reach %d and error %v, want reach %d", got, err, Some)
	}
}
