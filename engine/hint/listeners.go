package hint

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"strings"

	"luavs/ipvs"
)

// Listeners are the addresses at which programs of this machine accept TCP connections.
type Listeners map[netip.AddrPort]bool

// ReadListeners returns the present ones, or nil if the kernel does not list them.
func ReadListeners() Listeners { return readListeners(os.DirFS("/proc/net")) }

func readListeners(dir fs.FS) Listeners {
	all := Listeners{}
	for _, name := range []string{"tcp", "tcp6"} {
		file, err := dir.Open(name)
		if name == "tcp6" && errors.Is(err, fs.ErrNotExist) {
			break // The kernel has no IPv6, as with ipv6.disable=1.
		}
		if err != nil {
			return nil
		}
		all.read(file)
		file.Close()
	}
	return all
}

// read reads the listeners in a file of the form of /proc/net/tcp. They come before all connections.
func (l Listeners) read(r io.Reader) {
	const listens = "0A"
	lines := bufio.NewScanner(r)
	lines.Scan() // the names of the columns
	for lines.Scan() {
		columns := strings.Fields(lines.Text())
		if len(columns) < 4 || columns[3] != listens {
			return
		}
		l[parseHex(columns[1])] = true
	}
}

// parseHex parses an address such as 0100007F:0050: words in the order of this processor, and the port.
func parseHex(text string) netip.AddrPort {
	words, port, _ := strings.Cut(text, ":")
	var ip []byte
	for ; len(words) >= 8; words = words[8:] {
		var word uint32
		fmt.Sscanf(words[:8], "%x", &word)
		ip = binary.NativeEndian.AppendUint32(ip, word)
	}
	var n uint16
	fmt.Sscanf(port, "%x", &n)
	addr, _ := netip.AddrFromSlice(ip)
	return netip.AddrPortFrom(addr.Unmap(), n)
}

// Accepts reports whether a program accepts connections to an address. One that listens at [::] may
// accept those of IPv4 too.
func (l Listeners) Accepts(at netip.AddrPort) bool {
	any4, any6 := netip.AddrPortFrom(netip.IPv4Unspecified(), at.Port()), netip.AddrPortFrom(netip.IPv6Unspecified(), at.Port())
	acceptsAsIPv4 := at.Addr().Is4() && l[any4]
	return l[at] || l[any6] || acceptsAsIPv4
}

// Of says that no program accepts the connections which a service forwards to a server on this machine;
// empty if one does, or if the server is elsewhere.
func (l Listeners) Of(of ipvs.ServiceKey, addr netip.AddrPort, forward ipvs.ForwardMethod) string {
	at := of.Addr // where packets arrive that are not changed
	switch {
	case l == nil || of.FWMark > 0 || of.Protocol != ipvs.TCP:
		return ""
	case forward == ipvs.NAT && addr.Addr() == of.Addr.Addr():
		at = addr
	case forward == ipvs.NAT, forward != ipvs.Local && !addr.Addr().IsLoopback():
		return ""
	}
	if at.Port() == 0 || l.Accepts(at) {
		return ""
	}
	return fmt.Sprintf("no program listens at %v, where the packets for %v arrive; make the application listen on all addresses", at, addr)
}
