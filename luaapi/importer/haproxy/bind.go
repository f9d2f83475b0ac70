package haproxy

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// maxListeners bounds the addresses and ports of all bind lines, each of which becomes a virtual server.
const maxListeners = 20_000

// A listener is an address and port at which a frontend accepts clients.
type listener struct {
	addr     netip.AddrPort
	wildcard bool // it yields to a bind line that names the address
}

// binds returns the bind lines of a section, and the address in its head, as before HAProxy 1.6.
func (s *section) binds() []*line {
	all := s.all("bind")
	if strings.Contains(s.head.arg(1), ":") {
		all = append(all, &line{at: s.head.at, name: "bind", args: s.head.args[1:], err: s.head.err})
	}
	return all
}

// listeners returns where clients reach a frontend.
func (c *converter) listeners(s *section) (all []listener) {
	for _, l := range s.binds() {
		if l.err != nil {
			s.remarks.Note(l.at, emit.Impossible, "bind: %v", l.err)
			continue
		}
		noteBindOptions(s, l)
		for text := range strings.SplitSeq(l.arg(0), ",") {
			found, err := c.bind(s, l, text)
			if err != nil {
				s.remarks.Note(l.at, emit.Impossible, "bind %s: %v", text, err)
			}
			for _, next := range found {
				if !slices.ContainsFunc(all, func(l listener) bool { return l.addr == next.addr }) {
					all = append(all, next)
				}
			}
		}
	}
	if len(all) == 0 && len(s.binds()) > 0 {
		all = append(all, c.exampleListener(s))
	}
	return all
}

// exampleListener stands in for bind lines that all have errors, so that the backend is still imported.
func (c *converter) exampleListener(s *section) listener {
	first, _, _ := strings.Cut(s.binds()[0].arg(0), ",")
	host, port, _, err := splitPorts(withoutFamily(first))
	if err != nil {
		port = emit.ExamplePort
	}
	family := ipvs.INET
	if strings.Contains(host, ":") {
		family = ipvs.INET6
	}
	addr := netip.AddrPortFrom(c.examples.Next(family), uint16(port))
	s.remarks.Note(s.head.at, emit.Impossible, "%s %s has no address: correct its bind lines, or give one of their family with --address IP; "+
		"the policy has the example %v in its place", s.head.name, s.name(), addr)
	return listener{addr: addr}
}

func noteBindOptions(s *section, l *line) {
	options := l.args[min(1, len(l.args)):]
	for _, option := range options {
		switch {
		case among(option, "ssl accept-proxy accept-netscaler-cip"):
			s.remarks.Note(l.at, emit.Impossible, "bind %s: IPVS passes on what clients send, so the servers must speak TLS or the PROXY protocol themselves", option)
		case among(option, "interface namespace"):
			s.remarks.Note(l.at, emit.Impossible, "bind %s: IPVS serves an address on all interfaces of its network namespace; restrict it in the firewall", option)
		}
	}
	dropped := slices.DeleteFunc(slices.Clone(options), func(option string) bool { return among(option, "v4v6 v6only") })
	if len(dropped) == 0 {
		return
	}
	text := strings.Join(dropped, " ")
	level := emit.Changed
	if harmlessBindOptions.MatchString(text + " ") {
		level = emit.LeftOut
	}
	s.remarks.Note(l.at, level, "bind %s: left out, because a virtual server has no such options", text)
}

// bind returns the listeners for one address of a bind line.
func (c *converter) bind(s *section, l *line, text string) (all []listener, err error) {
	host, first, last, err := splitPorts(withoutFamily(text))
	if err != nil {
		return nil, err
	}
	wildcard := host == "" || among(host, "* 0.0.0.0 :: [::]")
	is6 := strings.Contains(host, ":") || strings.HasPrefix(text, "ipv6@") || strings.HasPrefix(text, "tcp6@")
	var ips []netip.Addr
	if wildcard {
		ips = c.wildcardAddresses(s, l, text, is6)
	} else {
		family := map[bool]ipvs.Family{false: ipvs.INET, true: ipvs.INET6}[is6]
		ip, err := c.resolve.IP(host, family, l.at, &s.remarks)
		if err != nil {
			return nil, err
		}
		ips = []netip.Addr{ip}
	}
	c.listenerCount += len(ips) * (last - first + 1)
	if c.listenerCount > maxListeners {
		return nil, fmt.Errorf("more than %d addresses and ports: use one virtual server with an fwmark for a large range", maxListeners)
	}
	for _, ip := range ips {
		if ip.IsLoopback() {
			s.remarks.Note(l.at, emit.Changed, "bind %s: IPVS cannot forward from a loopback address to other machines; run luavs with --dataplane proxy", text)
		}
		for port := first; port <= last; port++ {
			all = append(all, listener{netip.AddrPortFrom(ip, uint16(port)), wildcard})
		}
	}
	return all, nil
}

// wildcardAddresses returns the addresses of the machine that a wildcard stands for. As on Linux by
// default, that of IPv6 includes IPv4. If the user gave none, it is an example.
func (c *converter) wildcardAddresses(s *section, l *line, text string, is6 bool) (ips []netip.Addr) {
	if len(c.machine.Addresses) == 0 {
		s.remarks.Note(l.at, emit.Impossible, "bind %s: IPVS needs one address: give the one that clients use with --address IP", text)
		return []netip.Addr{netip.AddrFrom4([4]byte{192, 0, 2, 1})}
	}
	is4 := !is6 || !slices.Contains(l.args, "v6only") || slices.Contains(l.args, "v4v6")
	for _, ip := range c.machine.Addresses {
		isBound4 := is4 && ip.Is4()
		isBound6 := is6 && ip.Is6()
		if isBound4 || isBound6 {
			ips = append(ips, ip)
		}
	}
	if !slices.ContainsFunc(ips, func(ip netip.Addr) bool { return ip.Is6() == is6 }) {
		s.remarks.Note(l.at, emit.Changed, "bind %s: no --address is of this family; add one if clients use it", text)
	}
	return ips
}

// splitPorts reads HOST:PORT or HOST:FIRST-LAST.
func splitPorts(text string) (host string, first, last int, err error) {
	colon := strings.LastIndexByte(text, ':')
	from, to, isRange := strings.Cut(text[colon+1:], "-")
	if !isRange {
		to = from
	}
	low, errLow := strconv.ParseUint(from, 10, 16)
	high, errHigh := strconv.ParseUint(to, 10, 16)
	if colon < 0 || errLow != nil || errHigh != nil || low == 0 || low > high {
		return "", 0, 0, errors.New("IPVS needs an IP address with a port, or with a range such as 8000-8010")
	}
	return text[:colon], int(low), int(high), nil
}

func withoutFamily(address string) string {
	if family, rest, ok := strings.Cut(address, "@"); ok && among(family, "ipv4 ipv6 ip tcp tcp4 tcp6") {
		return rest
	}
	return address
}
