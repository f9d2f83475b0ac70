package emit

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"luavs/ipvs"
)

// A Resolver returns the addresses of a host name.
type Resolver func(name string) ([]netip.Addr, error)

// IP parses an IP, perhaps in brackets, or resolves a name and adds a note about that. Of several
// addresses it takes the first one of the family.
func (resolve Resolver) IP(host string, family ipvs.Family, at Position, notes *Remarks) (netip.Addr, error) {
	if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil && ip.Zone() == "" {
		return ip.Unmap(), nil
	}
	if strings.Trim(host, "0123456789.") == "" || strings.ContainsAny(host, ":/@$% ") {
		return netip.Addr{}, fmt.Errorf("%q is not an IP address", host)
	}
	all, err := resolve(host)
	if err != nil || len(all) == 0 {
		return netip.Addr{}, fmt.Errorf("cannot resolve %q on this machine: give its address with --resolve %s=IP", host, host)
	}
	ip := all[max(0, slices.IndexFunc(all, func(ip netip.Addr) bool { return ipvs.FamilyOf(ip) == family }))].Unmap()
	notes.Note(at, Changed, "%s is %v now; the policy contains this fixed address; use source.dns to follow changes in DNS", host, ip)
	return ip, nil
}

// Address parses a host and perhaps a port, see [Resolver.IP] and [SplitPort].
func (resolve Resolver) Address(text string, family ipvs.Family, port uint16, at Position, notes *Remarks) (netip.AddrPort, error) {
	host, port, err := SplitPort(text, port)
	if err != nil {
		return netip.AddrPort{}, err
	}
	ip, err := resolve.IP(host, family, at, notes)
	return netip.AddrPortFrom(ip, port), err
}

// SplitPort returns what stands before the last colon, and the port behind it, which is a number or a
// name of /etc/services. If the text has no port, it is otherwise.
func SplitPort(text string, otherwise uint16) (host string, port uint16, err error) {
	i := strings.LastIndexByte(text, ':')
	if i < 0 || strings.HasSuffix(text, "]") {
		return text, otherwise, nil
	}
	host, name := text[:i], text[i+1:]
	if name == "" {
		return host, otherwise, nil
	}
	n, err := net.LookupPort("ip", name) // of TCP or UDP
	if err != nil || name[0] == '+' {
		return "", 0, fmt.Errorf("%q is neither a port nor a name in /etc/services", name)
	}
	return host, uint16(n), nil
}
