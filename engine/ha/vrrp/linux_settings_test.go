package vrrp

import (
	"encoding/binary"
	"math"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestWhichErrorsMeanThatASettingIsAlreadyRemoved(t *testing.T) {
	for errno, want := range map[unix.Errno]bool{unix.EADDRNOTAVAIL: true, unix.ESRCH: true, unix.EPERM: false} {
		expect(t, errno.Error(), isAbsent(errno), want)
	}
}

func TestTheMessageForAnAddress(t *testing.T) {
	const flags6 = unix.IFA_F_NODAD | unix.IFA_F_NOPREFIXROUTE
	for _, tt := range []struct {
		prefix                  string
		lifetime                time.Duration
		family                  uint8
		flags, valid, preferred uint32
	}{
		{"10.0.0.1/32", 0, unix.AF_INET, 0, math.MaxUint32, math.MaxUint32},
		{"10.0.0.2/32", 1100 * time.Millisecond, unix.AF_INET, 0, 2, 2},
		{"fd00::1/64", time.Second, unix.AF_INET6, flags6, 1, 0},
	} {
		a := address{Address: onEth0(tt.prefix)}

		var seconds unix.IfaCacheinfo
		_, err := binary.Decode(a.lifetimes(tt.lifetime).Data, binary.NativeEndian, &seconds)

		must(t, err)
		expect(t, "lifetimes of "+tt.prefix, seconds, unix.IfaCacheinfo{Valid: tt.valid, Prefered: tt.preferred})
		expect(t, "family of "+tt.prefix, a.message().Family, tt.family)
		expect(t, "flags of "+tt.prefix, a.message().Attributes.Flags, tt.flags)
	}
}

func TestTheMessageForARoute(t *testing.T) {
	type fields struct {
		kind, scope   uint8
		flags, metric uint32
	}
	to4 := netip.MustParsePrefix("10.2.0.0/24")
	to6 := netip.MustParsePrefix("fd02::/64")
	for r, want := range map[Route]fields{
		{To: to4}:                             {kind: unix.RTN_UNICAST, scope: unix.RT_SCOPE_LINK},
		{To: to4, Via: host(9), OnLink: true}: {kind: unix.RTN_UNICAST, flags: unix.RTNH_F_ONLINK},
		{To: to6, Blackhole: true}:            {kind: unix.RTN_BLACKHOLE, metric: 1},
		{To: to6, Blackhole: true, Metric: 7}: {kind: unix.RTN_BLACKHOLE, metric: 7},
	} {
		m := route{Route: r}.message()

		expect(t, r.String(), fields{m.Type, m.Scope, m.Flags, m.Attributes.Priority}, want)
	}
}

func TestTheMessageForARuleHasOnlyItsSelectors(t *testing.T) {
	anywhere := netip.MustParsePrefix("0.0.0.0/0")
	subnet := netip.MustParsePrefix("10.2.0.0/24")
	type selectors struct{ from, to, link, mark bool }
	for r, want := range map[Rule]selectors{
		{From: subnet, To: anywhere, Mark: 1}:           {from: true, mark: true},
		{From: anywhere, To: subnet, Interface: "eth0"}: {to: true, link: true},
	} {
		a := r.message().Attributes

		expect(t, r.String(), selectors{a.Src != nil, a.Dst != nil, a.IIFName != nil, a.FwMark != nil}, want)
	}
}

func TestANewVirtualLinkIsABridgedMacvlanOfItsParent(t *testing.T) {
	v := virtualLink{name: "vrrp", parent: 2, mac: [macSize]byte(macOf(1))}

	got, err := parseLink(marshal(t, v.message(link{})).Data)

	must(t, err)
	expect(t, "link", got, link{name: "vrrp", mac: macOf(1), macvlan: macvlan{parent: 2, bridged: true}})
}
