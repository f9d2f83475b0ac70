package vrrp

import (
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
			"hop limit is 254": func(p *packet) { p.hops-- },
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
		"another id":       func(s *Spec) { s.ID++ },
		"is version 3":     func(s *Spec) { s.Version = 3 },
		"another password": func(s *Spec) { s.Password = "1111" },
		"interval is 0":    func(s *Spec) { s.Every = 0 },
		"other addresses":  func(s *Spec) { s.Addresses[0].Prefix = netip.PrefixFrom(host(8), 32) },
	} {
		other := testSpec(2)
		spoil(&other)
		expectIgnored(t, testSpec(2), other.encode(host(2), host(3), 255), want)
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
			sum := p.checksum()
			body[6], body[7] = byte(sum>>8), byte(sum)
		}
		for _, version := range []uint8{2, 3} {
			if a, err := testSpec(version).decode(p); err == nil && a.every <= 0 {
				t.Errorf("accepted %v", a)
			}
		}
		answerer(body, host(1))
		answerer(body, netip.IPv6Loopback())
	})
}
