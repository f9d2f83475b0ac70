package doctor

import (
	"fmt"
	"net/netip"
	"testing"

	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

// sourceText returns the source address of a probe, or a dash if it cannot be sent.
func sourceText(from netip.Addr) string {
	if !from.IsValid() {
		return "-"
	}
	return from.String()
}

// onFront adds an address to the clients' link.
func onFront(prefix string) change {
	return func(s *scene) { s.assign(address{Prefix: netip.MustParsePrefix(prefix), link: s.front}) }
}

func TestTheSourcesOfTheProbesOfAPath(t *testing.T) {
	own := onFront("10.0.0.2/24")
	oneArm := func(s *scene) {
		s.routes[lookup{to: s.server}] = route{kind: unicast, link: s.front, source: ownAddress.Addr()}
		s.owners[neighbour{s.front.index, s.server}] = []packet.MAC{serverMAC}
	}
	for _, tt := range []struct {
		name    string
		changes changes
		want    string // the sources of control, forwarded and outside
	}{
		{"NAT", changes{own}, "192.168.0.254 192.168.0.254 10.0.0.2"},
		{"NAT with only the VIP", nil, "192.168.0.254 192.168.0.254 10.0.0.1"},
		{"DR with only the VIP", changes{dr}, "192.168.0.254 192.168.0.254 -"},
		{"clients and servers on one link", changes{own, oneArm}, "10.0.0.2 10.0.0.2 -"},
		{"IPv6 in an IPv4 tunnel", changes{ipv6, tunnel(ipvs.Encapsulation{})}, "192.168.0.254 - -"},
		{"UDP", changes{on(ipvs.UDP, 53)}, "- - -"},
		{"all ports", changes{on(ipvs.TCP, 0)}, "- - -"},
		{"an unknown MAC address", changes{func(s *scene) { clear(s.owners) }}, "- - -"},
	} {
		s := newScene()
		for _, change := range tt.changes {
			change(s)
		}

		probes := s.trialOf(s.pathsOf(*s.service)[0])

		got := fmt.Sprintf("%s %s %s",
			sourceText(probes.control.From), sourceText(probes.forwarded.From), sourceText(probes.outside.From))
		if got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestTheControlProbeBypassesATunnel(t *testing.T) {
	s := newScene()
	tunnel(ipvs.Encapsulation{})(s)

	got := s.trialOf(s.pathsOf(*s.service)[0])

	if got.forwarded.Tunnel != s.server || got.control.Tunnel.IsValid() {
		t.Errorf("got %+v, want a tunnel to %v for the forwarded probe, and none for the control", got, s.server)
	}
}

func TestTheSourceOfAQuestionForAVIP(t *testing.T) {
	duplicate := func(s *scene) { s.assign(address{Prefix: ownAddress, link: s.front, dadFailed: true}) }
	for _, tt := range []struct {
		name    string
		changes changes
		want    string
	}{
		{"it is on the network", nil, "0.0.0.0"},
		{"it is absent", changes{noVIP}, "10.0.0.2"},
		{"its subnet is preferred", changes{parked, onFront("10.7.0.2/24"), onFront("10.0.0.2/24")}, "10.0.0.2"},
		{"another subnet will do", changes{parked, onFront("10.7.0.2/24")}, "10.7.0.2"},
		{"no other address", changes{parked}, "-"},
		{"only a duplicate address", changes{parked, duplicate}, "-"},
		{"IPv6", changes{ipv6, onFront("fe80::2/64")}, "fe80::2"},
		{"no carrier", changes{func(s *scene) { s.front.carrier = false }}, "-"},
		{"no ARP", changes{func(s *scene) { s.front.noARP = true }}, "-"},
	} {
		s := newScene()
		for _, change := range tt.changes {
			change(s)
		}
		s.links = map[int]link{s.front.index: s.front}

		q, canAsk := s.questionForVIP(s.front, s.vip)

		got := "-"
		if canAsk {
			got = q.From.String()
		}
		if got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}
