package discovery

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// zone is the zone of the name server in these tests. The records of many, which nsd adds, do not fit
// in a reply over UDP.
const zone = `
$ORIGIN example.
$TTL 300
@     SOA  ns1.example. admin.example. 2026010101 3600 600 86400 300
@     NS   ns1.example.
ns1   A    192.0.2.1
www   60 A    192.0.2.10
www   60 A    192.0.2.11
www   AAAA 2001:db8::10
alias 30 CNAME www.example.
web1  A    192.0.2.21
web2  20 A 192.0.2.22
web2  A    192.0.2.23
web1  AAAA 2001:db8::21
_http._tcp SRV 10 5 8080 web1.example.
_http._tcp SRV 10 0 8081 web2.example.
_http._tcp SRV 20 9 8082 ns1.example.
_http._tcp SRV 20 7 8080 web1.example.
_http._tcp SRV 50 1 8083 web1.example.
_none._tcp SRV 0 0 0 .
_lost._tcp SRV 0 0 80 nosuch.example.
_far._tcp SRV 0 0 80 web1.example.
_far._tcp SRV 0 0 80 www.example.org.
`

// nsd starts a real name server with the zone.
func nsd(t *testing.T) netip.AddrPort {
	t.Helper()
	var text strings.Builder
	text.WriteString(zone)
	for i := range 200 {
		fmt.Fprintf(&text, "many A 192.168.%d.%d\n", i/100, i%100)
	}
	return servertest.NSD(t, map[string]string{"example": text.String(), "broken.example": ""})
}

func TestDNSWithNSD(t *testing.T) {
	servertest.Installed(t, "nsd")
	resolver := nsd(t)
	for _, tt := range []struct {
		name string
		dns  DNS
		keep time.Duration
		want string
	}{
		{"addresses", DNS{Name: "www.example", Type: "A"}, time.Minute, "192.0.2.10:0*1 192.0.2.11:0*1"},
		{"with a port", DNS{Name: "WWW.example.", Type: "A", Port: 80}, time.Minute, "192.0.2.10:80*1 192.0.2.11:80*1"},
		{"IPv6", DNS{Name: "www.example", Type: "AAAA", Port: 80}, 5 * time.Minute, "[2001:db8::10]:80*1"},
		{
			"a CNAME that expires first",
			DNS{Name: "alias.example", Type: "A"},
			30 * time.Second,
			"192.0.2.10:0*1 192.0.2.11:0*1",
		},
		{"services whose target expires first", DNS{Name: "_http._tcp.example", Type: "SRV"}, 20 * time.Second,
			"192.0.2.21:8080*5(web1.example) 192.0.2.22:8081*1(web2.example) 192.0.2.23:8081*1(web2.example) " +
				`192.0.2.1:8082*9(ns1.example){"tier":1} 192.0.2.21:8083*1(web1.example){"tier":2}`},
		{"services of IPv6", DNS{Name: "_http._tcp.example", Type: "SRV", Family: ipvs.INET6}, failureTTL,
			`[2001:db8::21]:8080*5(web1.example) [2001:db8::21]:8083*1(web1.example){"tier":2}`},
		{"a service that is not available", DNS{Name: "_none._tcp.example", Type: "SRV"}, 5 * time.Minute, ""},
		{"services whose target does not exist", DNS{Name: "_lost._tcp.example", Type: "SRV"}, failureTTL, ""},
		{"a name that does not exist", DNS{Name: "nosuch.example", Type: "A"}, 0, ""},
		{"a name without addresses", DNS{Name: "ns1.example", Type: "AAAA"}, 0, ""},
		{
			"a zone of another server",
			DNS{Name: "www.example.org", Type: "A"},
			0,
			"! resolver " + resolver.String() + ": answered REFUSED",
		},
		{"a zone that cannot be read", DNS{Name: "www.broken.example", Type: "A"}, 0, "! answered SERVFAIL"},
		{"an invalid name", DNS{Name: "www..example", Type: "A"}, 0, `! "www..example" is not a domain name`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.dns.Resolver = resolver
			if got := listed(t, tt.dns, tt.want); got.TTL != tt.keep || got.Renew != nil {
				t.Errorf("got %+v, want a new poll after %v", got, tt.keep)
			}
		})
	}
	t.Run("only an answer without records is explained", func(t *testing.T) {
		for source, want := range map[DNS]string{
			{Name: "nosuch.example", Type: "A", Port: 81}: "the name nosuch.example does not exist in DNS, or has no A record; " +
				`to use /etc/hosts and search domains, write source.lua { function() return { "nosuch.example:81" } end }`,
			{Name: "nosuch.example", Type: "SRV"}:     "the name nosuch.example does not exist in DNS, or has no SRV record",
			{Name: "_none._tcp.example", Type: "SRV"}: "",
		} {
			source.Resolver = resolver
			if got := listed(t, source, ""); got.WhyEmpty != want {
				t.Errorf("%v: got %q, want %q", source, got.WhyEmpty, want)
			}
		}
	})
	t.Run("a truncated reply is requested again over TCP", func(t *testing.T) {
		listing, err := DNS{Name: "many.example", Type: "A", Resolver: resolver}.List(t.Context())
		if err != nil || len(listing.Members) != 200 {
			t.Errorf("%d addresses, %v, want 200", len(listing.Members), err)
		}
	})
}
