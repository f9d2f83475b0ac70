package ipvs

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"math"
	"net/netip"
	"os"
	"strconv"
	"syscall"
	"time"
)

// Netlink does not list connections, so a client reads them from /proc/net/ip_vs_conn, one line at a time.

// maxConnectionLine is the longest line in bytes. A persistence engine adds up to
// 255 bytes of data.
const maxConnectionLine = 4096

// Connections yields the connections that match the filter, in the kernel's
// order, while it reads them: memory use does not grow with the table. It ends
// with the first error, which is ErrUnavailable if the kernel has no IPVS.
//
// The kernel counts entries from the start of the table for every 4 KB of text.
// The time therefore grows with the square of the table's size, and connections
// that come or go meanwhile may hide others or repeat them. The calling thread
// must be in the network namespace that was dialled when the loop begins.
//
// Minutes can pass between two matches. To be able to stop at any time, pass the
// zero filter and call [ConnectionFilter.Matches] in the loop, which costs the same.
func (c *Client) Connections(filter ConnectionFilter) iter.Seq2[Connection, error] {
	const op = "list connections"
	return func(yield func(Connection, error) bool) {
		if err := filter.Validate(); err != nil {
			yield(Connection{}, err)
			return
		}
		file, err := c.proc.open(connectionFile, os.O_RDONLY)
		if errors.Is(err, fs.ErrNotExist) {
			yield(Connection{}, unavailableError(op))
			return
		}
		if err != nil {
			yield(Connection{}, noAnswerError(op, err))
			return
		}
		defer file.Close()
		for connection, err := range readConnections(file) {
			if err != nil {
				yield(Connection{}, noAnswerError(op, err))
				return
			}
			if filter.Matches(connection) && !yield(connection, nil) {
				return
			}
		}
	}
}

// connectionHeading begins the first line of the connection table.
const connectionHeading = "Pro FromIP"

// readConnections parses the connection table. It ends with the first error.
func readConnections(r io.Reader) iter.Seq2[Connection, error] {
	return func(yield func(Connection, error) bool) {
		lines := bufio.NewReaderSize(r, maxConnectionLine)
		if err := skipHeading(lines); err != nil {
			yield(Connection{}, fmt.Errorf("line 1: %w", err))
			return
		}
		for number := 2; ; number++ {
			connection, err := nextConnection(lines)
			if err == io.EOF {
				return
			}
			if err != nil {
				yield(Connection{}, fmt.Errorf("line %d: %w", number, err))
				return
			}
			if !yield(connection, nil) {
				return
			}
		}
	}
}

func skipHeading(lines *bufio.Reader) error {
	line, err := readLine(lines)
	if err != nil && err != io.EOF {
		return err
	}
	if !bytes.HasPrefix(line, []byte(connectionHeading)) {
		return fmt.Errorf("%q is not the heading", line)
	}
	return nil
}

func nextConnection(lines *bufio.Reader) (Connection, error) {
	line, err := readLine(lines)
	if err != nil {
		return Connection{}, err
	}
	return parseConnection(line)
}

// readLine returns the next line without its newline, or io.EOF after the last one.
func readLine(lines *bufio.Reader) ([]byte, error) {
	line, err := lines.ReadSlice('\n')
	if err == io.EOF && len(line) > 0 {
		return line, nil
	}
	return bytes.TrimSuffix(line, []byte("\n")), err
}

// parseConnection reads a line of /proc/net/ip_vs_conn:
//
//	TCP 0A000002 C350 0A000001 0050 0A000009 0050 ESTABLISHED     899
//
// Addresses and ports are hexadecimal; IPv6 addresses have colons and all zeros.
// After the seconds there may be a persistence engine and its data, which may
// contain spaces.
func parseConnection(line []byte) (Connection, error) {
	l := connectionLine{rest: line}
	var c Connection
	protocol := l.word()
	c.Client = l.addrPort()
	virtual := l.addrPort()
	c.Destination = l.addrPort()
	c.State = intern(l.word(), connectionStates)
	c.Expires = l.expires()
	c.PE, c.PEData = l.persistenceEngine()
	c.Protocol = l.protocol(protocol)
	if c.Family() != FamilyOf(virtual.Addr()) {
		l.fail("a client of another family than the service")
	}
	if l.err != nil {
		return Connection{}, fmt.Errorf("%q: %w", line, l.err)
	}
	c.Template = c.Client.Port() == 0 && isTemplateState(c.State)
	if c.Protocol == 0 {
		c.FWMark = markOf(virtual.Addr())
	} else {
		c.Virtual = virtual
	}
	return c, nil
}

// isTemplateState reports whether templates can have a state. Before Linux 4.19
// those of UDP services have the state of UDP, which no other connection from port 0
// is likely to have: programs send from a port.
func isTemplateState(state string) bool {
	return state == "NONE" || state == "ASSURED" || state == "UDP"
}

// markOf returns the firewall mark that the kernel shows as an address.
func markOf(a netip.Addr) uint32 { return binary.BigEndian.Uint32(a.AsSlice()) }

// A connectionLine splits a line and keeps the first error.
type connectionLine struct {
	rest []byte
	err  error
}

func (l *connectionLine) fail(format string, args ...any) {
	if l.err == nil {
		l.err = fmt.Errorf(format, args...)
	}
}

// word returns the text up to the next space.
func (l *connectionLine) word() []byte {
	l.rest = bytes.TrimLeft(l.rest, " ")
	end := bytes.IndexByte(l.rest, ' ')
	if end < 0 {
		end = len(l.rest)
	}
	word := l.rest[:end]
	l.rest = l.rest[end:]
	if len(word) == 0 {
		l.fail("ends too early")
	}
	return word
}

// number parses digits of a base as a number of up to size bits.
func (l *connectionLine) number(word []byte, base, size int) uint64 {
	n, err := strconv.ParseUint(string(word), base, size)
	if err != nil {
		l.fail("%q is not a number of %d bits", word, size)
		return 0
	}
	return n
}

// expires parses the seconds that a connection has left. If its timer is overdue, Linux before 4.19 prints the negative
// time as a huge unsigned number.
func (l *connectionLine) expires() time.Duration {
	seconds := l.number(l.word(), 10, 64)
	if seconds > math.MaxUint32 {
		return 0
	}
	return time.Duration(seconds) * time.Second
}

func (l *connectionLine) addrPort() netip.AddrPort {
	addr := l.addr(l.word())
	port := l.number(l.word(), 16, 16)
	return netip.AddrPortFrom(addr, uint16(port))
}

// addr parses an address, which has a fixed length in each family.
func (l *connectionLine) addr(word []byte) netip.Addr {
	switch len(word) {
	case len("0A000001"):
		var octets [4]byte
		binary.BigEndian.PutUint32(octets[:], uint32(l.number(word, 16, 32)))
		return netip.AddrFrom4(octets)
	case len("2001:0db8:0000:0000:0000:0000:0000:0001"):
		return l.addr6(word)
	}
	l.fail("%q is not an address", word)
	return netip.Addr{}
}

// addr6 parses eight groups of four digits. Unlike netip.ParseAddr, it needs no string, and so no allocation.
func (l *connectionLine) addr6(word []byte) netip.Addr {
	const groups = 8
	const digits = 4
	var octets [16]byte
	for i := range groups {
		group := word[i*(digits+len(":")):]
		isLast := i == groups-1
		if !isLast && group[digits] != ':' {
			l.fail("%q is not an address", word)
		}
		_, err := hex.Decode(octets[2*i:], group[:digits])
		if err != nil {
			l.fail("%q: %w", word, err)
		}
	}
	return netip.AddrFrom16(octets)
}

// protocol parses a name, or IP_N for protocol N without a name.
func (l *connectionLine) protocol(word []byte) Protocol {
	switch string(word) {
	case "IP":
		return 0
	case "TCP":
		return TCP
	case "UDP":
		return UDP
	case "SCTP":
		return SCTP
	case "ICMP":
		return syscall.IPPROTO_ICMP
	case "ICMPv6":
		return syscall.IPPROTO_ICMPV6
	}
	digits, found := bytes.CutPrefix(word, []byte("IP_"))
	if !found {
		l.fail("%q is not a protocol", word)
		return 0
	}
	n := l.number(digits, 10, 8)
	if n == 0 {
		l.fail("%q is not a protocol", word)
	}
	return Protocol(n)
}

// persistenceEngine returns the optional text after the seconds.
func (l *connectionLine) persistenceEngine() (name, data string) {
	if len(bytes.TrimLeft(l.rest, " ")) == 0 {
		return "", ""
	}
	name = string(l.word())
	if len(l.rest) > 0 {
		data = string(l.rest[1:])
	}
	return name, data
}
