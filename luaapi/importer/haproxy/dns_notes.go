package haproxy

import (
	"slices"
	"strings"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// This file says how source.dns uses a response differently from HAProxy. The import cannot tell whether that matters,
// because it does not know what the records will be.

// preferredFamilies has the values of resolve-prefer.
var preferredFamilies = map[string]ipvs.Family{"ipv4": ipvs.INET, "ipv6": ipvs.INET6}

// noteSRV says how the shares of the servers in SRV records will differ.
func (b *backend) noteSRV(l *line, o options) {
	if b.monitors[b.section] {
		return // It has no clients to share.
	}
	b.remarks.Note(l.at, emit.Changed, "%s: HAProxy ignores SRV priorities, but now only the servers with the lowest value get clients, "+
		"and the others are backups; give all records the same priority to use them all", l.name)
	ignoresWeights := slices.Contains(strings.Split(o.byName["resolve-opts"].value, ","), "ignore-weight")
	if ignoresWeights {
		o.note("resolve-opts", emit.Changed, "despite ignore-weight, the weights in the SRV records now apply; "+
			"give all records the same weight for equal shares")
		return
	}
	b.remarks.Note(l.at, emit.Changed, "%s: SRV weights now apply as they are, and 0 counts as 1; "+
		"HAProxy divides them by 256 and rounds up, and gives weight 0 no clients", l.name)
}

// noteAddressChoice says what became of the options that choose the addresses of a name, for a virtual server of a family.
func (b *backend) noteAddressChoice(l *line, o options, family ipvs.Family) {
	o.note("resolve-net", emit.Changed, "source.dns prefers no network, so the addresses outside it get clients too")
	preferred, isSet := preferredFamilies[o.byName["resolve-prefer"].value]
	queried := ipvs.INET // also for a monitor, which has no family
	if family == ipvs.INET6 {
		queried = family
	}
	if isSet && preferred != queried {
		o.note("resolve-prefer", emit.Changed, "source.dns uses only the addresses of the virtual server's family; "+
			"declare the others as real servers, with --dataplane proxy")
	}
	if !isSet && family == ipvs.INET6 {
		b.remarks.Note(l.at, emit.Changed, "%s: the virtual server for IPv6 gets only the IPv6 addresses in DNS; "+
			"if the servers have none, declare them as real servers, with --dataplane proxy", l.name)
	}
	if slices.ContainsFunc(strings.Split(o.byName["init-addr"].value, ","), isIP) {
		o.note("init-addr", emit.Changed, "its address gets no clients; there is no server until DNS responds")
	}
}
