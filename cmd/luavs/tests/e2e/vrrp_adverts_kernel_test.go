//go:build kernel

package e2e

import (
	"encoding/binary"
	"net"

	"golang.org/x/sys/unix"
)

// takeOverAdverts is more adverts than a backup waits for. One that stays a backup for so many has heard them.
const takeOverAdverts = 4

// vrrpProtocol is the number of VRRP in an IP header.
const vrrpProtocol = 112

// awaitAdverts waits until the directors have sent so many more adverts as masters.
func (p *pair) awaitAdverts(count int) {
	p.t.Helper()
	p.awaitPackets(count, p.advertLink, isAdvert)
}

// watchAdverts returns a function that reports whether the director has advertised as a master since this call.
func (d *director) watchAdverts() (hasAdvertised func() bool) {
	tap := d.tap(d.advertLink)
	d.t.Cleanup(func() { unix.Close(tap) })
	adverts := 0
	return func() bool {
		adverts += countSent(tap, isAdvert)
		return adverts > 0
	}
}

// A packetFilter recognises a kind of packet.
type packetFilter func(etherType uint16, packet []byte) bool

// isAdvert ignores priority 0, with which a master resigns and a backup greets.
func isAdvert(etherType uint16, packet []byte) bool {
	const priorityOffset = 2
	switch etherType {
	case unix.ETH_P_IP:
		const protocolOffset, headerSize = 9, 20
		return packet[protocolOffset] == vrrpProtocol && packet[headerSize+priorityOffset] > 0
	case unix.ETH_P_IPV6:
		const protocolOffset, headerSize = 6, 40
		return packet[protocolOffset] == vrrpProtocol && packet[headerSize+priorityOffset] > 0
	}
	return false
}

func isARP(etherType uint16, _ []byte) bool { return etherType == unix.ETH_P_ARP }

// awaitPackets waits until the directors have sent so many more packets of a kind on an interface.
func (p *pair) awaitPackets(count int, link string, isWanted packetFilter) {
	p.t.Helper()
	if count == 0 {
		return
	}
	var taps []int
	for _, d := range p.lb {
		tap := d.tap(link)
		defer unix.Close(tap)
		taps = append(taps, tap)
	}
	eventually(p.t, "the directors send packets on "+link, func() bool {
		for _, tap := range taps {
			count -= countSent(tap, isWanted)
		}
		return count <= 0
	})
}

// countSent returns how many packets of a kind have left the interface of a tap since the last call.
func countSent(tap int, isWanted packetFilter) (count int) {
	const enoughForHeaders = 64
	packet := make([]byte, enoughForHeaders)
	for {
		_, from, err := unix.Recvfrom(tap, packet, 0)
		if err != nil {
			return count
		}
		header := from.(*unix.SockaddrLinklayer)
		if header.Pkttype == unix.PACKET_OUTGOING && isWanted(swapBytes(header.Protocol), packet) {
			count++
		}
	}
}

// tap returns a socket that gets a copy of each packet on an interface of the director.
func (d *director) tap(link string) (socket int) {
	d.t.Helper()
	var err error
	failed := d.threadsOf(d.name)(func() { socket, err = openTap(link) })
	if failed != nil || err != nil {
		d.t.Fatal(failed, err)
	}
	return socket
}

func openTap(link string) (socket int, err error) {
	device, err := net.InterfaceByName(link)
	if err != nil {
		return 0, err
	}

	socket, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	return socket, unix.Bind(socket, &unix.SockaddrLinklayer{Protocol: swapBytes(unix.ETH_P_ALL), Ifindex: device.Index})
}

// swapBytes converts between the byte orders of the network and of this machine.
func swapBytes(n uint16) uint16 {
	return binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, n))
}
