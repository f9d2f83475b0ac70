//go:build kernel

package e2e

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
)

// A generator plays more TCP clients than the sockets of a guest could. It writes their packets to a raw socket of the
// host "client", and sees on raw sockets of the real servers where they arrive. With direct routing, IPVS sees no
// responses, so it cannot tell these connections from real ones.
//
// The packets have no TCP checksum. IPVS does not verify it, but the servers do, and therefore do not respond.
// Only one goroutine at a time may use a generator.
type generator struct {
	t       *testing.T
	vip     netip.AddrPort
	client  *ipv4.PacketConn
	servers map[string]*ipv4.PacketConn // by host
	batch   []ipv4.Message
	queues  *os.File // /proc/net/softnet_stat
	unused  flow     // the first that has not been handed out
}

// A flow is the number of a connection. It determines the client's address and port, and is the sequence number.
type flow uint32

type tcpFlags byte

const (
	tcpFIN tcpFlags = 1 << 0
	tcpSYN tcpFlags = 1 << 1
	tcpACK tcpFlags = 1 << 4
)

// generatedClients are within the addresses that RFC 2544 reserves for benchmarks.
var generatedClients = netip.MustParsePrefix("198.18.0.0/16")

// A rawSegment is an IPv4 header and a TCP header, without options or data.
type rawSegment [40]byte

// These are offsets in a rawSegment.
const (
	ipVersionAt, ipTTLAt, ipProtocolAt, ipSourceAt, ipDestinationAt = 0, 8, 9, 12, 16

	tcpSourceAt, tcpDestinationAt, tcpSequenceAt, tcpLengthAt, tcpFlagsAt = 20, 22, 24, 32, 33
)

// packetsPerCall share one system call, which takes far longer than a packet in User Mode Linux.
const packetsPerCall = 200

// generator returns a generator for an IPv4 virtual server. It watches the named hosts, which must have the VIP.
func (l *lab) generator(vip netip.AddrPort, servers ...string) *generator {
	l.t.Helper()
	g := &generator{t: l.t, vip: vip, client: l.rawSocket("client", "ip4:255"), servers: map[string]*ipv4.PacketConn{}}
	for _, host := range servers {
		g.servers[host] = l.rawSocket(host, "ip4:tcp")
	}
	for range packetsPerCall {
		g.batch = append(g.batch, ipv4.Message{Buffers: [][]byte{new(rawSegment)[:]}})
	}
	queues, err := os.Open("/proc/net/softnet_stat")
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { queues.Close() })
	g.queues = queues
	return g
}

// rawSocket opens a socket on a host until the test ends. With protocol 255, it sends packets with their own IP header.
func (l *lab) rawSocket(host, network string) *ipv4.PacketConn {
	l.t.Helper()
	const receiveBuffer = 16 << 20
	var socket *net.IPConn
	var err error
	failed := l.threadsOf(host)(func() { socket, err = net.ListenIP(network, nil) })
	if failed != nil || err != nil {
		l.t.Fatal(failed, err)
	}
	l.t.Cleanup(func() { socket.Close() })
	raw, err := socket.SyscallConn()
	if err != nil {
		l.t.Fatal(err)
	}
	failed = raw.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, receiveBuffer)
	})
	if failed != nil || err != nil {
		l.t.Fatal(failed, err)
	}
	return ipv4.NewPacketConn(socket)
}

// newFlows returns flows that have sent nothing yet.
func (g *generator) newFlows(n int) (flows []flow) {
	for range n {
		flows = append(flows, g.unused)
		g.unused++
	}
	return flows
}

// send sends one packet of each flow. It lets the kernel deliver each batch before the next, so that no queue overflows.
func (g *generator) send(flows []flow, flags tcpFlags) {
	to := &net.IPAddr{IP: g.vip.Addr().AsSlice()}
	for len(flows) > 0 {
		batch := g.batch[:min(len(flows), packetsPerCall)]
		for i := range batch {
			packet := g.packet(flows[i], flags)
			copy(batch[i].Buffers[0], packet[:])
			batch[i].Addr = to
		}
		sent, err := g.client.WriteBatch(batch, 0)
		if err != nil {
			g.t.Errorf("send generated packets: %v", err)
			return
		}
		flows = flows[sent:]
		for g.hasBacklog() {
			unix.Syscall(unix.SYS_SCHED_YIELD, 0, 0, 0)
		}
	}
}

// packet leaves the length and the checksum of the IP header to the kernel.
func (g *generator) packet(f flow, flags tcpFlags) rawSegment {
	const headerWords, ttl, firstPort = 5, 64, 1024
	p := rawSegment{
		ipVersionAt: ipv4.Version<<4 | headerWords, ipTTLAt: ttl, ipProtocolAt: unix.IPPROTO_TCP,
		tcpLengthAt: headerWords << 4, tcpFlagsAt: byte(flags),
	}
	client, vip := generatedClients.Addr().As4(), g.vip.Addr().As4()
	binary.BigEndian.PutUint16(client[2:], uint16(f))
	copy(p[ipSourceAt:], client[:])
	copy(p[ipDestinationAt:], vip[:])
	binary.BigEndian.PutUint16(p[tcpSourceAt:], firstPort+uint16(f>>16))
	binary.BigEndian.PutUint16(p[tcpDestinationAt:], g.vip.Port())
	binary.BigEndian.PutUint32(p[tcpSequenceAt:], uint32(f))
	return p
}

// receive calls visit for each generated packet with these flags that has reached a server since the last call.
func (g *generator) receive(flags tcpFlags, visit func(f flow, server string)) {
	for server, socket := range g.servers {
		for n := packetsPerCall; n == packetsPerCall; {
			n = g.readBatch(socket)
			for _, message := range g.batch[:n] {
				p := message.Buffers[0]
				source := netip.AddrFrom4([4]byte(p[ipSourceAt:]))
				if generatedClients.Contains(source) && tcpFlags(p[tcpFlagsAt]) == flags {
					visit(flow(binary.BigEndian.Uint32(p[tcpSequenceAt:])), server)
				}
			}
		}
	}
}

// readBatch returns the number of packets that it has read. It does not wait.
func (g *generator) readBatch(socket *ipv4.PacketConn) int {
	n, err := socket.ReadBatch(g.batch, unix.MSG_DONTWAIT)
	if err != nil && !errors.Is(err, unix.EAGAIN) {
		g.t.Errorf("receive generated packets: %v", err)
	}
	return max(n, 0)
}

// trace sends one packet of each flow, and returns the server of each that has arrived.
func (g *generator) trace(flows []flow, flags tcpFlags) map[flow]string {
	reached := make(map[flow]string, len(flows))
	note := func(f flow, server string) { reached[f] = server }
	g.receive(flags, func(flow, string) {}) // these are of earlier calls
	for some := range slices.Chunk(flows, packetsPerCall) {
		g.send(some, flags)
		g.receive(flags, note)
	}
	return reached
}

// establish opens connections that stay open. Each sends its SYN and one ACK.
func (g *generator) establish(n int) []flow {
	flows := g.newFlows(n)
	for some := range slices.Chunk(flows, packetsPerCall) {
		g.send(some, tcpSYN)
		g.send(some, tcpACK)
	}
	return flows
}

// hasBacklog reports whether a busy kernel has queued packets, instead of delivering them during the send.
func (g *generator) hasBacklog() bool {
	const backlogColumn = 11 // since Linux 5.10
	var text [4096]byte
	n, err := unix.Pread(int(g.queues.Fd()), text[:], 0)
	if err != nil {
		g.t.Errorf("read %s: %v", g.queues.Name(), err)
		return false
	}
	for cpu := range strings.Lines(string(text[:n])) {
		columns := strings.Fields(cpu)
		if len(columns) > backlogColumn && strings.Trim(columns[backlogColumn], "0") != "" {
			return true
		}
	}
	return false
}
