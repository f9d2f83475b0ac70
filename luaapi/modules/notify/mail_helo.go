package notify

import (
	"net"
	"regexp"
	"sync"

	"luavs/luaapi/bind/args"
)

var (
	// heloName matches what may follow EHLO: a host name, or an address in brackets. It catches typing errors, and
	// does not validate the address. The counted repetitions are costly to compile, so that waits for the first use.
	heloName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([A-Za-z0-9._-]{1,255}|\[[A-Za-z0-9.:]{1,50}\])$`)
	})

	// fullName matches a fully qualified domain name, but not an IP address.
	fullName = regexp.MustCompile(`^([A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?\.)+[A-Za-z]([A-Za-z0-9-]*[A-Za-z0-9])?$`)
)

func readHelo(f *args.Fields) string {
	name := f.String("helo", "")
	if name != "" && !heloName().MatchString(name) {
		f.Mistake("helo", `want a name such as "lb1.example.org" or an address such as "[192.0.2.1]", got %q`, name)
	}
	return name
}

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
