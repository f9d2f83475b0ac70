package haproxy

import (
	"net/netip"
	"slices"
	"time"

	"luavs/luaapi/importer/emit"
)

// A member is what the options of a server, or of a server-template, say about its share of the traffic.
type member struct {
	at                  emit.Position
	addr                netip.AddrPort // not valid for a template
	id, weight, maxConn int
	slowStart           time.Duration
	proxyVersion        string
	backup, nonStick    bool
	standsIn            bool // a backup from another backend
	isChecked           bool // by a check of its own, which unlike an agent notices that it has died
	observes            bool
	shutsDown           bool // on-marked-down shutdown-sessions
	shutsDownBackups    bool // on-marked-up shutdown-backup-sessions
}

func (m member) isTemplate() bool { return !m.addr.IsValid() }

func readMember(at emit.Position, addr netip.AddrPort, o options) member {
	m := member{
		at: at, addr: addr,
		id: o.number("id"), weight: weight(o), maxConn: o.number("maxconn"),
		slowStart: o.duration("slowstart"),
		backup:    o.has("backup"), nonStick: o.has("non-stick"),
		isChecked:        o.has("check") && !o.has("track"),
		observes:         observes(o),
		proxyVersion:     proxyVersion(o),
		shutsDown:        o.text("on-marked-down") == "shutdown-sessions",
		shutsDownBackups: o.text("on-marked-up") == "shutdown-backup-sessions",
	}
	o.note("cookie", emit.LeftOut, "left out; IPVS does not inspect cookies")
	for _, name := range []string{"maxconn", "minconn", "maxqueue"} {
		if o.text(name) != "0" {
			o.note(name, emit.Changed, noQueue)
		}
	}
	return m
}

func weight(o options) int {
	n := 1
	if o.has("weight") {
		n = o.number("weight")
	}
	if o.has("disabled") {
		o.note("disabled", emit.Changed, "the server has weight 0; give it a weight to enable it")
		return 0
	}
	return n
}

// observes reports whether client traffic affects the health of a server.
func observes(o options) bool {
	switch mode := o.text("observe"); {
	case mode == "" || mode == "none" || !o.has("check"):
		return false
	case mode == "layer4":
		o.note("observe", emit.Changed, "failed connections trigger a check, which suspends the server if it fails; the last server in rotation waits for fall")
	default:
		o.note("observe", emit.Impossible, "IPVS sees failed connections, but no HTTP errors; let the health check detect those")
	}
	for _, name := range []string{"error-limit", "on-error"} {
		o.note(name, emit.Changed, "left out; observe has its own thresholds")
	}
	return true
}

// withoutRepeats returns the members without those whose address is declared before, as the policy has them.
func withoutRepeats(members []member) (unique []member) {
	seen := map[netip.AddrPort]bool{}
	for _, m := range members {
		if m.isTemplate() || !seen[m.addr] {
			unique = append(unique, m)
		}
		seen[m.addr] = true
	}
	return unique
}

// Weights are integers, so a ramp needs large ones: if one is below coarseWeight, all grow by weightScale.
const coarseWeight, weightScale = 10, 100

func setSlowStart(s *emit.Service, members []member) {
	template := slices.IndexFunc(members, member.isTemplate)
	if template >= 0 {
		s.Fields.Duration("slow_start", members[template].slowStart)
	}
	ramps := map[netip.AddrPort]time.Duration{}
	isCoarse := false
	for _, m := range members {
		ramps[m.addr] = m.slowStart
		if m.slowStart > 0 && m.weight < coarseWeight {
			isCoarse = true
		}
	}
	for i := range s.Servers {
		server := &s.Servers[i]
		server.Fields.Duration("slow_start", ramps[server.Addr])
		if isCoarse && template < 0 { // discovered servers keep their weight
			server.Weight *= weightScale
		}
	}
}

// noteTemplates asks for a decision where discovered servers would get other traffic than those of a template.
func (b *backend) noteTemplates(members []member, isSingle bool) {
	isWeighted := slices.ContainsFunc(members, func(m member) bool { return m.weight != members[0].weight })
	hasServers := slices.ContainsFunc(members, func(m member) bool { return !m.isTemplate() })
	for _, m := range members {
		isDisabled := m.weight == 0 && b.hasServers()
		weightMatters := isWeighted || hasServers || isDisabled
		switch {
		case !m.isTemplate():
		case isSingle || m.backup:
			b.remarks.Note(m.at, emit.Impossible, "the order of the servers matters here, and discovery has none; declare them as real servers, or use --resolve NAME=IP")
		case m.weight != 1 && weightMatters:
			b.remarks.Note(m.at, emit.Impossible, "discovered servers get weight 1, not %d; adjust the weights", m.weight)
		case m.slowStart > 0:
			b.remarks.Note(m.at, emit.Changed, "slowstart: it takes effect only if the source gives the servers weights above 1")
		}
	}
}

// proxyVersion returns the version of the PROXY protocol with which clients reach a server, or "".
func proxyVersion(o options) string {
	sendsV1, sendsV2 := o.has("send-proxy"), o.has("send-proxy-v2")
	switch {
	case sendsV2:
		return "v2"
	case sendsV1:
		return "v1"
	}
	return ""
}

// setProxyProtocol gives a virtual server the PROXY protocol of its members, which must agree.
func (b *backend) setProxyProtocol(s *emit.Service, members []member) {
	i := slices.IndexFunc(members, func(m member) bool { return m.proxyVersion != "" })
	if i < 0 {
		return
	}
	first := members[i]
	s.Fields.Text("proxy_protocol", first.proxyVersion)
	b.needProxy("proxy_protocol")
	b.remarks.Note(first.at, emit.Changed, "send-proxy: the field proxy_protocol needs --dataplane proxy; "+
		"with IPVS, servers see the client's address, so delete the field, also in the checks, and turn off the PROXY protocol on the servers")
	for _, m := range members {
		if m.proxyVersion != first.proxyVersion {
			b.remarks.Note(m.at, emit.Impossible, "send-proxy: proxy_protocol applies to all servers of a virtual server; let this one expect %s too", first.proxyVersion)
		}
	}
}
