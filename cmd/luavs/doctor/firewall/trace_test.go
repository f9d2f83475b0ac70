package firewall

import (
	"fmt"
	"net/netip"
	"testing"

	"luavs/ipvs"
)

func TestConditions(t *testing.T) {
	known := request
	known.From, known.In = netip.MustParseAddrPort("172.16.0.5:40000"), "eth0"
	for match, want := range map[string]struct{ ofKnown, ofAny Reach }{
		"-s 172.16.0.0/24":                             {All, Some},
		"! -s 172.16.0.0/24":                           {passes, Some},
		"-m iprange --src-range 172.16.0.1-172.16.0.5": {All, Some},
		"-m iprange --src-range 172.16.0.5-172.16.0.9": {All, Some},
		"-m iprange --src-range 172.16.0.6-172.16.0.9": {passes, Some},
		"-p tcp --dport 80:81":                         {All, All},
		"-p tcp --dport 79:80":                         {All, All},
		"-p tcp --dport 81:90":                         {passes, passes},
		"-p tcp --sport 1:1023":                        {passes, passes},
		"-p tcp --sport 1:1024":                        {passes, Some},
		"-p 6":                                         {All, All},
		"! -p udp -d 10.0.0.1/32":                      {All, All},
		"-i eth+":                                      {All, Some},
		"-i eth":                                       {passes, Some},
		"! -i lo":                                      {All, All},
		"-m conntrack --ctstate INVALID,NEW":           {All, All},
		"-m state --state INVALID":                     {passes, passes},
		"-m addrtype --dst-type LOCAL":                 {All, All},
		"-p tcp --tcp-flags SYN,ACK SYN":               {All, All},
		"-p tcp ! --tcp-flags FIN,SYN,RST,ACK SYN":     {passes, passes},
		"-m recent --rcheck":                           {Some, Some},
		"-p udp -m recent --rcheck":                    {passes, passes},
	} {
		rs := ParseIptables("iptables", "ip", "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT "+match+" -j DROP")
		for p, want := range map[Packet]Reach{known: want.ofKnown, request: want.ofAny} {
			got := passes
			for _, o := range rs.Trace(p, Input) {
				got = o.Reach
			}
			if got != want {
				t.Errorf("%s, from %v: got reach %d, want %d", match, p.From, got, want)
			}
		}
	}
}

func TestWhichChainsSeeAPacket(t *testing.T) {
	const diverts = "*nat\n:PREROUTING ACCEPT [0:0]\n-A PREROUTING -j REDIRECT --to-ports 81"
	for name, c := range map[string]struct {
		family string
		state  State
		hook   Hook
		want   int
	}{
		"a new connection": {"ip", New, Prerouting, 1},
		"a later packet":   {"ip", Established, Prerouting, 0},
		"another family":   {"ip6", New, Prerouting, 0},
		"another hook":     {"ip", New, Input, 0},
	} {
		p := request
		p.State = c.state
		if got := ParseIptables("iptables", c.family, diverts).Trace(p, c.hook); len(got) != c.want || c.want > 0 && got[0].Action != DNAT {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWhatSetsAMark(t *testing.T) {
	for rule, want := range map[string]string{
		"-d 10.0.0.1/32 -p tcp --dport 80 -j MARK --set-xmark 0x3/0xffffffff":                       "true 10.0.0.1/32 10.0.0.1:80",
		"-d 10.0.0.0/24 -j MARK --set-xmark 0x3/0xffffffff":                                         "true 10.0.0.0/24 10.0.0.1:0",
		"! -d 10.0.0.1/32 -j MARK --set-xmark 0x3/0xffffffff":                                       "true",
		"-d 10.0.0.1/32 -j MARK --set-xmark 0x1/0x1":                                                "false", // no other rule adds the second bit
		"-d 10.0.0.1/32 -j MARK --set-xmark 0x4/0xffffffff":                                         "false",
		"-j CONNMARK --restore-mark --nfmask 0xff --ctmask 0xff":                                    "false",
		"-j CONNMARK --save-mark":                                                                   "false",
		"-p tcp --dport 80 -j MARK --set-xmark 0x3/0xffffffff\n-A PREROUTING -d 10.0.0.1/32 -j sub": "true 10.0.0.1/32 10.0.0.1:80",
		"-j NFQUEUE": "true",
	} {
		rs := ParseIptables("iptables", "ip", "*mangle\n:PREROUTING ACCEPT [0:0]\n:sub - [0:0]\n-A PREROUTING -j sub\n-A sub "+rule)
		destinations, possible := rs.Marked(ipvs.MarkKey(3, ipvs.INET))
		got := fmt.Sprint(possible)
		for _, d := range destinations {
			got += fmt.Sprintf(" %v %v", d.Network, d.Example.Addr)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", rule, got, want)
		}
	}
}
