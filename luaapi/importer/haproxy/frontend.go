package haproxy

import (
	"net/netip"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

// An entrance is an address whose clients go to one backend.
type entrance struct {
	frontend *section
	listener
	usual   outcome
	outage  outcome // while the usual backend has no server that is up
	onlyOne bool    // clients are rejected while it has several
}

// An outcome is what the rules do with a client.
type outcome struct {
	backend *section // nil: none
	rule    *line    // that redirects or rejects; nil: none
}

// entrances returns the addresses that lead to each backend.
func (c *converter) entrances(sections []*section) map[*section][]entrance {
	var all []entrance
	named := map[netip.AddrPort]bool{}
	for _, s := range sections {
		if !s.is("frontend listen") || s.disabled() || c.servesOnlyPages(s) {
			continue
		}
		for _, l := range c.listeners(s) {
			all = append(all, c.entrance(s, l))
			named[l.addr] = named[l.addr] || !l.wildcard
		}
	}
	byBackend := map[*section][]entrance{}
	for _, e := range all {
		if !e.wildcard || !named[e.addr] {
			byBackend[e.usual.backend] = append(byBackend[e.usual.backend], e)
		}
	}
	return byBackend
}

func (c *converter) entrance(s *section, l listener) entrance {
	e := entrance{listener: l, frontend: s}
	asked := map[string]bool{}
	usual := situation{addr: l.addr, asked: asked, up: someUp}
	e.onlyOne = rejectsSeveral(s, l.addr, asked)
	if e.onlyOne {
		usual.up = oneUp
	}
	e.usual = c.follow(s, usual)
	e.outage = c.follow(s, situation{addr: l.addr, asked: asked, up: noneUp})
	if e.onlyOne && e.outage.backend != nil && e.outage.backend != e.usual.backend {
		s.remarks.Note(s.head.at, emit.Impossible, "nbsrv: only_one would also count the servers of %s: write a policy function", e.outage.backend.name())
	}
	switch {
	case e.usual.backend != nil:
		delete(asked, e.usual.backend.name())
		if len(asked) > 0 {
			s.remarks.Note(s.head.at, emit.Impossible, "nbsrv: the clients of %s depend on the servers of another backend: write a policy function", e.usual.backend.name())
		}
	case e.usual.rule != nil && e.usual.rule.redirects():
		s.remarks.Note(e.usual.rule.at, emit.Impossible, "%s: IPVS does not inspect requests; let the servers redirect, or keep HAProxy for %v", e.usual.rule.name, l.addr)
	case e.outage.backend != nil:
		s.remarks.Note(s.head.at, emit.Impossible, "nbsrv: %v leads to a backend only during an outage: write a policy function", l.addr)
	default:
		s.remarks.Note(s.head.at, emit.Changed, "%v: left out, because it leads to no backend", l.addr)
	}
	return e
}

// rejectsSeveral reports whether a frontend guards against two primaries: it rejects every client while
// several servers are up, but not while one is.
func rejectsSeveral(s *section, addr netip.AddrPort, asked map[string]bool) bool {
	one, several := situation{addr: addr, asked: asked, up: oneUp}, situation{addr: addr, asked: asked, up: severalUp}
	for _, l := range s.all("tcp-request") {
		if l.accepts() {
			return false
		}
		if l.rejects() && several.holds(s, l) == always && one.holds(s, l) == never {
			return true
		}
	}
	return false
}

// follow applies the rules of a frontend, and of the backend that they choose, in HAProxy's order.
func (c *converter) follow(s *section, at situation) outcome {
	if rule := at.turnedAway(s); rule != nil {
		return outcome{rule: rule}
	}
	rule, target := at.chosenBackend(s), s
	if rule.name != "" {
		target = c.backends[rule.arg(0)]
	}
	switch {
	case rule.name == "" && s.is("frontend"):
		return outcome{}
	case target == nil:
		s.remarks.Note(rule.at, emit.Impossible, "%s: the imported files have no backend %s", rule.name, rule.arg(0))
		return outcome{}
	case target.disabled() || target.isPage():
		return outcome{}
	}
	if rule := at.turnedAway(target); rule != nil {
		return outcome{rule: rule}
	}
	return outcome{backend: target}
}

// chosenBackend returns the use_backend or default_backend line that applies, or an empty line.
func (at situation) chosenBackend(s *section) *line {
	otherwise := s.last("default_backend")
	for _, l := range s.all("use_backend") {
		switch at.holds(s, l) {
		case always:
			return l
		case depends:
			s.noteRule(l)
		}
	}
	return otherwise
}

// turnedAway returns the rule of a section that redirects or rejects the client, or nil.
func (at situation) turnedAway(s *section) *line {
	for _, kind := range []string{"tcp-request", "http-request", "redirect"} {
		if kind != "tcp-request" && !s.speaksHTTP() {
			break
		}
		hasExceptions := false // an earlier rule may let clients get around the next ones
		for _, l := range s.all(kind) {
			switch holds := at.holds(s, l); {
			case holds == never:
			case l.letsPass():
				hasExceptions = hasExceptions || l.accepts()
			case holds == always && l.turnsAway() && !hasExceptions:
				return l
			default:
				s.noteRule(l)
			}
		}
	}
	return nil
}

func (l *line) turnsAway() bool { return l.redirects() || l.rejects() }

// noteRule tells what became of a rule that needs a proxy.
func (s *section) noteRule(l *line) {
	if l.noted {
		return
	}
	l.noted = true
	switch {
	case l.servesMetrics():
		s.remarks.Note(l.at, emit.Changed, "%s use-service: these requests now go to the servers; LuaVS has its own metrics", l.name)
	case among(l.arg(0), "set-header add-header") && strings.HasPrefix(strings.ToLower(l.arg(1)), "x-forwarded-"):
		s.remarks.Note(l.at, emit.Changed, "%s: %s", l.arg(1), lostForwardedHeader)
	case l.name == "use-server":
		s.remarks.Note(l.at, emit.Impossible, "use-server: choose the server in a policy function, which can count the servers of a monitor, or with policy.primary")
	default:
		s.remarks.Note(l.at, emit.Impossible, "%s: IPVS does not inspect requests; move this rule to the servers or the firewall, or keep HAProxy behind LuaVS", l.name)
	}
}

// action returns what a rule does, such as "reject".
func (l *line) action() string {
	switch {
	case l.name == "redirect":
		return l.name
	case among(l.name, "tcp-request tcp-response") && l.arg(0) != "inspect-delay":
		return l.arg(1)
	}
	return l.arg(0)
}

func (l *line) redirects() bool { return l.action() == "redirect" }
func (l *line) rejects() bool   { return among(l.action(), "reject deny") }
func (l *line) accepts() bool   { return among(l.action(), "accept allow") }

func (l *line) letsPass() bool {
	return l.accepts() || among(l.action(), "inspect-delay capture set-log-level")
}

func (l *line) servesMetrics() bool {
	return l.name == "http-request" && l.arg(0) == "use-service" && l.arg(1) == "prometheus-exporter"
}

func (s *section) disabled() bool { return s.last("disabled", "enabled").name == "disabled" }

func (s *section) speaksHTTP() bool { return s.last("mode").arg(0) == "http" }

func (s *section) hasServers() bool { return len(s.all("server", "server-template")) > 0 }

// isPage reports whether HAProxy itself answers the clients of a section, with its statistics or health.
// A section that says how to check waits for servers instead.
func (s *section) isPage() bool {
	answers, balances := false, false
	for _, l := range s.lines {
		returnsPage := l.name == "http-request" && l.arg(0) == "return"
		answers = answers || among(l.name, "stats monitor-uri") || l.servesMetrics() || returnsPage
		setsCheck := s.is("backend") && slices.Contains(checkMethods, l.name)
		balances = balances || among(l.name, "default-server http-check tcp-check") || setsCheck
	}
	inherits := !s.is("backend") && len(s.all("stats", "monitor-uri")) > 0 && !slices.ContainsFunc(s.lines, isBalancing)
	if s.hasServers() || balances {
		return false
	}
	return answers || inherits || s.last("mode").arg(0) == "health"
}

func isBalancing(l *line) bool { return l.name == "balance" || slices.Contains(checkMethods, l.name) }

// servesOnlyPages reports whether all clients of a frontend get pages of HAProxy itself.
func (c *converter) servesOnlyPages(s *section) bool {
	rules := append(s.all("use_backend"), s.all("default_backend")...)
	for _, l := range rules {
		if target := c.backends[l.arg(0)]; target == nil || !target.isPage() {
			return false
		}
	}
	if s.isPage() {
		return true
	}
	return len(rules) > 0 && !s.hasServers()
}
