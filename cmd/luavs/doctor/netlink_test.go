package doctor

import (
	"encoding/binary"
	"maps"
	"slices"
	"testing"

	"github.com/mdlayher/netlink"
	"github.com/mdlayher/netlink/nltest"
	"golang.org/x/sys/unix"

	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

// A kernelReply is the body of a netlink message: a struct of the kernel, and attributes by type.
type kernelReply struct {
	header     any
	attributes attributeMap
}

type attributeMap map[uint16][]byte

func (m attributeMap) encode() []byte {
	var all []netlink.Attribute
	for _, kind := range slices.Sorted(maps.Keys(m)) {
		all = append(all, netlink.Attribute{Type: kind, Data: m[kind]})
	}
	return nltest.MustMarshalAttributes(all)
}

func native32(n uint32) []byte { return binary.NativeEndian.AppendUint32(nil, n) }

// socketWith returns a socket that has the same replies to every request.
func socketWith(replies ...kernelReply) routingSocket {
	return routingSocket{nltest.Dial(func(requests []netlink.Message) (all []netlink.Message, _ error) {
		for _, reply := range replies {
			data, err := binary.Append(nil, binary.NativeEndian, reply.header)
			if err != nil {
				return nil, err
			}
			data = append(data, reply.attributes.encode()...)
			all = append(all, netlink.Message{Header: requests[0].Header, Data: data})
		}
		return all, nil
	})}
}

func TestLinksAreDecoded(t *testing.T) {
	ofKind := func(kind string) attributeMap {
		return attributeMap{unix.IFLA_LINKINFO: attributeMap{unix.IFLA_INFO_KIND: []byte(kind)}.encode()}
	}
	withXDP := attributeMap{unix.IFLA_XDP: attributeMap{unix.IFLA_XDP_PROG_ID: native32(1)}.encode()}
	for want, reply := range map[link]kernelReply{
		{up: true, ethernet: true}:  {unix.IfInfomsg{Flags: unix.IFF_UP, Type: unix.ARPHRD_ETHER}, ofKind("veth")},
		{carrier: true, vrf: true}:  {unix.IfInfomsg{Flags: unix.IFF_LOWER_UP}, ofKind("vrf")},
		{noARP: true, dummy: true}:  {unix.IfInfomsg{Flags: unix.IFF_NOARP}, ofKind("dummy")},
		{loopback: true, xdp: true}: {unix.IfInfomsg{Flags: unix.IFF_LOOPBACK}, withXDP},
	} {
		reply.attributes[unix.IFLA_MTU] = native32(1500)
		want.mtu = 1500

		got, err := socketWith(reply).links()

		if err != nil || got[0] != want {
			t.Errorf("got %+v and the error %v, want %+v", got, err, want)
		}
	}
}

func TestOnlyAddressesOfKnownLinksAreRead(t *testing.T) {
	front := link{index: 2}
	own := attributeMap{unix.IFA_LOCAL: ownAddress.Addr().AsSlice()}
	socket := socketWith(
		kernelReply{unix.IfAddrmsg{Index: 2, Prefixlen: 24}, own},
		kernelReply{unix.IfAddrmsg{Index: 2, Prefixlen: 24, Flags: unix.IFA_F_DADFAILED}, own},
		kernelReply{unix.IfAddrmsg{Index: 3, Prefixlen: 24}, own},
	)

	got, err := socket.addresses(map[int]link{front.index: front})

	want := []address{{Prefix: ownAddress, link: front}, {Prefix: ownAddress, link: front, dadFailed: true}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %#v and the error %v, want %#v", got, err, want)
	}
}

func TestRoutesAreDecoded(t *testing.T) {
	front := link{index: 2, mtu: 1500}
	plain := unix.RtMsg{Type: unix.RTN_UNICAST}
	smallMTU := attributeMap{unix.RTAX_MTU: native32(1400)}.encode()
	for want, reply := range map[route]kernelReply{
		{kind: local}:                           {unix.RtMsg{Type: unix.RTN_LOCAL}, nil},
		{kind: unicast, link: front, mtu: 1500}: {plain, attributeMap{unix.RTA_OIF: native32(2)}},
		{kind: unicast, gateway: router}:        {plain, attributeMap{unix.RTA_GATEWAY: router.AsSlice()}},
		{kind: unicast, mtu: 1400}:              {plain, attributeMap{unix.RTA_METRICS: smallMTU}},
	} {
		got, err := socketWith(reply).route(lookup{to: client}, map[int]link{front.index: front})

		if err != nil || got != want {
			t.Errorf("got %+v and the error %v, want %+v", got, err, want)
		}
	}
}

func TestPermanentNeighboursAreListedAndOthersCounted(t *testing.T) {
	entry := attributeMap{unix.NDA_DST: router.AsSlice(), unix.NDA_LLADDR: otherMAC[:]}
	socket := socketWith(
		kernelReply{unix.NdMsg{Family: unix.AF_INET, Ifindex: 2, State: unix.NUD_PERMANENT}, entry},
		kernelReply{unix.NdMsg{Family: unix.AF_INET, Ifindex: 3, State: unix.NUD_REACHABLE}, entry},
		kernelReply{unix.NdMsg{Family: unix.AF_INET, Ifindex: 4, State: unix.NUD_PERMANENT}, nil},
	)

	pinned, learned, err := socket.neighbours()

	want := map[neighbour]packet.MAC{{2, router}: otherMAC}
	if !maps.Equal(pinned, want) || learned[ipvs.INET] != 1 {
		t.Errorf("got %v, %v and the error %v, want %v and one learned entry", pinned, learned, err, want)
	}
}

func TestWhichQueueingDisciplinesFilterIncomingPackets(t *testing.T) {
	const tcaKind = 1
	var tcmsg [20]byte
	for kind, want := range map[string]bool{"ingress": true, "clsact": true, "fq_codel": false} {
		got, err := socketWith(kernelReply{tcmsg, attributeMap{tcaKind: []byte(kind)}}).hasIngressFilters()

		if err != nil || got != want {
			t.Errorf("%s: got %v and the error %v, want %v", kind, got, err, want)
		}
	}
}

func TestARoutingRuleIsSoughtOnlyForAnAbsentUnmanagedVIP(t *testing.T) {
	for _, tt := range []struct {
		name   string
		change change
		want   bool
	}{
		{"it is routed", func(*scene) {}, true},
		{"it floats", vrrpBackup, false},
		{"it has no route", func(s *scene) { s.routes[lookup{to: s.vip}] = route{kind: noRoute} }, false},
	} {
		s := newScene()
		s.loseVIP()
		tt.change(s)

		s.readArrivals(socketWith(kernelReply{header: unix.RtMsg{Type: unix.RTN_LOCAL}}), s.site)

		if got := s.delivers(*s.service, s.vip); got != tt.want {
			t.Errorf("%s: the VIP is delivered: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
