package haproxy

import (
	"slices"

	"luavs/luaapi/importer/emit"
)

// A feature, limit or timeout that the policy cannot keep gets a note that says what applies instead.

// A lostFeature is a directive that changes no choice of a server, but whose loss clients, servers or operators notice.
// The names are a list for [line.isIn].
type lostFeature struct {
	names     string
	needsHTTP bool // HAProxy ignores it in mode tcp
	instead   string
}

var lostFeatures = []lostFeature{
	{"option_tcplog", false, "connections are no longer logged; with --dataplane proxy, add log_connections = true to a virtual server"},
	{"option_httplog option_httpslog", true, "requests are no longer logged; with --dataplane proxy, log_connections = true logs connections"},
	{"retry-on redispatch", false, "IPVS retries nothing; the built-in proxy tries up to two other servers, but none twice"},
	{"option_tcpka option_clitcpka option_srvtcpka clitcpka-* srvtcpka-*", false, "IPVS sends no keepalives, and the built-in proxy has fixed intervals"},
	{"option_forwarded option_originalto unique-id-header", true, "the header is no longer added"},
	{"compression", true, "LuaVS compresses nothing, so the servers must"},
	{"option_http-buffer-request", true, "servers now get a request before it is complete, so they must cope with slow clients"},
	{
		"option_checkcache option_http-restrict-req-hdr-names option_h1-case-adjust-*", true,
		"requests and responses now pass unchecked and unchanged",
	},
	{"errorfile errorfiles errorloc*", true, "clients no longer get HAProxy's error pages; for an outage, set sorry_page or sorry_redirect"},
}

// insteadOf returns what applies in place of a line that is among the lostFeatures, or else "".
func (s *section) insteadOf(l *line) string {
	i := slices.IndexFunc(lostFeatures, func(f lostFeature) bool { return l.isIn(f.names) })
	if i < 0 {
		return ""
	}
	isIgnored := lostFeatures[i].needsHTTP && !s.speaksHTTP()
	if isIgnored {
		return ""
	}
	return lostFeatures[i].instead
}

// tlsLimits are the options of a server that restrict the versions and ciphers of TLS.
var tlsLimits = []string{
	"ssl-min-ver", "ssl-max-ver", "ciphers", "ciphersuites", "force-sslv3", "force-tlsv10", "force-tlsv11", "force-tlsv12", "force-tlsv13",
}

// noteTLSLimits is for a server whose check uses TLS. The check may fail an old server, or pass one that HAProxy fails.
func noteTLSLimits(server options) {
	for _, name := range tlsLimits {
		server.note(name, emit.Changed, "left out; the check offers its own TLS versions and ciphers, and min_version sets the oldest version")
	}
}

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
