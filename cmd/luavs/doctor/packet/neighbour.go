package packet

import (
	"context"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// A Question asks an Ethernet link who has an address, by ARP or neighbour discovery.
type Question struct {
	Link    int
	Addr    netip.Addr
	From    netip.Addr // for IPv4 it may be 0.0.0.0, which even a host that also has From answers
	FromMAC MAC
}

// See RFC 826 and RFC 4861.
const (
	arpRequest     = 1
	arpReply       = 2
	arpOperationAt = 6
	arpSenderAt    = 14

	solicitation    = 135
	advertisement   = 136
	icmpChecksumAt  = 2
	targetAt        = ipv6Header + 8
	sourceMACOption = 1
)

// Neighbours returns the hosts that answer each question. A question that could not be sent has no entry.
func Neighbours(ctx context.Context, questions []Question) (map[Question][]MAC, error) {
	w, err := openWire(pattern{unix.ETH_P_ARP, arpOperationAt, arpReply}, pattern{unix.ETH_P_IPV6, ipv6Header, advertisement << 8})
	if err != nil {
		return nil, err
	}
	defer w.close()
	about := map[netip.Addr][]Question{}
	for _, q := range questions {
		about[q.Addr] = append(about[q.Addr], q)
	}
	owners := map[Question][]MAC{}
	send := func(q Question) error { return w.send(q.frame()) }
	return owners, exchange(ctx, w, questions, owners, send, func(f frame) {
		addr, owner := claimOf(f)
		for _, q := range about[addr] {
			if q.Link == f.link && !slices.Contains(owners[q], owner) {
				owners[q] = append(owners[q], owner)
			}
		}
	})
}

func (q Question) frame() frame {
	target := q.Addr.AsSlice()
	f := frame{link: q.Link}
	if q.Addr.Is4() {
		var unknown MAC
		f.etherType, f.peer = unix.ETH_P_ARP, MAC{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}
		f.data = slices.Concat(be16(unix.ARPHRD_ETHER), be16(unix.ETH_P_IP), []byte{byte(len(unknown)), byte(len(target))},
			be16(arpRequest), q.FromMAC[:], q.From.AsSlice(), unknown[:], target)
		return f
	}
	solicitedNode := netip.AddrFrom16([16]byte{0xff, 2, 11: 1, 0xff, target[13], target[14], target[15]})
	message := slices.Concat([]byte{solicitation, 0, 0, 0}, be32(0), target, []byte{sourceMACOption, 1}, q.FromMAC[:])
	f.etherType, f.peer = unix.ETH_P_IPV6, MAC{0x33, 0x33, 0xff, target[13], target[14], target[15]}
	f.data = ipPacket(q.From, solicitedNode, unix.IPPROTO_ICMPV6, message, icmpChecksumAt)
	return f
}

// claimOf returns the address that a reply is about, which is invalid for another frame, and its owner.
func claimOf(f frame) (netip.Addr, MAC) {
	const (
		nextHeaderAt = 6
		optionAt     = targetAt + 16
		targetMACAt  = optionAt + 2
	)
	owner := f.peer
	switch {
	case f.etherType == unix.ETH_P_ARP && len(f.data) >= arpSenderAt+4:
		return netip.AddrFrom4([4]byte(f.data[arpSenderAt:])), MAC(f.data[arpSenderAt-len(owner):])
	case f.etherType == unix.ETH_P_IPV6 && len(f.data) >= optionAt && f.data[nextHeaderAt] == unix.IPPROTO_ICMPV6:
		if len(f.data) >= targetMACAt+len(owner) {
			owner = MAC(f.data[targetMACAt:])
		}
		return netip.AddrFrom16([16]byte(f.data[targetAt:])), owner
	}
	return netip.Addr{}, owner
}
