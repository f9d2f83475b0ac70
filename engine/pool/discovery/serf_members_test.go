package discovery

import (
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/hashicorp/serf/client"

	"luavs/internal/testkit/servertest"
)

// serfMember parses a description such as "web1 10.0.0.1 alive port=80". The tag role is web by default.
func serfMember(description string) client.Member {
	words := strings.Fields(description)
	tags := map[string]string{"role": "web"}
	for _, tag := range words[3:] {
		name, value, _ := strings.Cut(tag, "=")
		tags[name] = value
	}
	return client.Member{Name: words[0], Addr: net.ParseIP(words[1]), Status: words[2], Tags: tags}
}

func TestWhichSerfMembersAreServers(t *testing.T) {
	for _, tt := range []struct{ members, want string }{
		{"a 10.0.0.1 failed", `10.0.0.1:0*1(a){"role":"web"}`},
		{"a 10.0.0.1 failed, b 10.0.0.1 alive", `10.0.0.1:0*1(b){"role":"web"}`},
		{"a 10.0.0.1 alive port=80 weight=3", `10.0.0.1:80*3(a){"port":"80","role":"web","weight":"3"}`},
		{"a 10.0.0.1 alive state=drain", `10.0.0.1:0*1(a)/drain{"role":"web","state":"drain"}`},
		{"a 10.0.0.1 left", ""},
		{"a 10.0.0.1 alive role=db", ""},
		{"a 10.0.1.1 alive", `! member "a" is left out: 10.0.1.1 is not in from`},
		{"a 10.0.0.1 alive port=65536", "! want integers"},
		{"a 10.0.0.1 alive weight=-1", "! want integers"},
		{"a 10.0.0.1 alive state=off", "! tag state: want drain, maintenance or no such tag"},
	} {
		t.Run(tt.members, func(t *testing.T) {
			var members []client.Member
			for description := range strings.SplitSeq(tt.members, ",") {
				members = append(members, serfMember(description))
			}
			var reported error
			options := SerfOptions{
				Tags:    map[string]string{"role": "web"},
				From:    []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")},
				Skipped: func(err error) { reported = err },
			}

			listing := options.listing(members)

			compare(t, brief(listing.Members), reported, tt.want)
		})
	}
}

func TestSerfWithoutAnAgent(t *testing.T) {
	source := NewSerf(SerfOptions{Agent: servertest.Port(t)})
	listed(t, source, "! is the serf agent running?")

	must(t, source.Close())
	listed(t, source, "! context canceled")
}
