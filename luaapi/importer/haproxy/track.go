package haproxy

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// maxTracks bounds a chain of servers that track each other, which may be a circle.
const maxTracks = 8

// trackedChecks returns the checks of the server that the option track names, aimed at that server.
// They name no address if it is the tracker's own, so that all servers of a backend can share one check.
func (b *backend) trackedChecks(tracker options, own netip.AddrPort) emit.Fields {
	owner, o := b, tracker
	for range maxTracks {
		var l *line
		owner, l, o = owner.findServer(o.text("track"))
		if l == nil {
			break
		}
		if o.has("track") {
			continue
		}
		addr, err := owner.serverAddress(l, ipvs.ServiceKey{Family: ipvs.INET})
		if err != nil || o.has("disabled") || owner.followsName(l, o) {
			break
		}
		isSameServer := addr.Addr() == own.Addr() && cmp.Or(addr.Port(), own.Port()) == own.Port()
		if owner.method.name == "option external-check" && !isSameServer {
			tracker.note("track", emit.Impossible, "the program now gets the address and port of this server; make it test the tracked one")
		}
		checks := owner.checks(o.with(l.at, aimAt(o, addr, own.Addr())))
		b.remarks = append(b.remarks, owner.remarks...)
		return checks
	}
	tracker.note("track", emit.Impossible, "expected an enabled server with checks and a fixed address; give this server the check of the other one, with its addr and port")
	return nil
}

// aimAt returns the options that make the checks of a server name its address and port.
func aimAt(o options, addr netip.AddrPort, own netip.Addr) (words []string) {
	if !o.has("addr") && !o.has("port") { // then a check connects like traffic
		if o.has("ssl") && o.text("check-ssl") != "no" {
			words = append(words, "check-ssl")
		}
		if proxyVersion(o) != "" {
			words = append(words, "check-send-proxy")
		}
	}
	if !o.has("addr") && addr.Addr() != own {
		words = append(words, "addr", addr.Addr().String())
	}
	if !o.has("port") {
		words = append(words, "port", strconv.Itoa(int(addr.Port())))
	}
	return words
}

// findServer returns the server [BACKEND/]SERVER. The line is nil if there is none.
func (b *backend) findServer(path string) (*backend, *line, options) {
	backendName, name, elsewhere := strings.Cut(path, "/")
	if !elsewhere {
		backendName, name = b.name(), path
	}
	if s := b.backends[backendName]; s != nil {
		owner := b.borrow(s)
		for l, o := range owner.servers() {
			if l.arg(0) == name {
				return owner, l, o
			}
		}
	}
	return nil, nil, options{}
}
