package hostcheck

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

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

// readLocal returns the listeners of this machine, or nil if they cannot be read.
func (t socketTable) readLocal() Listeners {
	// The listeners only serve a hint, which is left out if they are not known.
	all, _ := t.readAll(os.DirFS(tablesDir))
	return all
}

// readAll returns the listeners of both address families. After an error it returns none, because a part of them would
// make the others seem to be missing.
func (t socketTable) readAll(dir fs.FS) (Listeners, error) {
	all := Listeners{}
	for _, name := range []string{t.ipv4File, t.ipv6File} {
		err := t.readFile(dir, name, all)
		lacksIPv6 := name == t.ipv6File && errors.Is(err, fs.ErrNotExist) // as with ipv6.disable=1
		if err != nil && !lacksIPv6 {
			return nil, fmt.Errorf("read the sockets in %s: %w", name, err)
		}
	}
	return all, nil
}

// readFile adds the listeners in a file of the form of /proc/net/tcp.
func (t socketTable) readFile(dir fs.FS, name string, all Listeners) error {
	const addressColumn, stateColumn = 1, 3
	file, err := dir.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()

	lines := bufio.NewScanner(file)
	lines.Scan() // The first line has the names of the columns.
	for lines.Scan() {
		columns := strings.Fields(lines.Text())
		isListener := len(columns) > stateColumn && columns[stateColumn] == t.listening
		if !isListener && t.listenersFirst {
			break
		}
		if !isListener {
			continue
		}
		addr, err := parseSocketAddress(columns[addressColumn])
		if err != nil {
			return err
		}
		all[addr] = true
	}
	return lines.Err()
}

// parseSocketAddress parses an address such as 0100007F:0050. The kernel prints the IP address as 32-bit words in the
// byte order of this processor.
func parseSocketAddress(text string) (netip.AddrPort, error) {
	const hexadecimal, portBits, wordBytes = 16, 16, 4
	ipText, portText, _ := strings.Cut(text, ":")
	ip, ipErr := hex.DecodeString(ipText)
	port, portErr := strconv.ParseUint(portText, hexadecimal, portBits)
	hasValidLength := len(ip) == net.IPv4len || len(ip) == net.IPv6len
	if ipErr != nil || portErr != nil || !hasValidLength {
		return netip.AddrPort{}, fmt.Errorf("%q is no address of a socket", text)
	}
	for word := range slices.Chunk(ip, wordBytes) {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	addr, _ := netip.AddrFromSlice(ip)
	return netip.AddrPortFrom(addr.Unmap(), uint16(port)), nil
}
