package packet

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"luavs/internal/checksum"
	"luavs/ipvs"
)

// A SYN is the first packet of a TCP connection, sent as IPVS would forward it.
type SYN struct {
	From netip.Addr // an address of this host
	To   netip.AddrPort

	Link    int
	NextHop MAC

	Tunnel        netip.Addr // if valid, the packet is encapsulated and routed to this address
	Encapsulation ipvs.Encapsulation
}

// A Reply answers a SYN. The zero Reply is silence.
type Reply struct {
	Accepted, Refused bool
	LastHop           MAC
	MSS               int // zero if unknown
}

// Answered reports whether there was a reply.
func (r Reply) Answered() bool { return r.Accepted || r.Refused }

// See RFC 9293.
const (
	tcpPortAt     = 2
	tcpAckAt      = 8
	tcpFlagsAt    = 13
	tcpChecksumAt = 16
	tcpHeader     = 20
	mssOption     = 2

	flagSYN = 0x02
	flagRST = 0x04
)

// Connect returns the reply to each SYN, and resets the connections before any application sees them. A SYN
// that could not be sent has no entry.
func Connect(ctx context.Context, syns []SYN) (map[SYN]Reply, error) {
	reserved, err := net.ListenTCP("tcp", nil) // so that no real connection has the port
	if err != nil {
		return nil, fmt.Errorf("reserving a port: %w", err)
	}
	defer reserved.Close()
	port := reserved.Addr().(*net.TCPAddr).AddrPort().Port()
	w, err := openWire(pattern{unix.ETH_P_IP, ipv4Header + tcpPortAt, uint32(port)}, pattern{unix.ETH_P_IPV6, ipv6Header + tcpPortAt, uint32(port)})
	if err != nil {
		return nil, err
	}
	defer w.close()
	first := rand.Uint32()
	sequence := map[SYN]uint32{}
	for i, s := range syns {
		sequence[s] = first + uint32(i)
	}
	replies := map[SYN]Reply{}
	send := func(s SYN) error { return s.send(w, port, sequence[s], flagSYN) }
	return replies, exchange(ctx, w, syns, replies, send, func(f frame) {
		reply, ack := replyOf(f)
		i := ack - 1 - first
		if !reply.Answered() || i >= uint32(len(syns)) {
			return
		}
		replies[syns[i]] = reply
		if reply.Accepted {
			_ = syns[i].send(w, port, ack, flagRST) // otherwise the half-open connection expires
		}
	})
}

func (s SYN) send(w wire, port uint16, sequence uint32, flags byte) error {
	const (
		dataOffset = tcpHeader / 4 << 4
		window     = 1024
	)
	segment := slices.Concat(be16(port), be16(s.To.Port()), be32(sequence), be32(0), []byte{dataOffset, flags}, be16(window), be32(0))
	packet := ipPacket(s.From, s.To.Addr(), unix.IPPROTO_TCP, segment, tcpChecksumAt)
	if s.Tunnel.IsValid() {
		return s.encapsulate(packet)
	}
	return w.send(frame{link: s.Link, peer: s.NextHop, etherType: etherTypeOf(s.From), data: packet})
}

func (s SYN) encapsulate(packet []byte) error {
	inner := byte(unix.IPPROTO_IPIP)
	if s.From.Is6() {
		inner = unix.IPPROTO_IPV6
	}
	network, address := fmt.Sprint("ip:", inner), s.Tunnel.String()
	var header []byte
	switch s.Encapsulation.Type {
	case ipvs.GRE:
		network = fmt.Sprint("ip:", unix.IPPROTO_GRE)
		header = be32(uint32(etherTypeOf(s.From)))
		if s.Encapsulation.Flags&ipvs.TunnelChecksum != 0 {
			const checksumPresent = 0x80
			header[0] = checksumPresent
			header = slices.Concat(header, be16(checksum.Of(header, packet)), be16(0))
		}
	case ipvs.GUE:
		network, address = "udp", netip.AddrPortFrom(s.Tunnel, s.Encapsulation.Port).String()
		header = []byte{0, inner, 0, 0}
	}
	conn, err := net.Dial(network, address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Write(append(header, packet...))
	return err
}

func replyOf(f frame) (r Reply, ack uint32) {
	start := ipv4Header
	if f.etherType == unix.ETH_P_IPV6 {
		start = ipv6Header
	}
	if len(f.data) < start+tcpHeader {
		return Reply{}, 0
	}
	segment := f.data[start:]
	r = Reply{Accepted: segment[tcpFlagsAt]&flagSYN != 0, Refused: segment[tcpFlagsAt]&flagRST != 0, LastHop: f.peer}
	if options := segment[tcpHeader:]; len(options) >= 4 && options[0] == mssOption {
		r.MSS = int(binary.BigEndian.Uint16(options[2:]))
	}
	return r, binary.BigEndian.Uint32(segment[tcpAckAt:])
}
