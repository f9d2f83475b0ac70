package dns

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// zone returns a zone for the name server of the tests. The records of "many" do not
// fit a UDP response.
func zone() string {
	var text strings.Builder
	text.WriteString(`
$ORIGIN example.
$TTL 300
@     SOA  ns1.example. admin.example. 2026010101 3600 600 86400 300
@     NS   ns1.example.
ns1   A    192.0.2.1
www   60 A 192.0.2.10
www   A    192.0.2.11
alias 30 CNAME www.example.
zero  0 A  192.0.2.20
sub   NS   ns1.example.
`)
	for i := range 200 {
		fmt.Fprintf(&text, "many A 192.168.%d.%d\n", i/100, i%100)
	}
	return text.String()
}

func nsd(t *testing.T) Resolver {
	t.Helper()
	return Resolver{Servers: []netip.AddrPort{servertest.NSD(t, map[string]string{"example": zone(), "broken.example": ""})}}
}

// summary returns the number of records and the time to live of an answer.
func summary(a Answer, err error) string {
	if err != nil {
		return "! " + err.Error()
	}
	return fmt.Sprintf("%d for %v", len(a.Records), a.TTL)
}

func mustName(t testing.TB, text string) Name {
	t.Helper()
	name, err := NewName(text)
	if err != nil {
		t.Fatal(err)
	}
	return name
}

func TestLookupWithNSD(t *testing.T) {
	servertest.Installed(t, "nsd")
	r := nsd(t)
	server := "resolver " + r.Servers[0].String() + ": "
	for _, tt := range []struct{ name, asked, kind, want string }{
		{"records with different times to live", "www.example", "A", "2 for 1m0s"},
		{"upper case and a last dot", "WWW.Example.", "A", "2 for 1m0s"},
		{"a CNAME with a shorter time to live", "alias.example", "A", "2 for 30s"},
		{"the CNAME itself", "alias.example", "CNAME", "1 for 30s"},
		{"a record with time to live 0", "zero.example", "A", "1 for 0s"},
		{"truncated over UDP, then over TCP", "many.example", "A", "200 for 5m0s"},
		{"a name that does not exist", "nosuch.example", "A", "0 for 0s"},
		{"a name without such records", "ns1.example", "AAAA", "0 for 0s"},
		{"a delegated zone", "www.sub.example", "A", "! " + server + "does not have the zone, and does not recurse"},
		{"a zone of another server", "www.example.org", "A", "! " + server + "answered REFUSED"},
		{"a zone that cannot be read", "www.broken.example", "A", "! " + server + "answered SERVFAIL"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := summary(r.Lookup(t.Context(), mustName(t, tt.asked), TypeOf(tt.kind))); got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}

func TestFindInSearchDomains(t *testing.T) {
	servertest.Installed(t, "nsd")
	r := nsd(t)
	r.Search, r.Dots = []string{"none.example", "example."}, 1
	for _, tt := range []struct{ name, asked, want string }{
		{"in the second domain", "www", "2 for 1m0s"},
		{"with a last dot", "www.", "! answered REFUSED"},
		{"a complete name", "www.example", "2 for 1m0s"},
		{"nowhere", "nosuch.example", "0 for 0s"},
		{"an invalid name", "a..b", `! label "": want 1 to 63 visible characters`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := summary(r.Find(t.Context(), tt.asked, A))
			wrong, refused := strings.CutPrefix(tt.want, "! ")
			if !refused && got != tt.want || refused && !strings.Contains(got, wrong) {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}

func TestCandidates(t *testing.T) {
	for _, tt := range []struct {
		text   string
		dots   int
		search string
		want   string
	}{
		{"www", 1, "a b", "www.a. www.b. www."},
		{"www.x", 1, "a b", "www.x. www.x.a. www.x.b."},
		{"www.x", 2, "a.", "www.x.a. www.x."},
		{"www.", 1, "a", "www."},
		{"www", 0, "a", "www. www.a."},
		{"www", 1, "", "www."},
	} {
		r := Resolver{Search: strings.Fields(tt.search), Dots: tt.dots}
		if got := strings.Join(r.candidates(tt.text), " "); got != tt.want {
			t.Errorf("%s with %d dots in %q: %s, want %s", tt.text, tt.dots, tt.search, got, tt.want)
		}
	}
}
