package haproxy

import (
	"slices"

	"luavs/luaapi/importer/emit"
)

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
