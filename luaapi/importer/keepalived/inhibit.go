package keepalived

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// noteInhibited reports the lines of a virtual server that ask for weight 0 where LuaVS removes the server.
func (c *converter) noteInhibited(vs *entry, s ipvs.Service) {
	difference := emit.ZeroWeightDifference(s)
	if difference == "" {
		return
	}
	own := sectionOf(vs)
	lines := own.all("inhibit_on_failure")
	if own.has("sorry_server") {
		lines = append(lines, own.all("sorry_server_inhibit")...)
	}
	for _, server := range vs.inner {
		if rs := sectionOf(server); rs.flag("inhibit_on_failure", false) {
			lines = append(lines, rs.line("inhibit_on_failure"))
		}
	}
	for _, e := range lines {
		c.p.Note(e.at, emit.Changed, "%s: %s", e.text, difference)
	}
}

// scheduling returns those settings of a virtual server that decide whether weight 0 keeps clients away. v has its
// lines by their keywords.
func (c *converter) scheduling(vs *entry, v map[string]*entry, results map[*entry]result) (s ipvs.Service) {
	value := func(word string) string { return cmp.Or(v[word], &entry{}).value(1) }
	isSet := func(word string) bool { return results[v[word]].code != "" }
	s.Scheduler, s.OnePacket = value("lb_algo"), isSet("ops")
	if slices.ContainsFunc([]string{"sh-fallback", "mh-fallback", "flag-1"}, isSet) {
		s.SchedFlags = ipvs.SchedFlag1
	}
	if isSet("persistence_timeout") || isSet("persistence_granularity") || c.isForAllPorts(vs) {
		s.Persistence = time.Second // its length does not matter
	}
	if c.hasAddress(vs) {
		s.Protocol, _ = ipvs.ParseProtocol(strings.ToLower(cmp.Or(value("protocol"), "UDP"))) // isProtocol has accepted it
	}
	return s
}
