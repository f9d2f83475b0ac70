package checks

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// nsdZone is a zone of the name server in tests. The records of "big" do not fit a UDP response; the zone
// broken.example cannot be read.
const nsdZone = `
$ORIGIN example.
$TTL 300
@     SOA  ns1.example. admin.example. 2026010101 3600 600 86400 300
@     NS   ns1.example.
@     MX   10 mail.example.
@     TXT  "v=spf1 " "-all"
ns1   A    192.0.2.1
www   A    192.0.2.10
www   A    192.0.2.11
www   AAAA 2001:db8::10
alias CNAME www.example.
_ldap._tcp SRV 0 5 389 ldap.example.
10.2.0.192.in-addr PTR www.example.
`

// dotZone has the mail address first.last@dot.example.
const dotZone = `dot.example. 300 SOA ns1.dot.example. first\.last.dot.example. 1 2 3 4 5
`

// nsd runs a real name server, over UDP and TCP.
func nsd(t testing.TB) netip.AddrPort {
	t.Helper()
	var big strings.Builder
	for i := range 200 {
		fmt.Fprintf(&big, "big TXT \"number %d\"\n", i)
	}
	return servertest.NSD(t, map[string]string{
		"example":        nsdZone + big.String(),
		"dot.example":    dotZone,
		"broken.example": "",
	})
}
