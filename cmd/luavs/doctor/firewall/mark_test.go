package firewall

import (
	"strings"
	"testing"

	"luavs/ipvs"
)

// TestRealRulesForMarks asks whether rules can give a packet the mark 3.
func TestRealRulesForMarks(t *testing.T) {
	after := inNewNamespace(t)
	expect := func(script string, want bool) {
		t.Helper()
		_, possible := after("sh", "-ec", "nft flush ruleset; "+script).Marked(ipvs.MarkKey(3, ipvs.INET))
		if possible != want {
			t.Errorf("%s: got %v, want %v", script, possible, want)
		}
	}
	for targets, want := range map[string]bool{
		"MARK --set-mark 3":                                              true,
		"MARK --set-mark 2; MARK --set-mark 1":                           false,
		"MARK --or-mark 2":                                               false,
		"MARK --or-mark 2; MARK --or-mark 1":                             true,
		"MARK --set-mark 2; MARK --xor-mark 1":                           true,
		"MARK --set-mark 7; MARK --and-mark 3":                           true,
		"MARK --set-mark 0/0xff00":                                       false,
		"CONNMARK --restore-mark; CONNMARK --save-mark":                  false,
		"CONNMARK --set-mark 3":                                          false,
		"CONNMARK --set-mark 3; CONNMARK --restore-mark":                 true,
		"CONNMARK --set-mark 2; CONNMARK --restore-mark":                 false,
		"CONNMARK --set-mark 0x103; CONNMARK --restore-mark --mask 0xff": true,
	} {
		const add = "iptables-nft -t mangle -A PREROUTING -j "
		expect(add+strings.ReplaceAll(targets, "; ", "; "+add), want)
	}
	for rules, want := range map[string]bool{
		"meta mark set 3":                                   true,
		"meta mark set meta mark or 2":                      false,
		"meta mark set 1; meta mark set meta mark or 2":     true,
		"meta mark set meta mark and 0xff00 or 2":           false,
		"meta mark set ct mark; ct mark set meta mark":      false,
		"ct mark set 0x103; meta mark set ct mark and 0xff": true,
		"meta mark set tcp dport map { 80 : 2, 81 : 3 }":    true,
		"meta mark set tcp dport map { 80 : 2, 81 : 1 }":    false,
		"meta mark set meta length":                         true,
	} {
		expect("nft 'table ip mangle { chain prerouting { type filter hook prerouting priority mangle; "+rules+"; }; }'", want)
	}
}
