package haproxy

import (
	"luavs/ipvs"
	"luavs/luaapi/importer/draft"
)

// writeMonitor writes a backend that gets no clients. HAProxy still checks its servers, and nothing else in
// the section has an effect.
func (b *backend) writeMonitor(p *draft.Policy) error {
	b.remarks.Note(b.head.at, draft.LeftOut, "%s %s: no frontend uses it, so its servers are only checked", b.head.name, b.name())
	return p.Monitor(b.monitor())
}

func (b *backend) monitor() draft.Service {
	s := draft.Service{At: b.head.at, Name: b.name()}
	var sources draft.Fields
	for l, o := range b.servers() {
		if l.name == "server-template" || b.followsName(l, o) {
			sources, s.Checks = append(sources, b.source(l, o, ipvs.INET)), b.checks(o)
			continue
		}
		addr, err := b.serverAddress(l, ipvs.ServiceKey{Family: ipvs.INET})
		if err != nil {
			b.remarks.Note(l.at, draft.Changed, "server %s is no longer checked: %v", l.arg(0), err)
			continue
		}
		server := draft.Server{At: l.at, Name: l.arg(0), Remarks: l.comments.Take(), Checks: b.checks(o)}
		server.Addr = addr
		s.Servers = append(s.Servers, server)
	}
	addSources(&s, sources)
	b.noteConditions()
	s.Remarks = b.remarks.Take()
	return s
}
