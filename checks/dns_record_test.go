package checks

import (
	"net"
	"net/netip"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestReceivedAndWantedRecordsHaveTheSameText(t *testing.T) {
	name := dnsmessage.MustNewName("Web.")
	for _, tt := range []struct {
		kind, wanted string
		received     dnsmessage.ResourceBody
	}{
		{"A", "192.0.2.1", &dnsmessage.AResource{A: [4]byte{192, 0, 2, 1}}},
		{"AAAA", "0::A", &dnsmessage.AAAAResource{AAAA: [16]byte{15: 10}}},
		{"CNAME", "WEB", &dnsmessage.CNAMEResource{CNAME: name}},
		{"NS", "web.", &dnsmessage.NSResource{NS: name}},
		{"PTR", "web", &dnsmessage.PTRResource{PTR: name}},
		{"TXT", "One two", &dnsmessage.TXTResource{TXT: []string{"One t", "wo"}}},
		{"MX", "010  web", &dnsmessage.MXResource{Pref: 10, MX: name}},
		{"SRV", "1 2 3 web", &dnsmessage.SRVResource{Priority: 1, Weight: 2, Port: 3, Target: name}},
		{
			"SOA",
			"web web 1 2 3 4 5",
			&dnsmessage.SOAResource{NS: name, MBox: name, Serial: 1, Refresh: 2, Retry: 3, Expire: 4, MinTTL: 5},
		},
	} {
		c := DNS{Type: tt.kind, Answers: []string{tt.wanted}}
		addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, query []byte) {
			s.WriteToUDPAddrPort(dnsResponse(t, query, func(m *dnsmessage.Message) { addAnswer(m, tt.received) }), from)
		})

		got := ask(t, c, addr)

		checktest.Expect(t, got, checktest.Passing("NOERROR, 1 record"))
	}
}

func TestOnlyRecordsOfTheQueriedTypeCount(t *testing.T) {
	addr := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, query []byte) {
		response := dnsResponse(t, query, func(m *dnsmessage.Message) {
			addAnswer(m, &dnsmessage.CNAMEResource{CNAME: dnsmessage.MustNewName("web.")})
			addAnswer(m, &dnsmessage.AResource{A: [4]byte{192, 0, 2, 1}})
		})
		s.WriteToUDPAddrPort(response, from)
	})

	got := ask(t, DNS{Type: "A", Answers: []string{"192.0.2.1"}}, addr)

	checktest.Expect(t, got, checktest.Passing("NOERROR, 1 record"))
}
