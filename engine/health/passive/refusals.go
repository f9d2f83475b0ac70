package passive

import (
	"context"
	"encoding/binary"
	"net/netip"
	"os"
	"sync"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

// A server behind NAT refuses a client with a TCP reset that passes through the director. A packet socket with a filter
// receives only resets that refuse a connection.

// A listener reads at most maxRefusals packets in a row, and then sleeps for refusalDelay. That bounds its cost,
// whatever clients do.
const (
	maxRefusals  = 64
	refusalDelay = 20 * time.Millisecond
)

// An ipVersion is an index into arrays that have one element for IPv4 and one for IPv6.
type ipVersion int

const (
	ipv4 ipVersion = iota
	ipv6
	ipVersions
)

// natFamilies says for each IP version whether an observed server is behind NAT.
type natFamilies [ipVersions]bool

func (n *natFamilies) add(load ipvs.Load) {
	if !load.NAT {
		return
	}
	if load.Addr.Addr().Is4() {
		n[ipv4] = true
	} else {
		n[ipv6] = true
	}
}

// refusalListeners report the servers behind NAT that refuse connections. In the IPVS table, a refused connection looks
// like a short request. But the server's response passes through the director, where a packet socket can see it.
//
// Such a socket slows down every packet of its IP version a little, so it is open only while it is needed.
type refusalListeners struct {
	// refusers receives sets of servers that have just refused a connection.
	refusers chan map[netip.AddrPort]bool

	// stop closes the socket of an IP version. It is nil while that socket is closed.
	stop [ipVersions]context.CancelFunc

	running sync.WaitGroup
}

func newRefusalListeners() *refusalListeners {
	return &refusalListeners{refusers: make(chan map[netip.AddrPort]bool)}
}

// listenFor opens the sockets that are needed and closes the others. If it fails to open one, it still handles the
// other, and the next call tries again.
func (l *refusalListeners) listenFor(needed natFamilies) error {
	var lastErr error
	for version := range ipVersions {
		if !needed[version] {
			l.stopListening(version)
			continue
		}
		if err := l.startListening(version); err != nil {
			lastErr = err
		}
	}
	return lastErr
}

func (l *refusalListeners) startListening(version ipVersion) error {
	if l.stop[version] != nil {
		return nil
	}
	socket, err := openRefusalSocket(version)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	l.stop[version] = cancel
	l.running.Go(func() { l.listen(ctx, socket) })
	return nil
}

func (l *refusalListeners) stopListening(version ipVersion) {
	if stop := l.stop[version]; stop != nil {
		stop()
		l.stop[version] = nil
	}
}

// close returns once all sockets are closed.
func (l *refusalListeners) close() {
	for version := range ipVersions {
		l.stopListening(version)
	}
	l.running.Wait()
}

// listen reports the refusals on a socket until ctx is cancelled, and then closes the socket.
func (l *refusalListeners) listen(ctx context.Context, socket *os.File) {
	defer socket.Close()
	interruptRead := func() { socket.SetReadDeadline(time.Now()) }
	stop := context.AfterFunc(ctx, interruptRead)
	defer stop()

	for ctx.Err() == nil {
		senders := readRefusals(socket)
		select {
		case l.refusers <- senders:
			time.Sleep(refusalDelay)
		case <-ctx.Done():
		}
	}
}

// readRefusals waits for a refusal, and returns the senders of all that have arrived by then. An error, such as an
// interface that goes down, only ends the wait, because the socket remains usable.
func readRefusals(socket *os.File) map[netip.AddrPort]bool {
	raw, err := socket.SyscallConn()
	if err != nil {
		// SyscallConn fails only for a nil file, which listen is never given.
		return nil
	}
	senders := map[netip.AddrPort]bool{}
	raw.Read(func(fd uintptr) (done bool) {
		var packet [captureSize]byte
		for range maxRefusals {
			n, err := unix.Read(int(fd), packet[:])
			if err != nil {
				mustWait := err == unix.EAGAIN && len(senders) == 0
				return !mustWait
			}
			senders[senderOf(packet[:n])] = true
		}
		return true
	})
	return senders
}

// These are offsets and sizes in the IP and TCP headers, in bytes.
const (
	ipv4ProtocolAt = 9
	ipv4SourceAt   = 12
	ipv4SourceEnd  = 16

	ipv6ProtocolAt = 6
	ipv6SourceAt   = 8
	ipv6SourceEnd  = 24
	ipv6HeaderSize = 40

	tcpPortSize   = 2
	tcpSequenceAt = 4
	tcpFlagsAt    = 13

	// captureSize covers the longest IPv4 header and the TCP ports after it.
	captureSize = 64
)

// refusalFlags are the TCP flags RST and ACK.
const refusalFlags = 0x14

// openRefusalSocket opens a packet socket that receives the start of each TCP segment that refuses a connection.
func openRefusalSocket(version ipVersion) (*os.File, error) {
	// With protocol 0, the socket receives nothing until it is bound, so no packet can slip past the filter.
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	if err := attachFilter(fd, refusalFilter(version)); err != nil {
		unix.Close(fd)
		return nil, err
	}
	if err := bindToAllInterfaces(fd, version); err != nil {
		unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), "refusals"), nil
}

func attachFilter(fd int, filter []bpf.Instruction) error {
	assembled, err := bpf.Assemble(filter)
	if err != nil {
		return err
	}
	var code []unix.SockFilter
	for _, raw := range assembled {
		code = append(code, unix.SockFilter{Code: raw.Op, Jt: raw.Jt, Jf: raw.Jf, K: raw.K})
	}
	program := &unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, program)
}

func bindToAllInterfaces(fd int, version ipVersion) error {
	etherType := uint16(unix.ETH_P_IP)
	if version == ipv6 {
		etherType = unix.ETH_P_IPV6
	}
	// The kernel expects this field in network byte order.
	bigEndian := binary.BigEndian.AppendUint16(nil, etherType)
	return unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: binary.NativeEndian.Uint16(bigEndian)})
}

// refusalFilter returns a filter for packets that begin with their IP header. It accepts TCP segments with RST, ACK
// and sequence number 0, which is how a closed port responds to a SYN. The reset of an open connection has another
// sequence number.
func refusalFilter(version ipVersion) []bpf.Instruction {
	var protocolAt uint32 = ipv4ProtocolAt
	var loadHeaderSize bpf.Instruction = bpf.LoadMemShift{}
	if version == ipv6 {
		protocolAt = ipv6ProtocolAt
		loadHeaderSize = bpf.LoadConstant{Dst: bpf.RegX, Val: ipv6HeaderSize}
	}
	// Each jump leads to the last instruction, which drops the packet.
	return []bpf.Instruction{
		bpf.LoadAbsolute{Off: protocolAt, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: unix.IPPROTO_TCP, SkipTrue: 6},
		loadHeaderSize,
		bpf.LoadIndirect{Off: tcpFlagsAt, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: refusalFlags, SkipTrue: 3},
		bpf.LoadIndirect{Off: tcpSequenceAt, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: 0, SkipTrue: 1},
		bpf.RetConstant{Val: captureSize},
		bpf.RetConstant{Val: 0},
	}
}

// senderOf returns the source address and port of a TCP packet, or the zero value if the packet is too short.
func senderOf(packet []byte) netip.AddrPort {
	if len(packet) == 0 {
		return netip.AddrPort{}
	}

	// The upper half of the first byte is the IP version. With IPv4, the lower half is the header size in words.
	sourceAt, sourceEnd := ipv4SourceAt, ipv4SourceEnd
	headerSize := int(packet[0]&0x0f) * 4
	if packet[0]>>4 == 6 {
		sourceAt, sourceEnd = ipv6SourceAt, ipv6SourceEnd
		headerSize = ipv6HeaderSize
	}
	if len(packet) < max(sourceEnd, headerSize+tcpPortSize) {
		return netip.AddrPort{}
	}

	addr, _ := netip.AddrFromSlice(packet[sourceAt:sourceEnd])
	port := binary.BigEndian.Uint16(packet[headerSize:])
	return netip.AddrPortFrom(addr, port)
}
