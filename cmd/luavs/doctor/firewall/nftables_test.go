package firewall

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"luavs/ipvs"
)

// These are operands and statements as nft lists them; see libnftables-json(5).
const (
	nftPort           = `{"payload": {"protocol": "tcp", "field": "dport"}}`
	nftAddress        = `{"payload": {"protocol": "ip", "field": "daddr"}}`
	nftFlags          = `{"payload": {"protocol": "tcp", "field": "flags"}}`
	nftHandshake      = `{"&": [` + nftFlags + `, ["syn", "ack"]]}`
	nftMark           = `{"meta": {"key": "mark"}}`
	nftConnectionMark = `{"ct": {"key": "mark"}}`
	nftDrop           = `{"drop": null}`
)

// dropIf returns the statements of a rule that drops packets by one comparison.
func dropIf(left, operator, right string) string {
	return fmt.Sprintf(`{"match": {"left": %s, "op": %q, "right": %s}}, %s`, left, operator, right, nftDrop)
}

// portMap returns a verdict map with one entry.
func portMap(port int, verdict string) string {
	return fmt.Sprintf(`{"vmap": {"key": %s, "data": {"set": [[%d, %s]]}}}`, nftPort, port, verdict)
}

// nativeRules returns a table whose input chain calls a chain with some rules. It also has the sets web and handshake,
// and the chain closed, which drops everything.
func nativeRules(t *testing.T, rules ...string) Ruleset {
	t.Helper()
	listing := `{"set": {"family": "ip", "name": "web", "elem": [80]}},
		{"set": {"family": "ip", "name": "handshake", "elem": ["syn", "ack"]}},
		{"chain": {"family": "ip", "name": "INPUT", "hook": "input"}},
		{"chain": {"family": "ip", "name": "sub"}},
		{"chain": {"family": "ip", "name": "closed"}},
		{"rule": {"family": "ip", "chain": "INPUT", "expr": [{"jump": {"target": "sub"}}]}},
		{"rule": {"family": "ip", "chain": "closed", "expr": [{"drop": null}]}}`
	for _, rule := range rules {
		listing += `, {"rule": {"family": "ip", "chain": "sub", "expr": [` + rule + `]}}`
	}
	rs, err := parseNftables([]byte(`{"nftables": [` + listing + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	return rs
}

func TestComparisonsOfNftables(t *testing.T) {
	for _, tt := range []struct {
		left, operator, right string
		want                  Reach
	}{
		{nftPort, "==", `80`, All},
		{nftPort, "==", `81`, passes},
		{nftPort, "!=", `80`, passes},
		{nftPort, "<", `80`, Some},
		{nftPort, "==", `{"set": [22, {"range": [70, 90]}]}`, All},
		{nftPort, "==", `"@web"`, All},
		{nftPort, "==", `{"set": [{"concat": [1, 2]}]}`, Some},
		{nftAddress, "==", `{"prefix": {"addr": "10.0.0.0", "len": 24}}`, All},
		{nftAddress, "==", `"10.0.0.2"`, passes},
		{`{"meta": {"key": "nfproto"}}`, "==", `"ipv4"`, All},
		{`{"meta": {"key": "nfproto"}}`, "==", `"ipv6"`, passes},
		{`{"ct": {"key": "state"}}`, "in", `["invalid", "new"]`, All},
		{`{"ct": {"key": "status"}}`, "in", `"dnat"`, passes},
		{`{"ct": {"key": "status"}}`, "in", `"assured"`, Some},
		{`{"fib": {"result": "type", "flags": ["saddr"]}}`, "!=", `"local"`, All},
		{`{"fib": {"result": "type", "flags": ["saddr"]}}`, "==", `"local"`, passes},
		{`{"fib": {"result": "type", "flags": ["saddr", "iif"]}}`, "==", `"local"`, Some},
		{nftHandshake, "==", `"syn"`, All},
		{nftHandshake, "!=", `"syn"`, passes},
		{nftHandshake, "==", `0`, passes},
		{nftHandshake, "==", `2`, Some},
		{nftHandshake, ">", `"syn"`, Some},
		{nftHandshake, "==", `{"set": ["syn", "ack"]}`, Some},
		{nftHandshake, "==", `"@handshake"`, Some},
		{nftFlags, "!", `"syn"`, passes},
		{nftFlags, "!", `"ack"`, All},
	} {
		rule := dropIf(tt.left, tt.operator, tt.right)

		if got := worst(nativeRules(t, rule)).Reach; got != tt.want {
			t.Errorf("%s: got reach %d, want %d", rule, got, tt.want)
		}
	}
}

func TestANativeRuleCanSelectByTheVIP(t *testing.T) {
	rules := nativeRules(t, dropIf(`{"ct": {"key": "ip daddr", "dir": "original"}}`, "==", `"10.0.0.1"`))
	for vip, want := range map[string]int{"10.0.0.1": 1, "10.0.0.2": 0} {
		forwarded := request
		forwarded.VIP = netip.MustParseAddr(vip)

		if got := rules.Trace(forwarded, Input); len(got) != want {
			t.Errorf("%s: got %v, want %d obstacles", vip, got, want)
		}
	}
}

func TestVerdictsOfNftables(t *testing.T) {
	for _, tt := range []struct {
		rule string
		want Reach
	}{
		{`{"accept": null}`, passes},
		{`{"goto": {"target": "closed"}}`, All},
		{`{"jump": {"target": "unlisted"}}`, Some},
		{`{"queue": {"num": 1}}`, Some},
		{`{"limit": {"rate": 9}}, ` + nftDrop, Some},
		{`{"xt": {"name": "REJECT"}}`, All},
		{`{"xt": {"name": "multiport"}}, {"xt": {"name": "REJECT"}}`, Some},
		{portMap(80, nftDrop), All},
		{portMap(81, nftDrop), passes},
		{`{"vmap": {"key": ` + nftPort + `, "data": "@verdicts"}}`, Some},
	} {
		if got := worst(nativeRules(t, tt.rule)).Reach; got != tt.want {
			t.Errorf("%s: got reach %d, want %d", tt.rule, got, tt.want)
		}
	}
}

func TestANativeRuleCanUntrackBeforeItsVerdict(t *testing.T) {
	dropTracked := dropIf(`{"ct": {"key": "state"}}`, "in", `"new"`)
	for port, want := range map[int]Reach{80: passes, 81: All} {
		untracking := fmt.Sprintf(`{"match": {"left": %s, "op": "==", "right": %d}}, {"notrack": null}, {"accept": null}`, nftPort, port)
		rs := append(nativeRules(t, untracking), nativeRules(t, dropTracked)...)

		if got := worst(rs).Reach; got != want {
			t.Errorf("port %d is untracked: got reach %d, want %d", port, got, want)
		}
	}
}

func TestTheDestinationOfANativeDNATRule(t *testing.T) {
	rs := nativeRules(t, `{"dnat": {"addr": "10.0.0.7", "port": 81}}`)
	want := netip.MustParseAddrPort("10.0.0.7:81")

	if rule := worst(rs).Rule; !rule.divertsTo(ipvs.AddrKey(ipvs.TCP, want)) {
		t.Errorf("got %+v, want a rule that diverts to %v", rule, want)
	}
}

func TestWhichNativeRulesSetAMark(t *testing.T) {
	set := func(key, value string) string { return `{"mangle": {"key": ` + key + `, "value": ` + value + `}}` }
	addBit := set(nftMark, `{"|": [`+nftMark+`, 2]}`)
	restore := set(nftMark, `{"&": [`+nftConnectionMark+`, 255]}`)
	for _, tt := range []struct {
		rules []string
		want  bool
	}{
		{[]string{set(nftMark, "3")}, true},
		{[]string{set(nftPort, "3")}, false},
		{[]string{addBit}, false},
		{[]string{set(nftMark, "1"), addBit}, true},
		{[]string{set(nftConnectionMark, "3")}, false},
		{[]string{set(nftConnectionMark, "259"), restore}, true},
		{[]string{set(nftMark, `{"map": {"data": {"set": [[80, 2], [81, 3]]}}}`)}, true},
		{[]string{set(nftMark, `{"map": {"data": {"set": [[80, 2], [81, 1]]}}}`)}, false},
		{[]string{set(nftMark, `{"meta": {"key": "length"}}`)}, true},
	} {
		_, got := nativeRules(t, tt.rules...).Marked(ipvs.MarkKey(3, ipvs.INET))

		if got != tt.want {
			t.Errorf("%s: may set mark 3: got %v, want %v", tt.rules, got, tt.want)
		}
	}
}

func TestNftCorrectsOnlyWhatIptablesMayListWrongly(t *testing.T) {
	for _, tt := range []struct{ rule, wantProgram string }{
		{dropIf(nftPort, "==", `80`), "iptables"},
		{dropIf(nftPort, "==", `{"range": [70, 90]}`), "iptables"},
		{dropIf(nftAddress, "==", `"10.0.0.1"`), "iptables"},
		{`{"xt": {"name": "comment"}}, ` + dropIf(nftMark, "==", `7`), "iptables"},
		{dropIf(nftMark, "==", `7`), "nft"},
		{dropIf(nftPort, "==", `"@web"`), "nft"},
		{dropIf(nftPort, "==", `{"set": [80, 443]}`), "nft"},
		{dropIf(nftAddress, "==", `{"range": ["10.0.0.0", "10.0.0.9"]}`), "nft"},
		{portMap(80, nftDrop), "nft"},
	} {
		const saved = "*filter\n:INPUT ACCEPT [0:0]\n:sub - [0:0]\n-A INPUT -j sub\n-A sub -j DROP"
		rs := ParseIptables("iptables", "ip", saved)

		rs[0].adoptNativeRules(nativeRules(t, tt.rule)[0], map[*Chain]bool{})

		if got := worst(rs).Text; !strings.HasPrefix(got, tt.wantProgram) {
			t.Errorf("%s: got %q, want the rule that %s lists", tt.rule, got, tt.wantProgram)
		}
	}
}

func TestOnlyCompleteChainsAreTakenFromIptables(t *testing.T) {
	input := nftName{table{program: "nft", family: "ip", name: "filter"}, "INPUT"}
	run := func(string, ...string) ([]byte, error) { return []byte(closedInput + "-A INPUT -j sub"), nil }
	for inKernel, want := range map[outline]int{{rules: 1, drops: true}: 1, {rules: 2, drops: true}: 0, {rules: 1}: 0} {
		if got := saveCompatible(run, map[nftName]outline{input: inKernel}); len(got) != want {
			t.Errorf("the kernel has %+v: got %d chains, want %d", inKernel, len(got), want)
		}
	}
}
