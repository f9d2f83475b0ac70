package hostcheck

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
	"sync"

	"luavs/ipvs"
)

// Listeners are the addresses at which programs of this machine accept the clients of one protocol.
type Listeners map[netip.AddrPort]bool

// ReadListeners returns the present ones of TCP, or nil if the kernel does not list them.
func ReadListeners() Listeners { return tcpTable.readAll(os.DirFS(tablesDir)) }

const tablesDir = "/proc/net"

// A socketTable describes the files in which the kernel lists the sockets of a protocol.
type socketTable struct {
	ipv4File, ipv6File string

	// listening is the state of a socket that accepts any client.
	listening string

	// listenersFirst is true if such sockets come before all others, which then need not be read.
	listenersFirst bool
}

var (
	tcpTable = socketTable{ipv4File: "tcp", ipv6File: "tcp6", listening: "0A", listenersFirst: true}
	udpTable = socketTable{ipv4File: "udp", ipv6File: "udp6", listening: "07"}
)

func (t socketTable) readAll(dir fs.FS) Listeners {
	all := Listeners{}
	for _, name := range []string{t.ipv4File, t.ipv6File} {
		file, err := dir.Open(name)
		if name == t.ipv6File && errors.Is(err, fs.ErrNotExist) {
			break // The kernel has no IPv6, as with ipv6.disable=1.
		}
		if err != nil {
			return nil
		}
		t.read(file, all)
		file.Close()
	}
	return all
}

// read adds the listeners in a file of the form of /proc/net/tcp.
func (t socketTable) read(r io.Reader, all Listeners) {
	const addressColumn, stateColumn = 1, 3
	lines := bufio.NewScanner(r)
	lines.Scan() // the names of the columns
	for lines.Scan() {
		columns := strings.Fields(lines.Text())
		isListener := len(columns) > stateColumn && columns[stateColumn] == t.listening
		if isListener {
			all[parseHex(columns[addressColumn])] = true
		} else if t.listenersFirst {
			return
		}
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

// Sockets has a function for each protocol whose listeners are known. It returns nil if they cannot be read.
type Sockets map[ipvs.Protocol]func() Listeners

// LocalSockets returns those of this machine. Each protocol is read once, and only if it is needed, because a busy
// director can have very many UDP sockets.
func LocalSockets() Sockets {
	return Sockets{
		ipvs.TCP: sync.OnceValue(ReadListeners),
		ipvs.UDP: sync.OnceValue(func() Listeners { return udpTable.readAll(os.DirFS(tablesDir)) }),
	}
}

// Of says that no program accepts the clients which a service forwards to a server on this machine;
// empty if one does, or if the server is elsewhere.
func (s Sockets) Of(of ipvs.ServiceKey, addr netip.AddrPort, forward ipvs.ForwardMethod) string {
	read := s[of.Protocol]
	at := of.Addr // where packets arrive that are not changed
	switch {
	case read == nil || of.FWMark > 0:
		return ""
	case forward == ipvs.NAT && addr.Addr() == of.Addr.Addr():
		at = addr
	case forward == ipvs.NAT, forward != ipvs.Local && !addr.Addr().IsLoopback():
		return ""
	}
	listeners := read()
	if listeners == nil || at.Port() == 0 || listeners.Accepts(at) {
		return ""
	}

	where := "all addresses"
	if of.Protocol == ipvs.UDP {
		// A socket for all addresses may respond from another one than the client has used.
		where = at.Addr().String()
	}
	return fmt.Sprintf("no program listens at %v, where the packets for %v arrive; make the application listen on %s", at, addr, where)
}
