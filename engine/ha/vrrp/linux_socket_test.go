package vrrp

import (
	"encoding/binary"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"
)

func TestTheHeaderOfAnIPv4PacketIsParsed(t *testing.T) {
	const rest = "c0 0000 00000000 ff70 0000 0a000002 0a000003"
	withBody := func(body string) packet { return packet{from: host(2), to: host(3), hops: 255, body: []byte(body)} }
	for _, tt := range []struct {
		name, data string
		want       packet
	}{
		{"plain", "45" + rest + "6869", withBody("hi")},
		{"with options", "46" + rest + "01010101 6869", withBody("hi")},
		{"with missing options", "4f" + rest, withBody("")},
		{"too short", rest, packet{}},
	} {
		expect(t, tt.name, packet4(fromHex(t, tt.data)), tt.want)
	}
}

func TestTheControlMessagesOfAnIPv6PacketAreParsed(t *testing.T) {
	header := unix.Cmsghdr{Level: unix.SOL_IPV6, Type: unix.IPV6_HOPLIMIT}
	header.SetLen(unix.CmsgLen(uint32Size))
	control := unix.PktInfo6(&unix.Inet6Pktinfo{Addr: standardGroup6.As16()})
	control, err := binary.Append(control, binary.NativeEndian, header)
	must(t, err)
	control = binary.NativeEndian.AppendUint32(control, 254)
	from := netip.MustParseAddr("fe80::2")

	got := packet6(from, nil, control)

	expect(t, "packet", got, packet{from: from, to: standardGroup6, hops: 254})
}

// socketWith returns one end of a socket pair, in which a message is waiting.
func socketWith(t *testing.T, hexMessage string) int {
	t.Helper()
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM|socketFlags, 0)
	must(t, err)
	t.Cleanup(func() {
		unix.Close(ends[0])
		unix.Close(ends[1])
	})
	_, err = unix.Write(ends[0], fromHex(t, hexMessage))
	must(t, err)
	return ends[1]
}

func TestAnEmptySocketDoesNotBlock(t *testing.T) {
	s := &socket{socketKey: socketKey{group: standardGroup4}, fd: socketWith(t, "45")}

	_, hasFirst := s.receive()
	_, hasSecond := s.receive()

	expect(t, "receives the waiting packet", hasFirst, true)
	expect(t, "receives another", hasSecond, false)
}

func TestAProbeCollectsTheAnswerForItsTarget(t *testing.T) {
	vip := target{ip: host(1)}
	fd := socketWith(t, "0001080006040002"+hexMAC+"0a000001 020000000009 00000000")

	got := collectAnswers(fd, false, map[netip.Addr]target{vip.ip: vip})

	expect(t, "answers", got, probeAnswers{vip: {macOf(5)}})
}

func TestASocketOptionThatIsRefusedIsAnError(t *testing.T) {
	for option, want := range map[int]error{unix.SO_RCVBUF: nil, unix.SO_TYPE: unix.ENOPROTOOPT} {
		err := setOptions(socketWith(t, ""), unix.SOL_SOCKET, map[int]int{option: 1})

		expect(t, "error", err, want)
	}
}
