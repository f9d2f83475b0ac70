package haproxy

import (
	"regexp"
	"slices"
	"time"

	"luavs/luaapi/importer/emit"
)

// Stick rules become persistence where that keeps clients on their servers, and get a note where it does not.

// stickiness is what the stick rules of a backend achieve.
type stickiness int

const (
	noSticking    stickiness = iota
	stickBySource            // each client stays with its server
	stickToOne               // all clients stay with one server
)

// constantSample matches the samples that are the same for all clients of a virtual server.
var constantSample = regexp.MustCompile(`^(dst|dst_port|[bf]e_id|[bf]e_name|so_id|always_true|always_false|(int|str|bool|ipv4|ipv6)\([^()]*\))$`)

func (b *backend) stickiness() stickiness {
	b.noteCookies()
	rules := b.all("stick")
	if len(rules) == 0 {
		return noSticking
	}
	if l := b.last("option persist"); l.name != "" {
		b.remarks.Note(l.at, emit.Impossible, "option persist: clients of a server that is down now go to another one; remove the check to keep them there")
	}
	at, sample := rules[0].at, rules[0].arg(1)
	switch {
	case !b.sticksOn(rules, sample):
		b.remarks.Note(at, emit.Impossible, "stick: IPVS has no conditions, second keys or shared tables; set persistence to keep clients by address")
	case sample == "src" && b.tableOption("size") == "1":
		b.remarks.Note(at, emit.Impossible, "stick on src: the table remembers only the last client; set persistence, or stick = true for one server")
	case sample == "src":
		return stickBySource
	case constantSample.MatchString(sample):
		b.noteSingleEntry()
		return stickToOne
	default:
		b.remarks.Note(at, emit.Impossible, "stick on %s: IPVS does not inspect requests; set persistence to keep clients by address", sample)
	}
	return noSticking
}

// sticksOn reports whether the rules amount to "stick on sample", for all clients and in the backend's own table.
func (b *backend) sticksOn(rules []*line, sample string) bool {
	var matches, stores bool
	for _, l := range rules {
		rest := l.args[min(2, len(l.args)):]
		isPlain := len(rest) == 0 || slices.Equal(rest, []string{"table", b.name()})
		if l.arg(1) != sample || !isPlain {
			return false
		}
		matches = matches || among(l.arg(0), "on match")
		stores = stores || among(l.arg(0), "on store-request")
	}
	return matches && stores
}

// tableOption returns the value of an option of the stick-table, or "".
func (b *backend) tableOption(name string) string { return b.last("stick-table").after(name) }

func (b *backend) noteSingleEntry() {
	at := b.last("stick-table").at
	if b.tableOption("expire") != "" {
		b.remarks.Note(at, emit.Changed, "stick-table expire: the server stays chosen even while there are no clients")
	}
	if b.tableOption("peers") != "" {
		b.remarks.Note(at, emit.Changed, "stick-table peers: each director chooses by its own health checks")
	}
}

// weighForSticking makes policy.haproxy, which prefers the heaviest server as round robin does, choose as
// the algorithm would.
func (b *backend) weighForSticking(s *emit.Service, algo algorithm) {
	switch algo {
	case leastConn: // servers without connections are equal
		for i := range s.Servers {
			s.Servers[i].Weight = min(s.Servers[i].Weight, 1)
		}
	case sourceHash, random:
		b.remarks.Note(b.last("balance").at, emit.Impossible,
			"balance %s: HAProxy chose the single server at random; declare the server that has the clients now first", algo)
	}
}

// longPersistence stands for a table without expiry. IPVS cannot limit the number of clients that it remembers.
const longPersistence = 24 * time.Hour

// persistence returns how long clients stay with their server after "stick on src".
func (b *backend) persistence(members []member) time.Duration {
	for _, m := range members {
		if m.nonStick || m.shutsDownBackups {
			b.remarks.Note(m.at, emit.Impossible, "non-stick, on-marked-up: persistence treats all servers alike; remove this option, or the persistence")
		}
	}
	if slices.ContainsFunc(members, func(m member) bool { return !m.shutsDown }) {
		b.remarks.Note(b.last("stick").at, emit.Changed,
			"stick on src: a server that is down loses its open connections, unless net.ipv4.vs.expire_quiescent_template is 1")
	}
	at := b.last("stick-table").at
	if b.tableOption("peers") != "" {
		b.remarks.Note(at, emit.Changed, "stick-table peers: start the sync daemon of IPVS, so that other directors know the clients; "+
			`with the built-in proxy, use the scheduler "mh" instead`)
	}
	expire := duration(at, b.tableOption("expire"), &b.remarks)
	if expire == 0 {
		b.remarks.Note(at, emit.Changed, "stick-table: it has no expire; a client is forgotten after a day without connections")
		return longPersistence
	}
	return max(expire.Round(time.Second), time.Second)
}

func (b *backend) noteCookies() {
	l := b.last("cookie", "appsession")
	switch {
	case l.name == "":
	case b.speaksHTTP():
		b.remarks.Note(l.at, emit.Impossible, `%s: IPVS does not inspect cookies; persistence = "30m" keeps clients with their server by address`, l.name)
	default:
		b.remarks.Note(l.at, emit.LeftOut, "%s: left out; it has no effect in mode tcp", l.name)
	}
}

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
