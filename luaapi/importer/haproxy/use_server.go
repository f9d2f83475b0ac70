package haproxy

import (
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"luavs/luaapi/importer/emit"
)

// A preference is a use-server rule that depends only on which servers are up.
type preference struct {
	server  string
	counted *section // the backend that needs atLeast servers that are up; nil: none
	atLeast int
}

// healthTerm matches the first term of a condition, if it asks for the state of a server or for a minimum of servers.
var healthTerm = regexp.MustCompile(`^\{ (?:srv_is_up\((\S+)\)|nbsrv\((\S+)\) (?:-m int )?(ge|gt) (\d{1,4})) \} ?`)

// preference reads a use-server rule of a section, and reports whether policy.haproxy can do the same.
func (c *converter) preference(s *section, l *line) (p preference, ok bool) {
	if l.arg(1) != "if" || len(l.args) == 2 {
		return p, false
	}
	p.server = l.arg(0)
	for rest := strings.Join(l.args[2:], " "); rest != ""; {
		term := healthTerm.FindStringSubmatch(rest)
		if term == nil {
			return p, false
		}
		rest = rest[len(term[0]):]
		server, backend, operator, number := term[1], term[2], term[3], term[4]
		switch {
		case server == p.server || server == s.name()+"/"+p.server: // HAProxy skips a server that is down anyway
		case server == "" && p.counted == nil && c.monitors[c.backends[backend]]:
			p.counted = c.backends[backend]
			p.atLeast, _ = strconv.Atoi(number) // healthTerm matches only digits
			if operator == "gt" {
				p.atLeast++
			}
		default:
			return p, false
		}
	}
	return p, true
}

// preferredServers returns the option use_server of policy.haproxy.
func (b *backend) preferredServers(s *emit.Service, stick stickiness) (list emit.Fields) {
	for _, l := range b.all("use-server") {
		p, ok := b.preference(b.section, l)
		i := slices.IndexFunc(s.Servers, func(server emit.Server) bool { return server.Name == p.server })
		// HAProxy would send clients even to a server with weight 0.
		if !ok || i < 0 || s.Servers[i].Weight == 0 || stick != noSticking {
			b.noteRule(l)
			continue
		}
		rule := emit.Texts(s.Servers[i].Addr.String())
		if p.counted != nil {
			rule.Code("monitor", monitorVariable(p.counted))
			rule.Code("at_least", p.atLeast)
		}
		list = append(list, rule.String())
	}
	return list
}

func monitorVariable(s *section) string { return "monitors[" + emit.Quote(s.name()) + "]" }

// writeCounted writes the monitors whose servers the use-server rules count, and returns their sections.
// They come first, because policies refer to them.
func (c *converter) writeCounted(p *emit.Policy, sections []*section) (map[*section]bool, error) {
	written := map[*section]bool{}
	for _, s := range sections {
		for _, l := range s.lines {
			if l.name != "use-server" || c.monitors[s] {
				continue
			}
			rule, ok := c.preference(s, l)
			if !ok || rule.counted == nil || written[rule.counted] {
				continue
			}
			if len(written) == 0 {
				p.Line("local monitors = {}", "")
			}
			written[rule.counted] = true
			err := c.newBackend(rule.counted).writeCountedMonitor(p)
			if err != nil {
				return nil, err
			}
		}
	}
	return written, nil
}

func (b *backend) writeCountedMonitor(p *emit.Policy) error {
	s := b.monitor()
	if !b.countsAlike(s) {
		s.Remarks.Note(b.head.at, emit.Impossible, "nbsrv(%s): use_server counts all servers that are up, with one check and without regard to weights or backups; "+
			"declare those that should count", b.name())
	}
	return p.AssignMonitor(monitorVariable(b.section), s)
}

// countsAlike reports whether nbsrv is the number of servers that are up in the backend's monitor.
func (b *backend) countsAlike(monitor emit.Service) bool {
	declared := 0
	for _, o := range b.servers() {
		if weight(o) == 0 || o.has("backup") || o.has("agent-check") {
			return false
		}
		declared++
	}
	addrs := map[netip.AddrPort]bool{}
	for _, server := range monitor.Servers {
		if !slices.Equal(server.Checks, monitor.Servers[0].Checks) {
			return false
		}
		addrs[server.Addr] = true
	}
	return len(addrs) == declared && !b.disablesOn404()
}
