package sorrypage

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"luavs/ipvs"
)

func service(addr string) ipvs.Service {
	return ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort(addr))}
}

func TestDestinationIsNextToTheVirtualServer(t *testing.T) {
	for addr, want := range map[string]string{
		"10.0.0.1:80": "10.0.0.1:20080", "10.0.0.1:45535": "10.0.0.1:65535", "[2001:db8::1]:80": "[2001:db8::1]:20080",
	} {
		of := service(addr)
		d := Destination(of.ServiceKey)
		if got := d.Addr.String(); got != want || Check(of) != nil || d.Forward != ipvs.NAT {
			t.Errorf("%s: %+v, %v", addr, d, Check(of))
		}
	}
}

func TestJoinAddsThePageIfNoServerHasAWeight(t *testing.T) {
	key := service("10.0.0.1:80").ServiceKey
	for members, want := range map[string]string{
		"":                              "10.0.0.1:20080=1",
		"192.168.0.1:80=0":              "10.0.0.1:20080=1 192.168.0.1:80=0",
		"9.0.0.1:80=0":                  "9.0.0.1:80=0 10.0.0.1:20080=1",
		"9.0.0.1:80=0 192.168.0.1:80=2": "9.0.0.1:80=0 192.168.0.1:80=2",
		"10.0.0.1:20080=0":              "10.0.0.1:20080=1",
	} {
		before := destinations(t, members)
		if got := text((&Page{}).Join(before, key)); got != want || text(before) != members {
			t.Errorf("%q: got %q, want %q", members, got, want)
		}
		if got := text((*Page)(nil).Join(before, key)); got != members {
			t.Errorf("%q without a page: got %q", members, got)
		}
	}
}

func destinations(t *testing.T, members string) (all []ipvs.Destination) {
	for _, word := range strings.Fields(members) {
		addr, weight, _ := strings.Cut(word, "=")
		d := ipvs.Destination{Addr: netip.MustParseAddrPort(addr)}
		if _, err := fmt.Sscan(weight, &d.Weight); err != nil {
			t.Fatal(err)
		}
		all = append(all, d)
	}
	return all
}

func text(members []ipvs.Destination) string {
	var words []string
	for _, d := range members {
		words = append(words, fmt.Sprintf("%v=%d", d.Addr, d.Weight))
	}
	return strings.Join(words, " ")
}

func TestRedirectsAreWholeAddresses(t *testing.T) {
	for _, good := range []string{"https://status.example.org/", "http://10.0.0.9:8080/sorry?from=shop&x=%C3%A4#top", "https://[2001:db8::1]/"} {
		if err := CheckRedirect(good); err != nil {
			t.Errorf("%s: %v", good, err)
		}
	}
	for _, bad := range []string{
		"", "/sorry", "//status.example.org/", "status.example.org", "ftp://example.org/", "https://", "https:///x", "https://:80/",
		"https://a:b@example.org/", "https://example.org/ x", "https://example.org/\r\nSet-Cookie: a=b", "https://example.org/\n", "https://example.org/ü", "javascript:alert(1)",
	} {
		if CheckRedirect(bad) == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

func TestAPageNeedsPlainTCPAndRoomForItsPort(t *testing.T) {
	udp := service("10.0.0.1:80")
	udp.Protocol = ipvs.UDP
	tests := []struct {
		of   ipvs.Service
		want string
	}{
		{service("10.0.0.1:1"), "<nil>"},
		{service("10.0.0.1:45535"), "<nil>"},
		{service("10.0.0.1:45536"), "from 1 to 45535"},
		{service("10.0.0.1:0"), "from 1 to 45535"},
		{service("10.0.0.1:443"), "HTTPS"},
		{udp, "over TCP"},
		{ipvs.Service{ServiceKey: ipvs.ServiceKey{FWMark: 1}}, "firewall mark"},
	}
	for _, tt := range tests {
		if got := fmt.Sprint(Check(tt.of)); !strings.Contains(got, tt.want) {
			t.Errorf("%v: got %q, want %q in it", tt.of.ServiceKey, got, tt.want)
		}
	}
}
