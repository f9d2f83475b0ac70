package ipvs

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strconv"
	"strings"
	"time"
)

// A line that "ipvsadm --save" prints is one change: a command and its options, with the defaults of ipvsadm.

// maxSaveLines is how many lines ParseSave accepts; the kernel's limits are lower.
const maxSaveLines = 1 << 20

// ParseSave parses the output of ipvsadm -Sn or of [Table.String]. It ignores empty
// lines and lines that begin with #. An error names the line.
func ParseSave(r io.Reader) (Table, error) {
	m := NewMemory()
	lines := bufio.NewScanner(r)
	for number := 1; lines.Scan(); number++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || line[0] == '#' {
			continue
		}
		if err := restoreLine(m, line, number); err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	return m.Table()
}

// restoreLine adds the service or the destination of a saved line to m.
func restoreLine(m *Memory, line string, number int) error {
	change, err := ParseChange(line)
	switch {
	case err != nil:
		return err
	case number > maxSaveLines:
		return fmt.Errorf("more than %d lines", maxSaveLines)
	case change.Op != AddService && change.Op != AddDestination:
		return fmt.Errorf("%q changes a table; a saved one has -A and -a only", line)
	}
	return m.applyOne(change)
}

// ParseChange parses the arguments of an ipvsadm command: -A, -E, -D, -a, -e or -d
// with short or long options, and numeric addresses and ports. The defaults are
// those of ipvsadm: scheduler wlc, forwarding -g, weight 1, and 360 s for -p
// without a number. The result is not validated.
func ParseChange(line string) (Change, error) {
	words := strings.Fields(line)
	if len(words) == 0 {
		return Change{}, errors.New("an empty command")
	}
	op, ok := commandWords[words[0]]
	if !ok {
		return Change{}, fmt.Errorf("%q is none of -A, -E, -D, -a, -e and -d", words[0])
	}
	p := optionParser{
		words:       words[1:],
		service:     Service{Scheduler: "wlc"},
		destination: Destination{Forward: Direct, Weight: 1},
	}
	if err := p.parse(); err != nil {
		return Change{}, err
	}

	key := p.service.ServiceKey
	switch {
	case key == ServiceKey{}, key == ServiceKey{Family: INET6}:
		return Change{}, errors.New("names no service (-t, -u, -f or --sctp-service)")
	case !op.hasDestination():
		return Change{Op: op, Service: p.service}, nil
	case !p.destination.Addr.IsValid():
		return Change{}, errors.New("names no destination (-r)")
	}
	return Change{Op: op, Service: p.service, Destination: p.destination}, nil
}

var commandWords = map[string]Op{
	"-A": AddService, "--add-service": AddService,
	"-E": SetService, "--edit-service": SetService,
	"-D": DelService, "--delete-service": DelService,
	"-a": AddDestination, "--add-server": AddDestination,
	"-e": SetDestination, "--edit-server": SetDestination,
	"-d": DelDestination, "--delete-server": DelDestination,
}

// defaultPersistence is what ipvsadm sets for -p without a number.
const defaultPersistence = 360 * time.Second

var errUnknownOption = errors.New("no such option")

// An optionParser reads the options of an ipvsadm command into a service and a destination.
type optionParser struct {
	// words are those that have not been read yet.
	words []string

	service     Service
	destination Destination

	// The meaning of these values depends on the family and the scheduler, which may come later in the command.
	netmask, schedFlags string
}

func (p *optionParser) parse() error {
	for len(p.words) > 0 {
		option := p.next()
		err := p.parseServiceOption(option)
		if err == errUnknownOption {
			err = p.parseDestinationOption(option)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", option, err)
		}
	}
	return p.parseDependentValues()
}

func (p *optionParser) parseServiceOption(option string) (err error) {
	s := &p.service
	switch option {
	case "-t", "--tcp-service":
		s.ServiceKey, err = p.addrKey(TCP)
	case "-u", "--udp-service":
		s.ServiceKey, err = p.addrKey(UDP)
	case "--sctp-service":
		s.ServiceKey, err = p.addrKey(SCTP)
	case "-f", "--fwmark-service":
		s.ServiceKey, err = p.markKey(cmp.Or(s.Family, INET))
	case "-6", "--ipv6":
		s.Family = INET6
	case "-s", "--scheduler":
		s.Scheduler = p.next()
	case "-b", "--sched-flags":
		p.schedFlags = p.next()
	case "-p", "--persistent":
		s.Persistence, err = p.persistence()
	case "-M", "--netmask":
		p.netmask = p.next()
	case "-o", "--ops":
		s.OnePacket = true
	case "--pe":
		s.PE = p.next()
	default:
		return errUnknownOption
	}
	return err
}

func (p *optionParser) parseDestinationOption(option string) (err error) {
	const weightBits = 31
	d := &p.destination
	switch option {
	case "-r", "--real-server":
		d.Addr, err = p.addrPort()
	case "-m", "--masquerading":
		d.Forward = NAT
	case "-g", "--gatewaying":
		d.Forward = Direct
	case "-i", "--ipip":
		d.Forward = Tunnel
	case "-l":
		d.Forward = Local
	case "-w", "--weight":
		d.Weight, err = parseUnsigned[int](p.next(), weightBits)
	case "-x", "--u-threshold":
		d.UpperThreshold, err = parseUnsigned[uint32](p.next(), 32)
	case "-y", "--l-threshold":
		d.LowerThreshold, err = parseUnsigned[uint32](p.next(), 32)
	case "--tun-type":
		d.Encapsulation.Type, err = ParseTunnelType(p.next())
	case "--tun-port":
		d.Encapsulation.Port, err = parseUnsigned[uint16](p.next(), 16)
	case "--tun-nocsum":
		d.Encapsulation.Flags = 0
	case "--tun-csum":
		d.Encapsulation.Flags = TunnelChecksum
	case "--tun-remcsum":
		d.Encapsulation.Flags = TunnelRemoteChecksum
	default:
		return errUnknownOption
	}
	return err
}

func (p *optionParser) parseDependentValues() (err error) {
	s := &p.service
	if p.schedFlags != "" {
		s.SchedFlags, err = ParseSchedFlags(s.Scheduler, p.schedFlags)
		if err != nil {
			return err
		}
	}
	if p.netmask != "" {
		s.Netmask, err = parseNetmask(p.netmask, s.Family)
	}
	return err
}

// next consumes a word. It returns the empty string at the end of the command.
func (p *optionParser) next() string {
	if len(p.words) == 0 {
		return ""
	}
	word := p.words[0]
	p.words = p.words[1:]
	return word
}

func (p *optionParser) addrPort() (netip.AddrPort, error) {
	addr, err := netip.ParseAddrPort(p.next())
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("needs a numeric ADDRESS:PORT (ipvsadm -Sn): %w", err)
	}
	return addr, nil
}

func (p *optionParser) addrKey(protocol Protocol) (ServiceKey, error) {
	addr, err := p.addrPort()
	return AddrKey(protocol, addr), err
}

// markKey parses a firewall mark. ipvsadm prints marks from 2147483648 on as negative numbers, but -6 is an option.
func (p *optionParser) markKey(family Family) (ServiceKey, error) {
	word := p.next()
	if strings.HasPrefix(word, "-") && word != "-6" {
		mark, err := strconv.ParseInt(word, 10, 32)
		return MarkKey(uint32(mark), family), err
	}
	mark, err := parseUnsigned[uint32](word, 32)
	return MarkKey(mark, family), err
}

// persistence parses the optional number of seconds after -p.
func (p *optionParser) persistence() (time.Duration, error) {
	if len(p.words) == 0 || strings.HasPrefix(p.words[0], "-") {
		return defaultPersistence, nil
	}
	seconds, err := parseUnsigned[uint32](p.next(), 32)
	return time.Duration(seconds) * time.Second, err
}

// parseUnsigned parses a decimal number that fits into so many bits.
func parseUnsigned[T int | uint16 | uint32](word string, bits int) (T, error) {
	n, err := strconv.ParseUint(word, 10, bits)
	return T(n), err
}

func parseNetmask(text string, f Family) (netip.Addr, error) {
	if f == INET {
		mask, err := netip.ParseAddr(text)
		if err != nil {
			return netip.Addr{}, fmt.Errorf("-M: %w", err)
		}
		return mask, nil
	}
	n, err := strconv.ParseUint(text, 10, 8)
	if err != nil || n < 1 || n > ipv6Bits {
		return netip.Addr{}, fmt.Errorf("-M: %q is not a prefix length of 1 to 128", text)
	}
	return prefixMask(int(n)), nil
}
