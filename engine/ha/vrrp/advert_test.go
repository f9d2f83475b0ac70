package vrrp

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"testing"
	"time"
)

func TestAnEncodedAdvertIsDecoded(t *testing.T) {
	for _, spec := range []Spec{testSpec(2), testSpec(3)} {
		got, err := spec.decode(spec.encode(host(2), host(3), 7))

		must(t, err)
		expect(t, "advert", got, advert{from: host(2), priority: 7, every: time.Second})
	}
}

func TestAnInvalidPacketIsIgnored(t *testing.T) {
	for reason, spoil := range map[string]func(*packet){
		"checksum":     func(p *packet) { p.body[priorityAt]++ },
		"not in peers": func(p *packet) { p.from = host(9) },
		"too short":    func(p *packet) { p.body = p.body[:headerSize-1] },
		"hop limit is 254": func(p *packet) {
			p.to = standardGroup4
			p.hops--
		},
	} {
		for _, spec := range []Spec{testSpec(2), testSpec(3)} {
			p := spec.encode(host(2), host(3), ownerPriority)

			spoil(&p)

			expectIgnored(t, spec, p, reason)
		}
	}
}

func TestAnAdvertOfAnIncompatibleSpecIsIgnored(t *testing.T) {
	for reason, change := range map[string]func(*Spec){
		"different id":       func(s *Spec) { s.ID++ },
		"is version 3":       func(s *Spec) { s.Version = 3 },
		"different password": func(s *Spec) { s.Password = "1111" },
		"interval is 0":      func(s *Spec) { s.Every = 0 },
		"other addresses":    func(s *Spec) { s.Addresses[0] = onEth0("10.0.0.8/32") },
		"for other":          func(s *Spec) { s.Addresses = nil },
	} {
		other := testSpec(2)
		change(&other)

		p := other.encode(host(2), host(3), ownerPriority)

		expectIgnored(t, testSpec(2), p, reason)
	}
}

func TestOnlyAListedPeerMayBeBehindARouter(t *testing.T) {
	far := netip.MustParseAddr("10.0.1.2")
	spec := testSpec(3)
	routed := func(from netip.Addr) packet {
		p := spec.encode(from, host(3), usualPriority)
		p.hops--
		return p
	}
	expectIgnored(t, spec, routed(far), "not in peers")

	spec.Peers = nil
	expectIgnored(t, spec, routed(far), "hop limit")

	for _, peer := range []netip.Addr{far, host(2)} {
		spec.Peers = []netip.Addr{peer}
		_, err := spec.decode(routed(peer))
		expect(t, "error for the peer "+peer.String(), err, nil)
	}
}

// The checksums were computed independently, by section 5.2.8 of RFC 9568 and with the pseudo-header of RFC 5798.
func TestAdvertsOnTheWire(t *testing.T) {
	for _, tt := range []struct {
		checksum   Checksum
		isExcluded bool
		want       string
	}{
		{ChecksumKeepalived, false, "31336401006475d50a000001"},
		{ChecksumRFC9568, false, "31336401006460660a000001"},
		{ChecksumRFC9568, true, "3133640000646a68"},
	} {
		spec := testSpec(3)
		spec.Checksum = tt.checksum
		spec.Addresses[0].Excluded = tt.isExcluded

		p := spec.encode(host(2), spec.multicast(), usualPriority)
		_, err := spec.decode(p)

		expect(t, "message", hex.EncodeToString(p.body), tt.want)
		expect(t, "error of decoding "+tt.want, err, nil)
	}
}

func expectIgnored(t *testing.T, spec Spec, p packet, reason string) {
	t.Helper()
	_, err := spec.decode(p)
	expectText(t, fmt.Sprint("error in version ", spec.Version), fmt.Sprint(err), reason)
}

func FuzzAdvert(f *testing.F) {
	specs := []Spec{testSpec(2), testSpec(3)}
	for _, spec := range specs {
		f.Add(spec.encode(host(2), host(3), usualPriority).body)
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		p := packet{from: host(2), to: host(3), hops: hopLimit, body: body}
		if len(body) >= headerSize {
			// Without a right checksum, nearly all inputs would be rejected early.
			binary.BigEndian.PutUint16(body[checksumAt:], 0)
			binary.BigEndian.PutUint16(body[checksumAt:], p.checksum(ChecksumKeepalived))
		}

		for _, spec := range specs {
			a, err := spec.decode(p)
			if err == nil && a.every <= 0 {
				t.Errorf("accepted the interval %v, want a positive one", a.every)
			}
		}
		parseAnswer(body, false)
		parseAnswer(body, true)
	})
}

func TestAnAdvertWithAnotherPasswordIsIgnored(t *testing.T) {
	ours, theirs := testSpec(2), testSpec(2)
	ours.Password = "secret"
	theirs.Password = "secret2"

	expectIgnored(t, ours, theirs.encode(host(2), host(3), usualPriority), "different password")
}

func TestOtherDirectorsMayUseTheIDInAnotherMulticastGroup(t *testing.T) {
	theirs := testSpec(3)
	theirs.Addresses[0] = onEth0("10.0.0.8/32")
	for group, reason := range map[string]string{"224.0.0.18": "other addresses", "224.0.0.81": "different id"} {
		p := theirs.encode(host(2), netip.MustParseAddr(group), usualPriority)

		expectIgnored(t, testSpec(3), p, reason)
	}
}

func TestAnAdvertOfVersion2SaysWhetherItHasAPassword(t *testing.T) {
	for password, want := range map[string]byte{"": 0, "secret": 1} {
		spec := testSpec(2)
		spec.Password = password

		p := spec.encode(host(2), host(3), usualPriority)

		expect(t, fmt.Sprintf("authentication type with %q", password), p.body[authTypeAt], want)
	}
}
