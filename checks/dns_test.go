package checks

import (
	"regexp"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestDNSWithNSD(t *testing.T) {
	servertest.Installed(t, "nsd")
	addr := nsd(t)
	records := func(kind, name string, answers ...string) DNS { return DNS{Type: kind, Name: name, Answers: answers} }
	tests := []struct {
		name  string
		check DNS
		want  check.Result
	}{
		{"an address", records("A", "www.example", "192.0.2.11"), checktest.Passing("NOERROR, 2 records")},
		{"both addresses, in any order", records("A", "WWW.example.", "192.0.2.11", "192.0.2.10"), checktest.Pass},
		{
			"another address",
			records("A", "www.example", "192.0.2.12"),
			checktest.Fail(check.Body, `answer: "192.0.2.12" not found in 2 A records`),
		},
		{"an address behind a CNAME", records("a", "alias.example", "192.0.2.10"), checktest.Pass},
		{"AAAA", records("AAAA", "www.example", "2001:DB8:0::10"), checktest.Pass},
		{"CNAME", records("CNAME", "alias.example", "www.example"), checktest.Pass},
		{"NS", records("NS", "example", "NS1.example."), checktest.Pass},
		{"MX", records("MX", "example", "10 mail.example"), checktest.Pass},
		{
			"MX of another preference",
			records("MX", "example", "20 mail.example"),
			checktest.Fail(check.Body, `answer: "20 mail.example" not found in 1 MX records`),
		},
		{"SRV", records("SRV", "_ldap._tcp.example", "0 5 389 ldap.example"), checktest.Pass},
		{"PTR", records("PTR", "10.2.0.192.in-addr.example", "www.example"), checktest.Pass},
		{"TXT with joined strings", records("TXT", "example", "v=spf1 -all"), checktest.Pass},
		{"SOA", records("SOA", "example", "ns1.example admin.example 2026010101 3600 600 86400 300"), checktest.Pass},
		{"SOA with a dot in the mailbox", DNS{Name: "dot.example"}, checktest.Passing("NOERROR, 1 record")},
		{
			"the mailbox with its dot",
			records("SOA", "dot.example", `ns1.dot.example first\.last.dot.example 1 2 3 4 5`),
			checktest.Pass,
		},
		{"a serial that matches", DNS{Name: "example", AnswerMatch: regexp.MustCompile(` 2026\d{6} `)}, checktest.Pass},
		{
			"a serial that does not",
			DNS{Name: "example", AnswerMatch: regexp.MustCompile(` 2027\d{6} `)},
			checktest.Fail(check.Body, `answer: a match of " 2027\\d{6} " not found in 1 SOA records`),
		},
		{"no record of the type is a pass", records("AAAA", "ns1.example"), checktest.Passing("NOERROR, 0 records")},
		{
			"no record of the type, but one is wanted",
			DNS{Type: "AAAA", Name: "ns1.example", MinAnswers: 1},
			checktest.Fail(check.Body, "answer: 0 AAAA records, want 1"),
		},
		{"over TCP", DNS{Name: "www.example", Type: "A", TCP: true, MinAnswers: 2}, checktest.Pass},
		{
			"too large for UDP, then over TCP",
			DNS{Name: "big.example", Type: "TXT", MinAnswers: 200},
			checktest.Passing("NOERROR, 200 records"),
		},
		{"a record of a large answer", records("TXT", "big.example", "number 199"), checktest.Pass},
		{"without EDNS", DNS{Name: "www.example", Type: "A", EDNS: -1, MinAnswers: 2}, checktest.Pass},
		{"without recursion", DNS{Name: "www.example", Type: "A", NoRecursion: true, MinAnswers: 2}, checktest.Pass},
		{"no such name", records("A", "nosuch.example"), checktest.Fail(check.Status, "rcode NXDOMAIN, want NOERROR")},
		{
			"no such name, with NXDOMAIN accepted",
			DNS{Name: "nosuch.example", Codes: []string{"noerror", "nxdomain"}},
			checktest.Passing("NXDOMAIN, 0 records"),
		},
		{"a zone of another server", DNS{}, checktest.Fail(check.Status, "rcode REFUSED, want NOERROR")},
		{
			"a zone that the server cannot read",
			records("A", "broken.example"),
			checktest.Fail(check.Status, "rcode SERVFAIL, want NOERROR"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if err := tt.check.Mistakes(); err != nil {
				t.Fatal(err)
			}

			got := askWithoutLeaks(t, tt.check, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

func TestDNSToAClosedPort(t *testing.T) {
	got := ask(t, DNS{}, servertest.Port(t))
	checktest.Expect(t, got, checktest.Fail(check.Refused, "connection refused (query sent)"))

	got = ask(t, DNS{TCP: true}, servertest.Port(t))
	checktest.Expect(t, got, checktest.Fail(check.Refused, "connection refused"))
}
