package haproxy

import (
	"slices"

	"luavs/luaapi/importer/emit"
)

// noQueue does not advise upper_threshold, which counts closed connections too, and refuses clients.
const noQueue = "LuaVS neither limits nor queues clients, so the servers must limit their connections"

// A lostLimit says what applies in place of some limits or timeouts. The names are a list for [line.isIn].
type lostLimit struct{ names, instead string }

// lostLimits lacks the idle timeouts, which [backend.noteIdleTimeout] compares with each other. Each timeout has its own
// text, because the report would name only the first of those with the same one.
var lostLimits = []lostLimit{
	{"maxconn fullconn maxsslconn", noQueue},
	{"maxconnrate maxsessrate maxsslrate", "LuaVS does not limit the rate of connections; use the firewall"},
	{"backlog", "IPVS has no backlog, and the built-in proxy has a fixed one"},
	{"hard-stop-after", "reloads and upgrades leave connections open"},
	{"timeout_connect contimeout", "with IPVS, the client decides how long to wait; the built-in proxy waits 7 seconds for each server"},
	{"timeout_queue", "LuaVS has no queue, so a client that no server can take is refused immediately"},
	{"timeout_client-fin", "the wait for a client to close its side no longer has this limit"},
	{"timeout_server-fin", "the wait for a server to close its side no longer has this limit"},
	{"timeout_http-request", "LuaVS does not time requests, so the servers must drop slow clients"},
	{"timeout_http-keep-alive", "LuaVS does not time requests, so the servers must close the connections that wait for one"},
}

// noteLimits tells which limits and timeouts of a section no longer apply to clients. The value 0 is no limit.
func (s *section) noteLimits() {
	for _, l := range s.lines {
		i := slices.IndexFunc(lostLimits, func(limit lostLimit) bool { return l.isIn(limit.names) })
		if i >= 0 && l.arg(0) != "0" {
			l.noted = true
			s.remarks.Note(l.at, emit.Changed, "%s: %s", l.name, lostLimits[i].instead)
		}
	}
}
