package args

import (
	"slices"
	"strings"
)

// The files keywords*.go list the keywords of keepalived, HAProxy and other tools, each with its counterpart in a
// policy.
//
// The importers take their keywords from these tables, and errors about unknown fields take their advice from them. A
// keyword that is added for an importer therefore gets advice too.

// A Keyword is some keywords with the same counterpart.
type Keyword struct {
	Words  string // separated by spaces
	Field  string // the advice is right for a table that has this field; empty if there is no counterpart
	Advice string
}

// Keywords are the keywords of one place in a configuration.
type Keywords []Keyword

// Words returns all keywords.
func (terms Keywords) Words() (all []string) {
	for _, t := range terms {
		all = append(all, strings.Fields(t.Words)...)
	}
	return all
}

// Has reports whether a keyword is among the terms.
func (terms Keywords) Has(word string) bool {
	return slices.ContainsFunc(terms, func(t Keyword) bool { return t.has(word) })
}

func (t Keyword) has(word string) bool {
	for own := range strings.FieldsSeq(t.Words) {
		if own == word {
			return true
		}
	}
	return false
}

// AllKeywords has every table. Of two terms with the same keyword, the first is the usual meaning.
var AllKeywords = slices.Concat(
	misplaced, common,
	KeepalivedVirtualServer, KeepalivedRealServer, KeepalivedTiming, KeepalivedConnection, keepalivedCheckers,
	KeepalivedHTTP, KeepalivedURL, KeepalivedSMTP, KeepalivedDNS, KeepalivedMisc, KeepalivedUDP,
	KeepalivedVRRPBlocks, keepalivedVRRP, keepalivedHooks,
	HAProxyServerValues, haproxyServerFlags, HAProxyCheckOptions, haproxyDirectives,
)

// declarations has a field of each kind of table that other tools have too: servers, checks and VRRP.
var declarations = []string{"check", "rise", "track"}

// AdviseName says what to write in place of an undefined global name. It is empty if the name is no keyword.
func AdviseName(name string) string {
	if misplaced.Has(name) { // a field of ours, or more likely a variable
		return ""
	}
	advice, _ := Advise(name, []string{"check"})
	return advice
}

// Advise says what to write in place of an unknown field, in a table with the known fields. The advice fits if it
// is about one of those. It is empty if the name is no keyword.
func Advise(name string, known []string) (advice string, fits bool) {
	for _, t := range AllKeywords {
		if !t.has(name) && !t.has(strings.ReplaceAll(name, "_", "-")) {
			continue
		}
		if slices.Contains(known, t.Field) {
			return t.Advice, true
		}
		if advice == "" {
			advice = t.Advice
		}
	}
	if !slices.ContainsFunc(declarations, func(field string) bool { return slices.Contains(known, field) }) {
		return "", false
	}
	return advice, false
}

// Advice that several tools need.
const (
	writeEvery    = `write every = "5s", a field of a check`
	writeFall     = "write fall = 3, a field of a check"
	writeRetries  = "write fall, a field of a check, which counts the first failure too: 3 retries are fall = 4"
	writeTimeout  = `write timeout = "1s", a field of a check`
	writeInitial  = `write initial = "down", a field of a check`
	writeSlow     = `write slow_start = "30s", a field of the virtual server`
	writeUpper    = "write upper_threshold, a field of a real server"
	writeStandard = `is for policy = policy.standard { sorry_server = "192.168.0.9:80", quorum = 1 }`
	writeSNI      = `write server_name = "www.example.org" in check.https or check.tls`
	writeProgram  = `the program and its arguments come first, without names: check.exec { "program", "argument" }`
	writeMail     = `write notify.mail { to = "ops@example.org" } once in the policy`
	ofCheck       = `is a field of a check: check = check.tcp { every = "5s" }`
	ofServer      = "is a field of a real server"
	ofService     = "is a field of the virtual server"
	needless      = "LuaVS has no such setting: leave it out"
)

// misplaced are fields of LuaVS that belong in another table.
var misplaced = Keywords{
	{"every cron timeout rise fall fastinter downinter jitter initial", "", ofCheck},
	{"path url body status status_code host headers", "", `is for check.http { path = "/", status = 200, host = "www.example.org", body = "ready" }`},
	{"verify server_name roots tls ssl", "", "is for check.https"},
	{"scheduler protocol policy persistence one_packet", "", ofService},
	{"weight", "", ofServer + `, or of an item in its own braces: track = { { check.process "haproxy", weight = -20 } }`},
	{"tags", "", ofServer},
	{"ip address addr port", "", `the address comes before the table: virtual_server "10.0.0.1:80" { ... }`},
	{"ip address", "addr", `write addr = "192.168.0.9"`},
}

// common are the keywords of ldirectord, and those that many tools have.
var common = Keywords{
	{"interval checkinterval", "every", writeEvery},
	{"retries checkcount", "fall", writeFall},
	{"checktimeout negotiatetimeout", "timeout", writeTimeout},
	{"initial_state", "initial", writeInitial},
	{"check_type checktype", "check", "write check = check.tcp {}, or check.http, check.https, check.exec, check.lua"},
	{"checkport", "port", "write port, a field of a check"},
	{"uri url request", "path", `write path = "/health" in check.http`},
	{"expect receive", "status", `write status = 200 or body = "ready" in check.http`},
	{"expect", "except", "this check reads no response: use check.tcp, check.udp or check.http"},
	{"follow follow_redirects max_redirects", "redirects", "write redirects = 3"},
	{"username password token authorization", "auth", `write auth = { user = "...", password = "..." } or bearer = "..."`},
	{"h2 http2 http_version", "version", `write version = "2"`},
	{"keepalive keep_alive", "reuse", "write reuse = true"},
	{"cert client_cert client_certificate", "certificate", "write certificate and key"},
	{"latency slower_than", "max_latency", `write degraded_latency = "300ms" or max_latency = "1s"`},
	{"expires_within expiry", "warn_before", `write warn_before = "14d" or fail_before = "1d"`},
	{"command cmd args", "convention", writeProgram},
	{"dynamic", "weight_from", `write weight_from = "exit"`},
	{"fallback", "policy", writeStandard},
	{"error_page", "sorry_page", `write sorry_page = "sorry.html"`},
	{"servers server real_server real_servers real nodes", "", `real servers have no name before them: { real_server "192.168.0.1:80", real_server "192.168.0.2:80" }`},
}
