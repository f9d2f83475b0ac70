package haproxy

import (
	"net/netip"
	"strings"
	"testing"
)

func TestTheTruthOfConditionsOnTheAddressOfAVirtualServer(t *testing.T) {
	at := situation{addr: netip.MustParseAddrPort("10.0.0.1:80")}
	for condition, want := range map[string]truth{
		"TRUE":                      always,
		"FALSE":                     never,
		"{ always_true }":           always,
		"{ always_false }":          never,
		"{ dst 10.0.0.1 }":          always,
		"{ dst -m ip 10.0.0.0/24 }": always,
		"{ dst 10.0.0.2 }":          never,
		"{ dst 10.0.1.0/24 }":       never,
		"{ dst www.example.org }":   depends,
		"{ dst_port 80:89 }":        always,
		"{ dst_port lt 80 }":        never,
		"{ dst_port gt 80 }":        never,
		"{ dst_port 80:http }":      depends,
		"{ dst_port }":              depends,
		"{ dst_port 80":             depends,
		"{ }":                       depends,
	} {
		if got := at.expression(&section{}, strings.Fields(condition)); got != want {
			t.Errorf("%s: got the truth %v, want %v", condition, got, want)
		}
	}
}
