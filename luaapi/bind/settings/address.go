package settings

import (
	"fmt"
	"math"
	"net"
	"net/netip"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/connect"
	"luavs/luaapi/bind/args"
)

// These functions read addresses, and the routes that lead to them. The error for an address says what to write instead.

// explainAddr returns what is wrong with a text that [ParseServer] rejects, and what to
// write instead.
func explainAddr(text string) error {
	if ip, err := netip.ParseAddr(text); err == nil && ip.Zone() == "" {
		return fmt.Errorf("want an address with a port such as %q, got %q", netip.AddrPortFrom(ip, 80).String(), text)
	}
	if before, after, hasSpace := strings.Cut(text, " "); hasSpace {
		if addr, err := netip.ParseAddrPort(net.JoinHostPort(before, after)); err == nil {
			return fmt.Errorf("want a colon before the port, such as %q, got %q", addr.String(), text)
		}
	}
	host, port, err := net.SplitHostPort(text)
	switch {
	case err != nil && isName(text):
		return fmt.Errorf(`want an address and port such as "10.0.0.1:80", got %q: names are not resolved`, text)
	case err != nil:
		return fmt.Errorf(`want an address and port such as "10.0.0.1:80" or "[2001:db8::1]:80", got %q`, text)
	case isName(host):
		return fmt.Errorf("want an address, got %q: names are not resolved", host)
	}
	if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 {
		return fmt.Errorf("want a port from 0 to 65535, got %q", port)
	}
	return fmt.Errorf(`want an address such as "10.0.0.1" or "2001:db8::1", got %q`, host)
}

// SourceHint returns how to get servers by a host name, to be added to a message, or "" if text has none. It does not
// advise source.dns, which reads neither /etc/hosts nor search domains.
func SourceHint(text string) string {
	host, port, _ := strings.Cut(text, ":")
	if !isName(host) {
		return ""
	}
	entry := host
	if _, err := strconv.ParseUint(port, 10, 16); err == nil {
		entry = text
	}
	return fmt.Sprintf("; to follow a name, write servers_from = source.lua { function() return { %q } end }", entry)
}

// isName reports whether a text looks like a host name rather than an address.
func isName(text string) bool {
	isLetter := func(r rune) bool {
		isLower := 'a' <= r && r <= 'z'
		isUpper := 'A' <= r && r <= 'Z'
		return isLower || isUpper
	}
	return strings.ContainsFunc(text, isLetter) && !strings.ContainsAny(text, " %/:[")
}

// ParseServer parses an IP and port. IPv4 addresses inside IPv6 become plain IPv4, so
// that an address has one form.
func ParseServer(text string) (netip.AddrPort, error) {
	addr, err := netip.ParseAddrPort(text)
	if err != nil || addr.Addr().Zone() != "" {
		return netip.AddrPort{}, explainAddr(text)
	}
	return netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port()), nil
}

// parseIP parses an IP without a zone. IPv4 addresses inside IPv6 become plain IPv4.
func parseIP(text string) (ip netip.Addr, ok bool) {
	ip, err := netip.ParseAddr(text)
	return ip.Unmap(), err == nil && ip.Zone() == ""
}

// parseOptionalPort parses an IP with a port, or without one: then it has the given port.
func parseOptionalPort(text string, port uint16) (addr netip.AddrPort, ok bool) {
	if ip, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil {
		return netip.AddrPortFrom(ip.Unmap(), port), true
	}
	addr, err := netip.ParseAddrPort(text)
	return netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port()), err == nil
}

// ReadAddr reads addr and port: addr = "10.0.0.1", port = 80, or both in addr.
func ReadAddr(f *args.Fields) netip.AddrPort {
	text, port := f.String("addr", ""), f.Int("port", -1, 0, math.MaxUint16)
	if _, ok := f.Value("addr").(lua.LString); !ok {
		if !f.Has("addr") {
			f.Mistake("addr", `is missing: addr = "10.0.0.1:80", or addr = "10.0.0.1", port = 80`)
		}
		return netip.AddrPort{}
	}
	if both, err := ParseServer(text); err == nil {
		if f.Has("port") && port != int(both.Port()) {
			f.Mistake("port", "addr already has port %d", both.Port())
		}
		return both
	}
	ip, ok := parseIP(text)
	switch {
	case !ok:
		f.Mistake("addr", "%v", explainAddr(text))
	case !f.Has("port"):
		f.Mistake("port", `is missing: addr = %q`, netip.AddrPortFrom(ip, 80))
	case port >= 0:
		return netip.AddrPortFrom(ip, uint16(port))
	}
	return netip.AddrPort{}
}

// readIP reads an IP, which may be missing. The port is a field of its own.
func readIP(f *args.Fields, name string) netip.Addr {
	text := f.String(name, "")
	if text == "" {
		return netip.Addr{}
	}
	ip, ok := parseIP(text)
	if !ok {
		f.Mistake(name, `want an address such as "10.0.0.1" (the port is a field of its own), got %q`, text)
		return netip.Addr{}
	}
	return ip
}

// ReadProxyAddr reads the address of an HTTP proxy, with its port.
func ReadProxyAddr(f *args.Fields) netip.AddrPort {
	text := f.String("through", "")
	if text == "" {
		return netip.AddrPort{}
	}
	addr, err := ParseServer(text)
	if err != nil {
		f.Mistake("through", `want an address with a port such as "10.0.0.5:3128", got %q`, text)
	}
	return addr
}

// ReadNameServer reads the address of a name server; port 53 is the default. It returns
// the zero AddrPort if the field is missing.
func ReadNameServer(f *args.Fields, name string) netip.AddrPort {
	text := f.String(name, "")
	if text == "" && !f.Has(name) {
		return netip.AddrPort{}
	}
	addr, ok := parseOptionalPort(text, 53)
	if !ok || addr.Port() == 0 {
		f.Mistake(name, `want the address of a name server such as "10.0.0.53" or "10.0.0.53:5353", got %q`, text)
	}
	return addr
}

// ReadEndpoint reads an address for a filter. Without a port, any port matches.
func ReadEndpoint(f *args.Fields, name string) netip.AddrPort {
	text := f.String(name, "")
	if text == "" {
		return netip.AddrPort{}
	}
	addr, ok := parseOptionalPort(text, 0)
	if !ok {
		f.Mistake(name, "%v", explainAddr(text))
	}
	return addr
}

// ReadNetwork reads a network, or a single IP, for a filter.
func ReadNetwork(f *args.Fields, name string) netip.Prefix {
	text := f.String(name, "")
	if text == "" {
		return netip.Prefix{}
	}
	if ip, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(ip, ip.BitLen())
	}
	network, err := netip.ParsePrefix(text)
	if err != nil {
		f.Mistake(name, `want an address or a network such as "10.1.0.0/16", got %q`, text)
	}
	return network
}

// ReadRoute reads where a check connects, and how: the fields addr, port, source,
// interface and mark. It returns the zero Route if they have mistakes.
func ReadRoute(f *args.Fields) connect.Route {
	route := ReadHostRoute(f)
	route.Port = uint16(f.Int("port", 0, 1, math.MaxUint16))
	return route
}

// ReadHostRoute reads the route of a check that uses no port.
func ReadHostRoute(f *args.Fields) connect.Route {
	route := ReadOutgoing(f)
	route.Addr = readIP(f, "addr")
	if NoteSettings(f, route.Mistakes()) {
		return connect.Route{}
	}
	return route
}

// ReadOutgoing reads how packets leave this machine: source, interface and mark.
func ReadOutgoing(f *args.Fields) connect.Route {
	return connect.Route{
		Source:    readIP(f, "source"),
		Interface: f.String("interface", ""),
		Mark:      uint32(f.Int("mark", 0, 1, math.MaxUint32)),
	}
}
