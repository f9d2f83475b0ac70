package firewall

import (
	"strings"
	"testing"

	"luavs/ipvs"
)

func TestEachFirewallAdmitsWithItsOwnCommand(t *testing.T) {
	advert := Packet{Family: ipvs.INET, Protocol: VRRP}
	for _, tt := range []struct {
		table  string
		hook   Hook
		packet Packet
		want   string
	}{
		{"firewalld", Input, advert, "firewall-cmd --add-protocol=vrrp"},
		{"firewalld", Output, advert, ""},
		{"firewalld", Output, request, ""},
		{"t", Input, advert, "nft insert rule inet t c meta l4proto 112 accept"},
		{"t", Input, request, "nft insert rule inet t c meta l4proto 6 ip daddr 10.0.0.1 tcp dport 80 accept"},
		{"t", Input, Packet{Family: ipvs.INET, To: request.To}, "nft insert rule inet t c ip daddr 10.0.0.1 accept"},
	} {
		c := Chain{table: table{program: "nft", family: "inet", name: tt.table}, name: "c", hook: tt.hook}

		if got := strings.Join(c.Admit(tt.packet), " "); got != tt.want {
			t.Errorf("%s, %s: got %q, want %q", tt.table, tt.hook, got, tt.want)
		}
	}
}
