package notify

import (
	"net"
	"regexp"
)

// fullName matches a fully qualified domain name, but not an IP address.
var fullName = regexp.MustCompile(`^([A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?\.)+[A-Za-z]([A-Za-z0-9-]*[A-Za-z0-9])?$`)

// greetingName returns the name for EHLO: that of the host if it is fully qualified, and otherwise the address from
// which it has connected (RFC 5321, 4.1.4). Postfix is often set to refuse a short name.
func greetingName(host string, local net.Addr) string {
	name := mailDomain(host)
	from, isTCP := local.(*net.TCPAddr)
	if fullName.MatchString(name) || !isTCP {
		return name
	}
	ip := from.AddrPort().Addr().Unmap().WithZone("")
	if ip.Is6() {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}
