package haproxy

import (
	"iter"
	"net/netip"
	"slices"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// inherited returns the options of all default-server lines of defaults.
func (b *backend) inherited(defaults *section) options {
	if defaults == nil {
		return options{used: map[string]bool{}, remarks: &b.remarks}
	}
	o := b.inherited(defaults.defaults)
	for _, l := range defaults.own("default-server") {
		o, l.used = o.with(l.at, l.args), true
	}
	return o
}

// servers returns the server and server-template lines, each with its options.
func (b *backend) servers() iter.Seq2[*line, options] {
	return func(yield func(*line, options) bool) {
		defaults := b.inherited(b.defaults)
		for _, l := range b.lines {
			switch l.name {
			case "default-server":
				defaults, l.used = defaults.with(l.at, l.args), true
			case "server", "server-template":
				l.used = true
				if !yield(l, defaults.with(l.at, l.args[min(l.firstOption(), len(l.args)):])) {
					return
				}
			}
		}
	}
}

// addServers adds the servers and sources of the backend to a virtual server.
func (b *backend) addServers(s *emit.Service) (members []member) {
	if !b.hasServers() {
		return []member{b.awaitServers(s)}
	}
	var sources emit.Fields
	var orphaned emit.Fields // the checks of a server with an error
	for l, o := range b.servers() {
		var addr netip.AddrPort
		if l.name == "server-template" || b.followsName(l, o) {
			checks := b.checks(o)
			if len(sources) > 0 && !slices.Equal(checks, s.Checks) {
				b.remarks.Note(l.at, emit.Impossible, "%s %s: all servers from DNS get the same checks; give fixed addresses with --resolve NAME=IP", l.name, l.arg(0))
			}
			sources = append(sources, b.source(l, o, s.Family))
			s.Checks = append(emit.Fields{}, checks...) // never nil, which would take those of the first server
		} else {
			server, err := b.server(l, o, s.ServiceKey)
			if err != nil {
				b.remarks.Note(l.at, emit.Impossible, "server %s: %v%s", l.arg(0), err, o.lostWithServer())
				orphaned = b.checks(o)
				continue
			}
			s.Servers, addr = append(s.Servers, server), server.Addr
		}
		members = append(members, readMember(l.at, addr, o))
		noteUnusedOptions(o)
	}
	addSources(s, sources)
	keepChecks(s, orphaned)
	return members
}

// keepChecks gives a virtual server the checks of a server that an error has left out, so that it has them
// once the user adds it. Sources have no checks of their own, so theirs come first.
func keepChecks(s *emit.Service, checks emit.Fields) {
	if s.Checks == nil && len(checks) > 0 {
		s.Checks = checks
	}
}

func addSources(s *emit.Service, sources emit.Fields) {
	if len(sources) > 0 {
		s.Fields.Code("servers_from", emit.Fields(slices.Compact(slices.Sorted(slices.Values(sources)))).OneOrList())
	}
}

// awaitServers prepares a virtual server for servers that are added later, with the options of default-server.
func (b *backend) awaitServers(s *emit.Service) member {
	o := b.inherited(b.defaults)
	for _, l := range b.all("default-server") {
		o = o.with(l.at, l.args)
	}
	o = o.with(b.head.at, []string{"check"})
	s.Checks = b.checks(o)
	m := readMember(b.head.at, netip.AddrPort{}, o)
	noteUnusedOptions(o)
	return m
}

func (b *backend) server(l *line, o options, of ipvs.ServiceKey) (s emit.Server, err error) {
	s.Addr, err = b.serverAddress(l, of)
	if err != nil {
		return s, err
	}
	s.At, s.Name, s.Remarks, s.Checks = l.at, l.arg(0), l.comments.Take(), b.checksAt(o, s.Addr)
	s.Weight = weight(o)
	return s, nil
}
