package firewall

import (
	"fmt"
	"net/netip"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

var request = Packet{
	Family: ipvs.INET, Protocol: ipvs.TCP, To: netip.MustParseAddrPort("10.0.0.1:80"), State: New, Flags: "syn", ToLocal: true,
	FromRemote: true,
}

const passes Reach = 0

func worst(rs Ruleset) (found Obstacle) {
	for _, o := range rs.Trace(request, Ingress, Prerouting, Input) {
		if o.Reach > found.Reach {
			found = o
		}
	}
	return found
}

const closedInput = "*filter\n:INPUT DROP [0:0]\n:sub - [0:0]\n"

var iptablesCases = map[string]Reach{
	"": All,
	"-A INPUT -i lo -j ACCEPT\n-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT":      All,
	"-A INPUT -p tcp -m multiport --dports 22,70:90 -j ACCEPT":                                     passes,
	"-A INPUT -p udp -m udp --dport 80 -j ACCEPT":                                                  All,
	"-A INPUT ! -d 10.0.0.0/24 -j ACCEPT":                                                          All,
	"-A INPUT -s 10.9.0.0/16 -j ACCEPT":                                                            Rest,
	"-A INPUT -m set --match-set vips dst -j ACCEPT":                                               Rest,
	"-A INPUT -j NFQUEUE --queue-num 1":                                                            Some,
	"-A INPUT -s 10.9.0.0/16 -j DROP\n-A INPUT -j ACCEPT":                                          Some,
	`-A INPUT -m comment --comment "a \" -j DROP" -j ACCEPT`:                                       passes,
	"-A INPUT -j sub\n-A INPUT -j ACCEPT\n-A sub -j RETURN\n-A sub -j DROP":                        passes,
	"-A INPUT -g sub\n-A INPUT -j ACCEPT":                                                          All,
	"-A INPUT -j sub\n-A INPUT -j ACCEPT\n-A sub -m limit --limit 9/sec -j RETURN\n-A sub -j DROP": Rest,
	"-A INPUT -p tcp -m tcp --tcp-flags FIN,SYN NONE -j DROP\n-A INPUT -j ACCEPT":                  passes,
}

func TestIptables(t *testing.T) {
	for rules, want := range iptablesCases {
		if got := worst(ParseIptables("iptables", "ip", closedInput+rules)).Reach; got != want {
			t.Errorf("%s: got reach %d, want %d", rules, got, want)
		}
	}
}

// inNewNamespace moves a test to a network namespace. The result runs a command there, and then reads the firewall.
func inNewNamespace(t *testing.T) (after func(words ...string) Ruleset) {
	servertest.AsRoot(t)
	servertest.Installed(t, "nftables", "iptables")
	runtime.LockOSThread() // the thread ends with the test, and so does its namespace
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Fatal(err)
	}
	return func(words ...string) Ruleset {
		t.Helper()
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", words, err, out)
		}
		rs, err := Read(func(program string, args ...string) ([]byte, error) { return exec.Command(program, args...).Output() })
		if err != nil {
			t.Fatal(err)
		}
		return rs
	}
}

func TestRealNftables(t *testing.T) {
	after := inNewNamespace(t)
	expect := func(rules string, rs Ruleset, want Reach) {
		t.Helper()
		o := worst(rs)
		if o.Reach != want {
			t.Errorf("%s: got reach %d, want %d", rules, o.Reach, want)
		}
		if o.Reach != passes && worst(after(o.Chain.Admit(request)...)).Reach != passes {
			t.Errorf("%s: %v does not help", rules, o.Chain.Admit(request))
		}
	}
	load := func(rules string) Ruleset {
		return after("nft", `flush ruleset; table inet t { set web { type inet_service; elements = { 80, 443 }; }; chain sub { accept; };
			chain in { type filter hook input priority 0; policy drop; `+rules+"; }; }")
	}
	expect("iptables", after("iptables-nft", "-P", "INPUT", "DROP"), All)
	for rules, want := range map[string]Reach{
		"iif lo accept; ct state established,related accept; tcp dport 22 accept; icmp type echo-request accept": All,
		"ct state vmap { established : accept, invalid : drop }":                                                 All,
		"ip6 saddr ::1 accept; udp dport 80 accept":                                                              All,
		"tcp dport @web counter accept":                                                                          passes,
		"ip daddr 10.0.0.0/24 tcp dport { 22, 70-90 } jump sub":                                                  passes,
		"tcp dport vmap { 80 : goto sub }":                                                                       passes,
		"ct status dnat accept; meta nfproto ipv6 accept":                                                        All,
		"tcp flags & (fin|syn|rst|ack) != syn accept; tcp flags ! syn accept":                                    All,
		"tcp flags & (syn|ack) == syn accept":                                                                    passes,
		"ip daddr != 10.0.0.1 accept":                                                                            All,
		"ip daddr . tcp dport { 10.0.0.1 . 80 } accept":                                                          Rest,
		"ip saddr 10.9.0.9 drop; accept":                                                                         Some,
	} {
		expect(rules, load(rules), want)
	}
	for _, flags := range []Flags{FIN, SYNACK} {
		later := request
		later.Flags = flags
		rs := after(worst(load("drop")).Chain.Exempt(later)[0]...)
		if len(rs.Trace(later, Input)) > 0 || worst(rs).Reach != All {
			t.Errorf("the exemption of %s does not help, or admits SYNs", flags)
		}
	}
	diverts := after("nft", "add chain inet t nat { type nat hook prerouting priority 0; }; add rule inet t nat tcp dport 81 dnat ip to 10.0.0.1:80")
	if got := diverts.DivertedTo(ipvs.AddrKey(ipvs.TCP, request.To)); len(got) != 1 || !got[0].NamesNewAddress() {
		t.Errorf("the DNAT rules are %v", got)
	}
	rs := load("ip daddr 10.0.0.1 tcp dport 80 meta mark set 7")
	if got, _ := rs.Marked(ipvs.MarkKey(7, ipvs.INET)); len(got) != 1 || got[0].Example != ipvs.AddrKey(ipvs.TCP, request.To) {
		t.Errorf("mark 7 is set for %v", got)
	}
	if _, possible := rs.Marked(ipvs.MarkKey(8, ipvs.INET)); possible {
		t.Error("mark 8 may be set")
	}
}

func TestCommandsOfFirewalldAndUfw(t *testing.T) {
	const rules = "*filter\n:INPUT DROP [0:0]\n:ufw-before-input - [0:0]\n-A INPUT -j ufw-before-input\n"
	ufw := ParseIptables("iptables", "ip", rules+"-A ufw-before-input -i lo -j ACCEPT")[0]
	disabled := ParseIptables("iptables", "ip", rules)[0]
	firewalld := &Chain{table: table{program: "nft", family: "inet", name: "firewalld"}, name: "filter_INPUT", hook: Input}
	fin := request
	fin.Flags = FIN
	for want, got := range map[string]any{
		"ufw allow proto tcp to 10.0.0.1 port 80":                                                   ufw.Admit(request),
		"--tcp-flags SYN NONE -j ACCEPT -e $a COMMIT /etc/ufw/before.rules] [ufw reload]":           ufw.Exempt(fin),
		"iptables -t filter -I INPUT":                                                               disabled.Exempt(fin),
		"destination address=10.0.0.1 port port=80 protocol=tcp accept":                             firewalld.Admit(request),
		"--permanent --direct --add-rule ipv4 raw PREROUTING 0 -p tcp -d 10.0.0.1 --dport 80 -j CT": UntrackInFirewalld(fin),
		"[]": firewalld.Exempt(fin),
	} {
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("want %q in %v", want, got)
		}
	}
}

func TestNamesAddNoNftCommands(t *testing.T) {
	c := Chain{table: table{program: "nft", family: "ip", name: "t"}, name: "in; flush ruleset"}
	if words := c.Admit(request); words != nil {
		t.Error(strings.Join(words, " "))
	}
}

func FuzzRules(f *testing.F) {
	for rules := range iptablesCases {
		f.Add(closedInput + rules)
	}
	f.Add(`{"nftables":[{"chain":{"family":"ip","name":"a","hook":"input"}},{"rule":{"family":"ip","chain":"a","expr":[{"jump":{"target":"a"}}]}}]}`)
	f.Add(closedInput + "-A INPUT -j CONNMARK --set-xmark 0x1/0xf\n-A INPUT -j CONNMARK --restore-mark --nfmask 0xf --ctmask 0xf")
	f.Add(`{"nftables":[{"chain":{"family":"ip","name":"a","hook":"input"}},{"rule":{"family":"ip","chain":"a","expr":[` +
		`{"mangle":{"key":{"meta":{"key":"mark"}},"value":{"|":[{"&":[{"ct":{"key":"mark"}},6]},1]}}}]}}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		rs, _ := parseNftables([]byte(text))
		rs = append(rs, ParseIptables("iptables", "ip", text)...)
		rs.Marked(ipvs.MarkKey(1, ipvs.INET))
		rs.DivertedTo(ipvs.AddrKey(ipvs.TCP, request.To))
		if o := worst(rs); o.Reach != passes && o.Text == "" {
			t.Error("an obstacle has no evidence")
		}
	})
}
