package vrrp

import (
	"net/netip"
	"testing"
)

func TestAPeerThatDiffersIsHeardAndNamed(t *testing.T) {
	extra := onEth0("10.0.0.77/32")
	for want, differ := range map[string]func(ours, theirs *Spec){
		"":                                  func(_, _ *Spec) {},
		"every 2s, and this director every": func(_, theirs *Spec) { theirs.Every *= 2 },
		"10.0.0.2 advertises by multicast":  func(_, theirs *Spec) { theirs.Peers = nil },
		"10.0.0.2 advertises by unicast":    func(ours, _ *Spec) { ours.Peers = nil },
		`not use the checksum "keepalived"`: func(_, theirs *Spec) { theirs.Checksum = ChecksumRFC9568 },
		"this director to 224.0.0.81": func(ours, theirs *Spec) {
			ours.Multicast = netip.MustParseAddr("224.0.0.81")
			ours.Peers = nil
			theirs.Peers = nil
		},
		"10.0.0.2 advertises 10.0.0.77, which this director lacks": func(_, theirs *Spec) {
			theirs.Addresses = append(theirs.Addresses, extra)
		},
		"10.0.0.2 does not advertise 10.0.0.77,": func(ours, _ *Spec) {
			ours.Addresses = append(ours.Addresses, extra)
		},
	} {
		ours, theirs := testSpec(3), testSpec(3)
		differ(&ours, &theirs)
		to := host(3)
		if theirs.Peers == nil {
			to = theirs.multicast()
		}
		p := theirs.encode(host(2), to, usualPriority)

		a, err := ours.decode(p)

		must(t, err)
		expectText(t, "difference", ours.difference(p, a), want)
	}
}

func TestAddressesDifferNeitherByOrderNorByBeingLeftOutOfOurAdverts(t *testing.T) {
	listed := func(n byte) Address { return Address{Prefix: netip.PrefixFrom(host(n), 32)} }
	excluded := func(n byte) Address { return Address{Prefix: listed(n).Prefix, Excluded: true} }
	ours, theirs := testSpec(3), testSpec(3)
	ours.Addresses = []Address{listed(1), listed(77), excluded(78), excluded(79)}
	theirs.Addresses = []Address{listed(78), listed(77), listed(1)}

	got := ours.addressDifference(theirs.encode(host(2), host(3), usualPriority))

	expect(t, "difference", got, "")
}
