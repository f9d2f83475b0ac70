package vrrp

import (
	"encoding/hex"
	"net/netip"
	"strings"
	"testing"
	"time"
)

func host(n byte) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, n}) }

func testSpec(version uint8) Spec {
	return Spec{ID: 51, Version: version, Every: time.Second, Peers: []netip.Addr{host(2), host(3)}, Addresses: []Address{{Prefix: netip.PrefixFrom(host(1), 32)}}}
}

func TestOnlyRightAdvertsCount(t *testing.T) {
	for _, version := range []uint8{2, 3} {
		s := testSpec(version)
		if a, err := s.decode(s.encode(host(2), host(3), 7)); err != nil || a != (advert{host(2), 7, time.Second}) {
			t.Errorf("version %d: %v, %v", version, a, err)
		}
		for want, spoil := range map[string]func(*packet){
			"hop limit is 254": func(p *packet) { p.hops, p.to = p.hops-1, s.multicast() },
			"checksum":         func(p *packet) { p.body[2]++ },
			"not in peers":     func(p *packet) { p.from = host(9) },
			"too short":        func(p *packet) { p.body = p.body[:7] },
		} {
			p := s.encode(host(2), host(3), 255)
			spoil(&p)
			expectIgnored(t, s, p, want)
		}
	}
	for want, spoil := range map[string]func(*Spec){
		"different id":       func(s *Spec) { s.ID++ },
		"is version 3":       func(s *Spec) { s.Version = 3 },
		"different password": func(s *Spec) { s.Password = "1111" },
		"interval is 0":      func(s *Spec) { s.Every = 0 },
		"other addresses":    func(s *Spec) { s.Addresses[0].Prefix = netip.PrefixFrom(host(8), 32) },
		"for other":          func(s *Spec) { s.Addresses = nil },
	} {
		other := testSpec(2)
		spoil(&other)
		expectIgnored(t, testSpec(2), other.encode(host(2), host(3), 255), want)
	}
}

func TestOnlyAListedPeerMayBeBehindARouter(t *testing.T) {
	s, far := testSpec(3), netip.MustParseAddr("10.0.1.2")
	p := s.encode(far, host(3), 100)
	p.hops--
	expectIgnored(t, s, p, "not in peers")
	s.Peers = nil
	expectIgnored(t, s, p, "hop limit")
	for _, peer := range []netip.Addr{far, host(2)} {
		s.Peers = []netip.Addr{peer}
		p := s.encode(peer, host(3), 100)
		p.hops--
		if _, err := s.decode(p); err != nil {
			t.Errorf("from %v: %v", peer, err)
		}
	}
}

// The checksums were computed independently, by section 5.2.8 of RFC 9568 and with the pseudo-header of RFC 5798.
func TestAdvertsOnTheWire(t *testing.T) {
	for want, change := range map[string]func(*Spec){
		"31336401006475d50a000001": func(*Spec) {},
		"31336401006460660a000001": func(s *Spec) { s.Checksum = ChecksumRFC9568 },
		"3133640000646a68":         func(s *Spec) { s.Checksum, s.Addresses[0].Excluded = ChecksumRFC9568, true },
	} {
		s := testSpec(3)
		change(&s)
		p := s.encode(host(2), s.multicast(), 100)
		if got := hex.EncodeToString(p.body); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if _, err := s.decode(p); err != nil {
			t.Errorf("%s: %v", want, err)
		}
	}
}

func TestAPeerThatDiffersIsHeardAndNamed(t *testing.T) {
	custom := netip.MustParseAddr("224.0.0.81")
	extra := Address{Prefix: netip.PrefixFrom(host(77), 32)}
	for want, differ := range map[string]func(ours, theirs *Spec){
		"":                                  func(_, _ *Spec) {},
		"every 2s, and this director every": func(_, theirs *Spec) { theirs.Every *= 2 },
		"10.0.0.2 advertises by multicast":  func(_, theirs *Spec) { theirs.Peers = nil },
		"10.0.0.2 advertises by unicast":    func(ours, _ *Spec) { ours.Peers = nil },
		"this director to 224.0.0.81":       func(ours, theirs *Spec) { ours.Peers, theirs.Peers, ours.Multicast = nil, nil, custom },
		`not use the checksum "keepalived"`: func(_, theirs *Spec) { theirs.Checksum = ChecksumRFC9568 },

		"10.0.0.2 advertises 10.0.0.77, which this director lacks": func(_, theirs *Spec) { theirs.Addresses = append(theirs.Addresses, extra) },
		"10.0.0.2 does not advertise 10.0.0.77,":                   func(ours, _ *Spec) { ours.Addresses = append(ours.Addresses, extra) },
	} {
		ours, theirs, to := testSpec(3), testSpec(3), host(3)
		differ(&ours, &theirs)
		if theirs.Peers == nil {
			to = theirs.multicast()
		}
		p := theirs.encode(host(2), to, 100)
		a, err := ours.decode(p)
		if got := ours.difference(p, a); err != nil || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	}
}

func TestAddressesDifferNeitherByOrderNorByBeingLeftOutOfOurAdverts(t *testing.T) {
	ours, theirs := testSpec(3), testSpec(3)
	address := func(n byte) Address { return Address{Prefix: netip.PrefixFrom(host(n), 32)} }
	theirs.Addresses = []Address{address(78), address(77), address(1)}
	ours.Addresses = []Address{address(1), address(77), address(78), address(79)}
	ours.Addresses[2].Excluded, ours.Addresses[3].Excluded = true, true
	if got := ours.addressDifference(theirs.encode(host(2), host(3), 100)); got != "" {
		t.Error(got)
	}
}

func expectIgnored(t *testing.T, s Spec, p packet, why string) {
	t.Helper()
	if _, err := s.decode(p); err == nil || !strings.Contains(err.Error(), why) {
		t.Errorf("version %d: got %v, want %q", s.Version, err, why)
	}
}

func FuzzAdvert(f *testing.F) {
	f.Add(testSpec(2).encode(host(2), host(3), 100).body)
	f.Add(testSpec(3).encode(host(2), host(3), 100).body)
	f.Fuzz(func(t *testing.T, body []byte) {
		p := packet{host(2), host(3), hopLimit, body}
		if len(body) >= headerSize { // or nearly all would fail at the checksum
			body[6], body[7] = 0, 0
			sum := p.checksum(ChecksumKeepalived)
			body[6], body[7] = byte(sum>>8), byte(sum)
		}
		for _, version := range []uint8{2, 3} {
			if a, err := testSpec(version).decode(p); err == nil && a.every <= 0 {
				t.Errorf("accepted %v", a)
			}
		}
		parseAnswer(body, false)
		parseAnswer(body, true)
	})
}
