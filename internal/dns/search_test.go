package dns

import (
	"net/netip"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

func TestTheSearchContinuesAfterADomainWithoutRecords(t *testing.T) {
	const want = "www.second.example."
	server := forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		if m.Questions[0].Name.String() != want {
			m.Authoritative = true
			m.Answers = nil
		}
		return false
	})
	resolver := Resolver{Servers: []netip.AddrPort{server}, Search: []string{"first.example", "second.example"}}

	got, err := resolver.Find(t.Context(), "www", A)

	if err != nil || len(got.Records) != 1 {
		t.Errorf("got %+v, %v, want the record of %s", got, err, want)
	}
}
