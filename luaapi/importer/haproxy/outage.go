package haproxy

import (
	"net/url"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

// standIns returns the backends that get clients while another one has no server that is up.
func standIns(byBackend map[*section][]entrance) map[*section]bool {
	all := map[*section]bool{}
	for usual, entrances := range byBackend {
		for _, e := range entrances {
			if usual != nil && e.outage.backend != usual {
				all[e.outage.backend] = true
			}
		}
	}
	return all
}

// addOutage adds what happens to clients while none of the backend's own members is up, and returns further
// members. IPVS rejects such clients by itself.
func (b *backend) addOutage(s *emit.Service, o outcome, own []member) []member {
	switch {
	case o.backend != nil && o.backend != b.section:
		return b.addStandIn(s, o.backend, own)
	case o.rule != nil && o.rule.redirects():
		b.addRedirect(s, o.rule)
	}
	return nil
}

func (b *backend) addRedirect(s *emit.Service, l *line) {
	target := l.after("location") + l.after("prefix")
	u, err := url.Parse(target)
	if err != nil || u.Host == "" || strings.Contains(target, "%[") {
		b.remarks.Note(l.at, emit.Impossible, "redirect: sorry_redirect needs a fixed URL, such as https://status.example.org/")
		return
	}
	if l.after("prefix") != "" {
		b.remarks.Note(l.at, emit.Changed, "redirect prefix: the request path is no longer appended")
	}
	if code := l.after("code"); code != "" && code != "302" {
		b.remarks.Note(l.at, emit.Changed, "redirect code %s: the status is 302 now", code)
	}
	s.Fields.Text("sorry_redirect", target)
}

// addStandIn adds the servers of another backend as backups that serve together. It does so even if that needs
// a decision, because nothing else in the policy has these servers and their checks.
func (b *backend) addStandIn(s *emit.Service, standIn *section, own []member) []member {
	other := b.borrow(standIn)
	spare := emit.Service{Service: s.Service}
	members := other.addServers(&spare)
	all := slices.Concat(own, members)
	isPlain := !slices.ContainsFunc(all, func(m member) bool { return m.backup || m.isTemplate() }) &&
		len(withoutRepeats(all)) == len(all) && b.stickiness() == noSticking && !standIn.has("use-server")
	isAlike := len(members) == 1 || other.balancesLike(b)
	b.remarks = append(b.remarks, other.remarks...)
	if !isPlain || !isAlike {
		b.remarks.Note(standIn.head.at, emit.Impossible, "%s: its servers cannot simply be backups of %s: write a policy function", other.name(), b.name())
	}
	for i := range members {
		members[i].backup, members[i].standsIn = true, true
	}
	s.Servers = append(s.Servers, spare.Servers...)
	return members
}

// balancesLike reports whether a backend has the algorithm of another one, and no stickiness.
func (b *backend) balancesLike(other *backend) bool {
	return b.algorithm() == other.algorithm() && b.stickiness() == noSticking
}
