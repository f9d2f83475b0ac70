package haproxy

import (
	"slices"

	"luavs/luaapi/importer/emit"
)

// noteSeparateChoices tells where a client that had one server on several entrances of a backend may get several.
// HAProxy has one stick table and one hash for the backend, whereas each virtual server has its own.
func (b *backend) noteSeparateChoices(entrances []entrance) {
	if rules := b.all("stick"); len(rules) > 0 {
		b.noteSeparateTables(rules[0], entrances)
		return
	}
	if l := b.last("balance"); l.hashesSource() && b.hasOtherServersByPort(entrances) {
		b.remarks.Note(l.at, emit.Impossible, "balance %s: each port is hashed separately, so a client may get several servers; "+
			"accept that, or balance all ports with one fwmark (docs/how-to/common-setups.md)", l.arg(0))
	}
}

// noteSeparateTables asks for a decision if a stick rule ties ports together, because one session often uses several.
// A client seldom uses several addresses, so they only get a note.
func (b *backend) noteSeparateTables(rule *line, entrances []entrance) {
	sample := rule.arg(1)
	tiesPorts, tiesAddresses := false, false
	for i, e := range entrances {
		for _, other := range entrances[:i] {
			if e.sharesEntries(other, sample) {
				tiesPorts = tiesPorts || e.addr.Port() != other.addr.Port()
				tiesAddresses = tiesAddresses || e.addr.Addr() != other.addr.Addr()
			}
		}
	}
	switch {
	case tiesPorts:
		b.remarks.Note(rule.at, emit.Impossible, "stick on %s: each port chooses its server separately, so a client may get several; "+
			"accept that, or balance all ports with one fwmark (docs/how-to/common-setups.md)", sample)
	case tiesAddresses:
		b.remarks.Note(rule.at, emit.Changed, "stick on %s: each address chooses its server separately, so a client that uses several may get several servers", sample)
	}
}

// sharesEntries reports whether a sample can have the same value on two entrances.
func (e entrance) sharesEntries(other entrance, sample string) bool {
	switch sample {
	case "src":
		return e.addr.Addr().Is4() == other.addr.Addr().Is4()
	case "dst":
		return e.addr.Addr() == other.addr.Addr()
	case "dst_port", "so_id":
		return e.addr.Port() == other.addr.Port()
	case "fe_id", "fe_name":
		return e.frontend == other.frontend
	}
	return true
}

// hasOtherServersByPort reports whether the port of a server depends on the entrance. The scheduler mh hashes that port
// too, so it maps clients alike only if the ports are the same.
func (b *backend) hasOtherServersByPort(entrances []entrance) bool {
	for _, l := range b.all("server", "server-template") {
		portFor := func(e entrance) uint16 {
			_, port, _ := l.hostAndPort(e.addr.Port()) // addServers reports an invalid address
			return port
		}
		first := portFor(entrances[0])
		if slices.ContainsFunc(entrances, func(e entrance) bool { return portFor(e) != first }) {
			return true
		}
	}
	return false
}
