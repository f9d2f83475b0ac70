package haproxy

import (
	"slices"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// writeMonitor writes a backend that gets no clients. HAProxy still checks its servers, and nothing else in
// the section has an effect.
func (b *backend) writeMonitor(p *emit.Policy) error {
	level, why := emit.Explained, "no frontend uses it, so its servers are only checked"
	if b.stranded[b.section] {
		level, why = emit.Changed, "its servers are only checked and its balancing is left out, because the way to it needs a decision; "+
			"give it a frontend of its own, and import again"
	}
	b.remarks.Note(b.head.at, level, "%s %s: %s", b.head.name, b.name(), why)
	return p.Monitor(b.monitor())
}

func (b *backend) monitor() emit.Service {
	s := emit.Service{At: b.head.at, Name: b.name()}
	var sources emit.Fields
	var orphaned emit.Fields // the checks of a server with an error
	for l, o := range b.servers() {
		if l.name == "server-template" || b.followsName(l, o) {
			sources, s.Checks = append(sources, b.source(l, o, ipvs.INET)), b.checks(o)
			continue
		}
		addr, err := b.serverAddress(l, ipvs.ServiceKey{Family: ipvs.INET})
		if err != nil {
			b.remarks.Note(l.at, emit.Changed, "server %s is no longer checked: %v", l.arg(0), err)
			orphaned = b.checks(o)
			continue
		}
		server := emit.Server{At: l.at, Name: l.arg(0), Remarks: l.comments.Take(), Checks: b.checks(o)}
		server.Addr = addr
		s.Servers = append(s.Servers, server)
	}
	addSources(&s, sources)
	keepChecks(&s, orphaned)
	b.noteConditions()
	s.Remarks = b.remarks.Take()
	return s
}

// strandedBackends returns the backends behind the frontends that need a decision. If such a backend gets no clients in
// the policy, it may still get some in HAProxy.
func (c *converter) strandedBackends(sections []*section) map[*section]bool {
	stranded := map[*section]bool{}
	for _, s := range sections {
		if !slices.ContainsFunc(s.remarks, func(n emit.Note) bool { return n.Level == emit.Impossible }) {
			continue
		}
		stranded[s] = true
		for _, l := range s.all("use_backend", "default_backend") {
			stranded[c.backends[l.arg(0)]] = true
		}
	}
	return stranded
}
