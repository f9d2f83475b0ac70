package doctor

import (
	"cmp"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"time"

	"github.com/jsimonetti/rtnetlink/v2"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

const (
	netlinkTimeout = time.Minute // for all requests on a socket
	netlinkBuffer  = 32 << 10
)

// A routingSocket reads the kernel's network configuration.
type routingSocket struct{ *netlink.Conn }

func dialRouting() (routingSocket, error) {
	conn, err := netlink.Dial(unix.NETLINK_ROUTE, &netlink.Config{MessageBufferSize: netlinkBuffer})
	if err != nil {
		return routingSocket{}, err
	}
	conn.SetDeadline(time.Now().Add(netlinkTimeout))
	return routingSocket{conn}, nil
}

func (s routingSocket) ask(kind netlink.HeaderType, flags netlink.HeaderFlags, body []byte) ([]netlink.Message, error) {
	return s.Execute(netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request | flags}, Data: body})
}

// attributesOf returns the attributes that follow a header.
func attributesOf(data []byte, headerSize int) map[uint16][]byte {
	all := map[uint16][]byte{}
	list, _ := netlink.UnmarshalAttributes(data[min(headerSize, len(data)):]) // the kernel's are well-formed
	for _, a := range list {
		all[a.Type&^unix.NLA_F_NESTED] = a.Data
	}
	return all
}

func addrOf(ip net.IP) netip.Addr {
	a, _ := netip.AddrFromSlice(ip)
	return a.Unmap()
}

// links decodes the attributes itself, because rtnetlink rejects the statistics of newer kernels.
func (s routingSocket) links() (map[int]link, error) {
	replies, err := s.ask(unix.RTM_GETLINK, netlink.Dump, make([]byte, unix.SizeofIfInfomsg))
	all := map[int]link{}
	for _, reply := range replies {
		var header unix.IfInfomsg
		var mtu uint32
		attributes := attributesOf(reply.Data, unix.SizeofIfInfomsg)
		_, errHeader := binary.Decode(reply.Data, binary.NativeEndian, &header)
		_, errMTU := binary.Decode(attributes[unix.IFLA_MTU], binary.NativeEndian, &mtu)
		if err := errors.Join(errHeader, errMTU); err != nil {
			return nil, err
		}
		kind := unix.ByteSliceToString(attributesOf(attributes[unix.IFLA_LINKINFO], 0)[unix.IFLA_INFO_KIND])
		l := link{
			index: int(header.Index), name: unix.ByteSliceToString(attributes[unix.IFLA_IFNAME]), mtu: int(mtu),
			up: header.Flags&unix.IFF_UP != 0, carrier: header.Flags&unix.IFF_LOWER_UP != 0,
			loopback: header.Flags&unix.IFF_LOOPBACK != 0, noARP: header.Flags&unix.IFF_NOARP != 0,
			ethernet: header.Type == unix.ARPHRD_ETHER, dummy: kind == "dummy", vrf: kind == "vrf",
			xdp: attributesOf(attributes[unix.IFLA_XDP], 0)[unix.IFLA_XDP_PROG_ID] != nil,
		}
		copy(l.mac[:], attributes[unix.IFLA_ADDRESS])
		all[l.index] = l
	}
	return all, err
}

func (s routingSocket) addresses(links map[int]link) (all []address, err error) {
	replies, err := s.ask(unix.RTM_GETADDR, netlink.Dump, make([]byte, unix.SizeofIfAddrmsg))
	for _, reply := range replies {
		var m rtnetlink.AddressMessage
		if err := m.UnmarshalBinary(reply.Data); err != nil {
			return nil, err
		}
		l, known := links[int(m.Index)]
		if m.Attributes == nil || !known {
			continue
		}
		a := cmp.Or(addrOf(m.Attributes.Local), addrOf(m.Attributes.Address))
		all = append(all, address{Prefix: netip.PrefixFrom(a, int(m.PrefixLength)), link: l, dadFailed: m.Flags&unix.IFA_F_DADFAILED != 0})
	}
	return all, err
}

var routeErrors = map[unix.Errno]routeKind{
	unix.ENETUNREACH: noRoute, unix.EINVAL: blackhole, unix.EHOSTUNREACH: unreachable, unix.EACCES: prohibit,
}

// route leaves the lookup to the kernel, so it respects routing rules and is cheap with a full BGP table.
func (s routingSocket) route(q lookup, links map[int]link) (route, error) {
	header := rtnetlink.RouteMessage{Family: uint8(ipvs.FamilyOf(q.to)), DstLength: uint8(q.to.BitLen()), SrcLength: uint8(q.from.BitLen())}
	if q.to.Is4() {
		header.Flags = unix.RTM_F_LOOKUP_TABLE
	}
	e := netlink.NewAttributeEncoder() // rtnetlink cannot encode a source
	e.Bytes(unix.RTA_DST, q.to.AsSlice())
	e.Uint32(unix.RTA_MARK, q.mark)
	e.Uint32(unix.RTA_UID, 0) // IPVS routes as root, whichever user the daemon has
	if q.from.IsValid() {
		e.Bytes(unix.RTA_SRC, q.from.AsSlice())
	}
	if q.arrivesOn != 0 {
		e.Uint32(unix.RTA_IIF, uint32(q.arrivesOn))
	}
	head, errHead := header.MarshalBinary()
	tail, errTail := e.Encode()
	if err := errors.Join(errHead, errTail); err != nil {
		return route{}, err
	}
	replies, err := s.ask(unix.RTM_GETROUTE, 0, append(head, tail...))
	if errno, _ := errors.AsType[unix.Errno](err); routeErrors[errno] != "" {
		return route{kind: routeErrors[errno]}, nil
	}
	if len(replies) == 0 {
		return route{}, err
	}
	var m rtnetlink.RouteMessage
	if err := m.UnmarshalBinary(replies[0].Data); err != nil {
		return route{}, err
	}
	a := m.Attributes
	r := route{kind: unicast, link: links[int(a.OutIface)], gateway: addrOf(a.Gateway), source: addrOf(a.Src), table: a.Table}
	r.mtu = r.link.mtu
	if m.Type == unix.RTN_LOCAL {
		r.kind = local
	}
	if a.Via != nil {
		r.gateway = addrOf(a.Via.Addr)
	}
	if a.Metrics != nil {
		r.mtu = cmp.Or(int(a.Metrics.MTU), r.mtu)
	}
	return r, nil
}

var rejectTypes = map[uint8]routeKind{unix.RTN_BLACKHOLE: blackhole, unix.RTN_UNREACHABLE: unreachable, unix.RTN_PROHIBIT: prohibit}

// routesOfTypes has the kernel filter the routing tables, which it can since Linux 4.20.
func (s routingSocket) routesOfTypes(types map[uint8]routeKind) (all []tableRoute, err error) {
	if err := s.SetOption(netlink.GetStrictCheck, true); err != nil {
		return nil, err
	}
	defer s.SetOption(netlink.GetStrictCheck, false)
	everywhere := map[uint8]netip.Addr{unix.AF_INET: netip.IPv4Unspecified(), unix.AF_INET6: netip.IPv6Unspecified()}
	for number, kind := range types {
		body, err := (&rtnetlink.RouteMessage{Type: number}).MarshalBinary()
		if err != nil {
			return nil, err
		}
		replies, err := s.ask(unix.RTM_GETROUTE, netlink.Dump, body)
		if err != nil {
			return nil, err
		}
		for _, reply := range replies {
			var m rtnetlink.RouteMessage
			if m.UnmarshalBinary(reply.Data) == nil && m.Type == number {
				to := netip.PrefixFrom(cmp.Or(addrOf(m.Attributes.Dst), everywhere[m.Family]), int(m.DstLength))
				all = append(all, tableRoute{kind: kind, to: to, table: m.Attributes.Table})
			}
		}
	}
	return all, nil
}

// neighbours returns the permanent entries of the neighbour tables, and the number of the others.
func (s routingSocket) neighbours() (pinned map[neighbour]packet.MAC, learned map[ipvs.Family]int, err error) {
	replies, err := s.ask(unix.RTM_GETNEIGH, netlink.Dump, make([]byte, unix.SizeofNdMsg))
	pinned, learned = map[neighbour]packet.MAC{}, map[ipvs.Family]int{}
	for _, reply := range replies {
		var header unix.NdMsg
		if _, err := binary.Decode(reply.Data, binary.NativeEndian, &header); err != nil {
			return nil, nil, err
		}
		attributes := attributesOf(reply.Data, unix.SizeofNdMsg)
		switch mac := attributes[unix.NDA_LLADDR]; {
		case header.State&unix.NUD_PERMANENT == 0:
			learned[ipvs.Family(header.Family)]++
		case len(mac) == len(packet.MAC{}):
			pinned[neighbour{int(header.Ifindex), addrOf(attributes[unix.NDA_DST])}] = packet.MAC(mac)
		}
	}
	return pinned, learned, err
}

// hasIngressFilters reports whether tc may act on packets before the firewall does.
func (s routingSocket) hasIngressFilters() (bool, error) {
	const (
		headerSize = 20 // struct tcmsg
		tcaKind    = 1
	)
	replies, err := s.ask(unix.RTM_GETQDISC, netlink.Dump, make([]byte, headerSize))
	for _, reply := range replies {
		kind := unix.ByteSliceToString(attributesOf(reply.Data, headerSize)[tcaKind])
		if kind == "ingress" || kind == "clsact" {
			return true, nil
		}
	}
	if errors.Is(err, unix.EOPNOTSUPP) { // a kernel without tc
		return false, nil
	}
	return false, err
}
