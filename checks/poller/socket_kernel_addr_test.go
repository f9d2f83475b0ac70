package poller

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"
)

func TestAddressesAreEncodedForTheKernel(t *testing.T) {
	port80 := binary.NativeEndian.Uint16([]byte{0, 80})
	ipv4 := unix.RawSockaddrInet4{Family: unix.AF_INET, Port: port80, Addr: [4]byte{192, 0, 2, 1}}
	ipv6 := unix.RawSockaddrInet6{Family: unix.AF_INET6, Port: port80, Addr: [16]byte{0xfe, 0x80, 15: 1}, Scope_id: 7}
	for addr, structure := range map[string]any{
		"192.0.2.1:80":          ipv4,
		"[::ffff:192.0.2.1]:80": ipv4,
		"[fe80::1%7]:80":        ipv6,
	} {
		want, err := binary.Append(nil, binary.NativeEndian, structure)
		if err != nil {
			t.Fatal(err)
		}

		var got kernelAddr
		size := got.put(netip.MustParseAddrPort(addr))

		if !bytes.Equal(got[:size], want) {
			t.Errorf("%s: got %x, want %x", addr, got[:size], want)
		}
	}
}
