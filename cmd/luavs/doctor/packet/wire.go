// Package packet sends neighbour requests and TCP SYNs, and reports the replies.
//
// It uses packet sockets, so it needs no entry in the IPVS table, and sees replies that the director's firewall or
// source validation would drop. It needs CAP_NET_RAW.
//
// It changes no settings and completes no connection.
package packet

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

const (
	attempts  = 3
	replyWait = 300 * time.Millisecond
	burst     = 32 // probes between pauses
	burstWait = 2 * time.Millisecond
	snapshot  = 128 // bytes of a reply that are read
)

// A MAC is an Ethernet address.
type MAC [6]byte

func (m MAC) String() string { return net.HardwareAddr(m[:]).String() }

// A frame is a packet without its link-layer header.
type frame struct {
	link      int
	peer      MAC
	etherType uint16
	data      []byte
}

func etherTypeOf(a netip.Addr) uint16 {
	if a.Is4() {
		return unix.ETH_P_IP
	}
	return unix.ETH_P_IPV6
}

// swapped converts between host and network byte order.
func swapped(n uint16) uint16 {
	return binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, n))
}

// A pattern selects the frames that have a 16-bit value at an offset.
type pattern struct{ etherType, offset, value uint32 }

// A wire is a packet socket on all interfaces.
type wire int

// openWire filters in the kernel, so that a busy director's traffic does not crowd out the replies.
func openWire(patterns ...pattern) (wire, error) {
	var program []bpf.Instruction
	for _, p := range patterns {
		program = append(program,
			bpf.LoadExtension{Num: bpf.ExtProto},
			bpf.JumpIf{Cond: bpf.JumpEqual, Val: p.etherType, SkipFalse: 3},
			bpf.LoadAbsolute{Off: p.offset, Size: 2},
			bpf.JumpIf{Cond: bpf.JumpEqual, Val: p.value, SkipFalse: 1},
			bpf.RetConstant{Val: snapshot})
	}
	assembled, err := bpf.Assemble(append(program, bpf.RetConstant{}))
	if err != nil {
		return 0, err
	}
	var filter []unix.SockFilter
	for _, i := range assembled {
		filter = append(filter, unix.SockFilter{Code: i.Op, Jt: i.Jt, Jf: i.Jf, K: i.K})
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return 0, fmt.Errorf("opening a packet socket, which needs CAP_NET_RAW: %w", err)
	}
	err = errors.Join(
		unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}),
		unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: swapped(unix.ETH_P_ALL)}))
	if err != nil {
		unix.Close(fd)
		return 0, fmt.Errorf("setting up a packet socket: %w", err)
	}
	return wire(fd), nil
}

func (w wire) close() { unix.Close(int(w)) }

func (w wire) send(f frame) error {
	to := &unix.SockaddrLinklayer{Protocol: swapped(f.etherType), Ifindex: f.link, Halen: uint8(len(f.peer))}
	copy(to.Addr[:], f.peer[:])
	return unix.Sendto(int(w), f.data, 0, to)
}

// listen passes on the frames that arrive for some time, and those that are queued by then.
func (w wire) listen(wait time.Duration, received func(frame)) error {
	const maxFrames = 1 << 16
	buffer := make([]byte, snapshot)
	end := time.Now().Add(wait)
	for range maxFrames {
		n, from, err := unix.Recvfrom(int(w), buffer, 0)
		if errors.Is(err, unix.EAGAIN) {
			left := time.Until(end).Milliseconds()
			if left <= 0 {
				return nil
			}
			_, err = unix.Poll([]unix.PollFd{{Fd: int32(w), Events: unix.POLLIN}}, int(left))
		}
		if err != nil && !errors.Is(err, unix.EINTR) {
			return fmt.Errorf("reading replies: %w", err)
		}
		if at, ok := from.(*unix.SockaddrLinklayer); ok && at.Pkttype != unix.PACKET_OUTGOING && at.Pkttype != unix.PACKET_OTHERHOST {
			received(frame{link: at.Ifindex, peer: MAC(at.Addr[:]), etherType: swapped(at.Protocol), data: buffer[:n]})
		}
	}
	return errors.New("too many unrelated packets arrived")
}

// exchange sends the probes until they are answered, or the attempts are used up. Afterwards, replies has
// the zero value for those without an answer, and nothing for those that could not be sent.
func exchange[P comparable, R any](ctx context.Context, w wire, probes []P, replies map[P]R, send func(P) error, received func(frame)) error {
	var failed error
	unsent := map[P]bool{}
	for range attempts {
		sent := 0
		for _, p := range probes {
			if _, answered := replies[p]; answered {
				continue
			}
			if err := send(p); err != nil {
				unsent[p], failed = true, fmt.Errorf("sending a probe: %w", err)
			}
			sent++
			if sent%burst != 0 {
				continue
			}
			if err := errors.Join(w.listen(burstWait, received), ctx.Err()); err != nil {
				return err
			}
		}
		if sent == 0 {
			break
		}
		if err := errors.Join(w.listen(replyWait, received), ctx.Err()); err != nil {
			return err
		}
	}
	var silence R
	for _, p := range probes {
		if _, answered := replies[p]; !answered && !unsent[p] {
			replies[p] = silence
		}
	}
	return failed
}
