package haproxy

import (
	"fmt"
	"math"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// portOffset matches an address whose port is relative to the one that the client used.
var portOffset = regexp.MustCompile(`^(.*):([+-]\d{1,5})$`)

// hostAndPort returns the address of a server or server-template for clients that connect to a port.
func (l *line) hostAndPort(clientPort uint16) (host string, port uint16, err error) {
	if l.err != nil {
		return "", 0, l.err
	}
	text := withoutFamily(l.arg(l.firstOption() - 1))
	m := portOffset.FindStringSubmatch(text)
	if m == nil {
		return emit.SplitPort(text, clientPort)
	}
	offset, _ := strconv.Atoi(m[2]) // the expression allows only numbers
	sum := int(clientPort) + offset
	if sum < 1 || sum > math.MaxUint16 {
		return "", 0, fmt.Errorf("%d is not a port", sum)
	}
	return m[1], uint16(sum), nil
}

// firstOption returns the index of the argument behind the address of a server or server-template.
func (l *line) firstOption() int {
	if l.name == "server-template" {
		return 3
	}
	return 2
}

func (b *backend) serverAddress(l *line, of ipvs.ServiceKey) (netip.AddrPort, error) {
	host, port, err := l.hostAndPort(of.Addr.Port())
	if err != nil {
		return netip.AddrPort{}, err
	}
	ip, err := b.resolve.IP(host, of.Family, l.at, &l.comments)
	return netip.AddrPortFrom(ip, port), err
}

// noteOtherFamily says that a virtual server needs the built-in proxy if it has servers of the other address family.
func (b *backend) noteOtherFamily(s emit.Service) {
	for _, server := range s.Servers {
		if ipvs.FamilyOf(server.Addr.Addr()) != s.Family {
			b.needProxy("forwarding between IPv4 and IPv6")
			b.remarks.Note(server.At, emit.Changed, "server %s: forwarding between IPv4 and IPv6 needs --dataplane proxy", server.Name)
		}
	}
}

// followsName reports whether HAProxy looks up the name of a server while it runs, or starts without it.
// An address that the user gave for the name counts instead.
func (b *backend) followsName(l *line, o options) bool {
	host, _, err := l.hostAndPort(0)
	follows, optional := o.has("resolvers"), strings.Contains(o.text("init-addr"), "none")
	if err != nil || isIP(host) || len(b.machine.Host(host)) > 0 {
		return false
	}
	if follows || !optional {
		return follows
	}
	_, err = b.resolve(host)
	return err != nil
}

func isIP(host string) bool {
	_, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil
}

// source returns the source for a server-template, or for a server whose name HAProxy follows.
func (b *backend) source(l *line, o options, family ipvs.Family) string {
	name, port, err := l.hostAndPort(0)
	switch {
	case err != nil:
		b.remarks.Note(l.at, emit.Impossible, "%s: %v", l.name, err)
	case name == "" || isIP(name) || portOffset.MatchString(l.arg(l.firstOption()-1)):
		b.remarks.Note(l.at, emit.Impossible, "%s: expected a name in DNS and a fixed port; for servers that a program adds, use source.file", l.name)
	case l.name == "server":
		b.remarks.Note(l.at, emit.Changed, "server %s: source.dns follows %s, and adds a server for each of its addresses", l.arg(0), name)
	}
	b.noteAddressChoice(l, o, family)
	var f emit.Fields
	f.Text("name", name)
	switch {
	case strings.HasPrefix(name, "_"):
		b.noteSRV(l, o)
		f.Text("type", "SRV")
		port = 0
		if family == ipvs.INET6 {
			f.Text("family", family.String())
		}
	case family == ipvs.INET6:
		f.Text("type", "AAAA")
	}
	f.Number("port", int(port))
	f.Text("resolver", b.nameserver(o))
	f.Duration("every", b.holdValid(o))
	return "source.dns " + f.String()
}

// holdValid returns how long the resolvers of a server keep a valid response, or 0 if they do not say.
func (b *backend) holdValid(o options) (period time.Duration) {
	const shortest = time.Second // of a source's field every
	s := b.resolvers[o.text("resolvers")]
	if s == nil || !o.has("resolvers") {
		return 0
	}
	for _, l := range s.own("hold") {
		if l.arg(0) == "valid" {
			period = max(duration(l.at, l.arg(1), &b.remarks), shortest)
		}
	}
	return period
}

// nameserver returns the first name server of the resolvers of a server, or "" for those of the system.
func (b *backend) nameserver(o options) string {
	s := b.resolvers[o.text("resolvers")]
	if s == nil || !o.has("resolvers") || len(s.all("nameserver")) == 0 {
		return ""
	}
	const dnsPort = 53
	all := s.all("nameserver")
	if len(all) > 1 {
		b.remarks.Note(all[1].at, emit.Changed, "nameserver: source.dns queries only the first one; remove its field resolver to query those in /etc/resolv.conf")
	}
	addr, err := b.resolve.Address(withoutFamily(all[0].arg(1)), ipvs.INET, dnsPort, all[0].at, &b.remarks)
	if err != nil {
		b.remarks.Note(all[0].at, emit.Impossible, "nameserver: %v", err)
	}
	return addr.String()
}
