package haproxy

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// A converter has what all backends need.
type converter struct {
	resolve             emit.Resolver
	machine             *emit.Machine
	needs               *emit.Needs
	global              *section
	backends, resolvers map[string]*section // by name
	monitors            map[*section]bool   // the backends that get no clients
	stranded            map[*section]bool   // see [converter.strandedBackends]
	examples            emit.ExampleAddresses
	listenerCount       int
	bufferSize          int    // in bytes
	proxyFeature        string // the first that needs the built-in proxy
}

// needProxy notes that the policy has a feature that IPVS lacks.
func (c *converter) needProxy(feature string) {
	c.needs.Proxy = true
	c.proxyFeature = cmp.Or(c.proxyFeature, feature)
}

// A backend is a section with servers while it is converted.
type backend struct {
	*converter
	*section
	method, timeout, command *line   // option httpchk or its like, timeout check, external-check command
	rules                    []*line // of the method
}

// ImportFrom returns a function that converts the files of a certain machine. It writes a virtual server for each
// address that leads to a backend, and a monitor for each other backend.
func ImportFrom(m *emit.Machine) func(*emit.Policy, []emit.File, emit.Resolver) error {
	return func(p *emit.Policy, files []emit.File, resolve emit.Resolver) error {
		env := environment{}
		maps.Copy(env, m.Env)
		sections, err := readSections(files, env)
		if err != nil {
			return err
		}
		global := globalSection(sections)
		c := &converter{
			resolve: resolve, machine: m, needs: &p.Needs, global: global, bufferSize: bufferSize(global),
			backends: byName(sections, "backend listen"), resolvers: byName(sections, "resolvers"),
		}
		return c.write(p, sections)
	}
}

func byName(sections []*section, kinds string) map[string]*section {
	named := map[string]*section{}
	for _, s := range sections {
		if s.is(kinds) {
			named[s.name()] = s
		}
	}
	return named
}

func (c *converter) write(p *emit.Policy, sections []*section) error {
	entrances := c.entrances(sections)
	standIns := standIns(entrances)
	c.stranded = c.strandedBackends(sections)
	moveFrontendComments(sections, entrances)
	c.monitors = map[*section]bool{}
	for _, s := range sections {
		c.monitors[s] = len(entrances[s]) == 0 && s.is("backend listen") && s.hasServers() && !s.disabled() && !standIns[s]
	}
	counted, err := c.writeCounted(p, sections)
	if err != nil {
		return err
	}
	var others []*section
	serves := false
	for _, s := range sections {
		switch {
		case len(entrances[s]) > 0:
			serves, err = true, c.newBackend(s).write(p, entrances[s])
		case counted[s]:
		case c.monitors[s]:
			err = c.newBackend(s).writeMonitor(p)
		default:
			others = append(others, s)
			writeComments(p, s.takeComments())
		}
		if err != nil {
			return err
		}
	}
	c.writeOthers(p, others, standIns)
	if !serves && p.Complete() {
		first := slices.IndexFunc(sections, (*section).hasServers)
		if first < 0 {
			return errors.New("no backend has a server or a frontend, so there is nothing to balance")
		}
		p.Note(sections[first].head.at, emit.Impossible, "no frontend sends clients to a backend: import the file with the frontends too, or add a bind line")
	}
	if p.Needs.Proxy {
		p.Advise("give luavs the flag --dataplane proxy, which %s needs (docs/migration/haproxy.md)", c.proxyFeature)
	} else {
		p.Advise("IPVS forwards packets: the servers need the director as their gateway, or the director needs source NAT (docs/how-to/network.md); " +
			"with --dataplane proxy, the network can stay as it is (docs/migration/haproxy.md)")
	}
	p.Advise("luavs plan --probe --dataplane memory%s policy.lua runs the checks: it must add the servers that are up in HAProxy", &p.Needs)
	return nil
}

// moveFrontendComments puts the comments of each frontend above the first virtual server that it becomes.
func moveFrontendComments(sections []*section, entrances map[*section][]entrance) {
	for _, s := range sections {
		var comments emit.Remarks
		for _, e := range entrances[s] {
			if e.frontend.is("frontend") {
				comments = append(comments, e.frontend.takeComments()...)
			}
		}
		s.remarks = append(comments, s.remarks...)
	}
}

// writeComments writes comments as a paragraph of their own.
func writeComments(p *emit.Policy, comments emit.Remarks) {
	if len(comments) > 0 && p.Text() != "" {
		p.Line("", "")
	}
	p.Remarks(comments)
}

// writeOthers tells what became of the sections that are neither virtual servers nor monitors.
func (c *converter) writeOthers(p *emit.Policy, sections []*section, standIns map[*section]bool) {
	p.Line("", "")
	for _, s := range sections {
		isProxy := s.is("frontend listen backend")
		switch {
		case isProxy && s.disabled():
			s.remarks.Note(s.head.at, emit.LeftOut, "%s %s: left out; it is disabled", s.head.name, s.name())
		case isProxy && c.servesOnlyPages(s):
			s.remarks.Note(s.head.at, emit.Changed, "%s %s: left out; in place of HAProxy's own pages, use luavs status, the dashboard and the metrics", s.head.name, s.name())
		case s.is("defaults frontend listen") || s.head.name == "" || standIns[s]:
			s.noteUnused()
		case isProxy:
			s.remarks.Note(s.head.at, emit.LeftOut, "backend %s: left out; it has neither clients nor servers", s.name())
		case s.is("healthcheck"):
			s.remarks.Note(s.head.at, emit.Changed, "healthcheck %s: left out; only the checks of backends are imported", s.name())
			s.noteConditions()
		case s.is("resolvers"):
			s.noteResolvers()
		case s.is("program"):
			s.remarks.Note(s.head.at, emit.Changed, "program %s: LuaVS does not start it, so give it a service of its own", s.name())
			s.noteConditions()
		case s.is("log-forward"):
			s.remarks.Note(s.head.at, emit.Impossible, "log-forward: LuaVS does not relay logs; declare a virtual server for them, or keep HAProxy")
		default:
			s.remarks.Note(s.head.at, emit.LeftOut, "%s: left out; these are settings of HAProxy itself", s.head.name)
			if s.is("global") {
				s.noteLimits()
			}
			s.noteConditions()
		}
		p.Remarks(s.remarks)
	}
}

// write writes the virtual servers of a backend.
func (b *backend) write(p *emit.Policy, entrances []entrance) error {
	if !b.hasServers() {
		p.Advise("%s has no servers yet: add them with luavs add, or let them register themselves with source.serf (docs/reference/sources.md)", b.name())
	}
	if mode := b.last("mode"); mode.arg(0) == "http" {
		b.remarks.Note(mode.at, emit.Changed, "mode http: all requests on a connection now go to the same server")
	}
	b.noteSeparateChoices(entrances)
	for _, e := range entrances {
		s := emit.Service{At: b.head.at, Name: b.name()}
		if len(entrances) > 1 {
			s.Name += " " + e.addr.String()
		}
		s.ServiceKey = ipvs.AddrKey(ipvs.TCP, e.addr)
		members := b.addServers(&s)
		members = append(members, b.addOutage(&s, e.outage, members)...)
		b.balance(&s, members, e)
		b.setProxyProtocol(&s, members)
		b.noteOtherFamily(s)
		b.drainFormerAddresses(&s, members)
		b.noteUnused()
		s.Remarks = b.remarks.Take()
		if err := p.Service(s); err != nil {
			return err
		}
	}
	return nil
}
