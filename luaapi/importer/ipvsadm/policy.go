package ipvsadm

import (
	"errors"
	"net/netip"
	"slices"
	"strings"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// A converter applies rules to a simulated kernel, which so decides what they mean.
type converter struct {
	resolve emit.Resolver
	kernel  *ipvs.Memory
	origins map[entry]*origin
	remarks emit.Remarks // since the last rule
}

// An entry is a service, or with an address, one of its destinations.
type entry struct {
	service ipvs.ServiceKey
	server  netip.AddrPort
}

// An origin is the first rule for an entry.
type origin struct {
	at      emit.Position
	order   int
	remarks emit.Remarks
}

// Import writes a policy for the table that the rules in files make of an empty one.
func Import(p *emit.Policy, files []emit.File, resolve emit.Resolver) error {
	c := &converter{resolve: resolve, kernel: ipvs.NewMemory(), origins: map[entry]*origin{}}
	s := newScript(c)
	for _, file := range files {
		err := s.readFile(file)
		if err != nil {
			return err
		}
	}
	if c.isUntouched() && !slices.ContainsFunc(c.remarks, needsDecision) {
		c.refuseFirstRule(files)
	}
	p.Advise("the rules have no checks, so dead servers stay in rotation: add one to each virtual server, such as check = check.tcp {}")
	p.Advise(`while the kernel has the rules, luavs plan policy.lua must say "nothing to change"`)
	return c.write(p)
}

// isUntouched reports whether no rule has added anything yet.
func (c *converter) isUntouched() bool { return len(c.origins) == 0 }

// refuseFirstRule names the first rule of scripts that run none, as when another program calls their functions.
func (c *converter) refuseFirstRule(files []emit.File) {
	for at, line := range emit.Lines(files...) {
		code, _, _ := strings.Cut(line, "#")
		if addsEntry(code) {
			c.remarks.Note(at, emit.Impossible, "%s: %v", strings.TrimSpace(code), errNeedsShell)
			return
		}
	}
}

// addBareService adds the service of a rule that has an error in its options, so that the rules for its servers do
// not fail too. If that fails as well, the rule's own note has the reason.
func (c *converter) addBareService(at emit.Position, words []string) {
	const keyWords = 3 // such as -A -t 10.0.0.1:80
	hasKey := len(words) > keyWords && !slices.ContainsFunc(words[:keyWords], isUnknown)
	if hasKey && beginsWith(words, "-A --add-service") {
		_ = c.apply(at, words[:keyWords])
	}
}

const deletions = "-D --delete-service -d --delete-server"

func beginsWith(words []string, options string) bool {
	return slices.Contains(strings.Fields(options), words[0])
}

// ignore reports whether arguments of ipvsadm leave the table as it is, and notes those that have another effect.
func (c *converter) ignore(at emit.Position, code string, words []string) bool {
	switch {
	case len(words) == 0, beginsWith(words, "- -L -l -n --list -S --save -Z --zero -v --version"):
		// The lone dash is what a shell makes of the arrow in the output of ipvsadm -L.
		return true
	case beginsWith(words, "--set --start-daemon --stop-daemon"):
		c.remarks.Note(at, emit.Changed, "%s: not part of the IPVS table; keep the command, or see docs/reference/kernel-level.md for the same in Lua", code)
		return true
	}
	return c.isUntouched() && beginsWith(words, "-C --clear "+deletions)
}

// apply applies arguments of ipvsadm to the table.
func (c *converter) apply(at emit.Position, words []string) error {
	if beginsWith(words, "-C --clear") {
		return c.kernel.Flush()
	}
	change, err := c.parse(at, words)
	if err != nil {
		return err
	}
	e := entry{change.Service.ServiceKey, change.Destination.Addr}
	if beginsWith(words, deletions) && c.origins[e] == nil {
		// Scripts delete what an earlier run may have left.
		return nil
	}
	if err := errors.Join(c.kernel.Apply([]ipvs.Change{change})...); err != nil {
		return err
	}
	if c.origins[e] == nil {
		c.origins[e] = &origin{at, len(c.origins), c.remarks.Take()}
	}
	return nil
}

// write writes the table in the order of the rules.
func (c *converter) write(p *emit.Policy) error {
	table, err := c.kernel.Table()
	if err != nil {
		return err
	}
	slices.SortFunc(table, func(a, b ipvs.Entry) int {
		return c.origins[entry{service: a.ServiceKey}].order - c.origins[entry{service: b.ServiceKey}].order
	})
	for _, e := range table {
		if err := p.Service(c.service(e)); err != nil {
			return err
		}
	}
	rest := make([]emit.Remarks, len(c.origins)) // of what later rules deleted
	for _, o := range c.origins {
		rest[o.order] = o.remarks
	}
	remarks := append(slices.Concat(rest...), c.remarks...)
	if len(table) == 0 && !slices.ContainsFunc(remarks, needsDecision) {
		return errors.New("no rule adds a virtual server; lines that begin with # are comments, so remove that if it is a prompt")
	}
	p.Remarks(remarks)
	return nil
}

func needsDecision(n emit.Note) bool { return n.Level == emit.Impossible }

func (c *converter) service(e ipvs.Entry) emit.Service {
	from := func(server netip.AddrPort) *origin { return c.origins[entry{e.ServiceKey, server}] }
	own := from(netip.AddrPort{})
	s := emit.Service{Service: e.Service, At: own.at, Remarks: own.remarks.Take()}
	for _, d := range e.Destinations {
		s.Servers = append(s.Servers, emit.Server{Destination: d.Destination, At: from(d.Addr).at, Remarks: from(d.Addr).remarks.Take()})
	}
	slices.SortFunc(s.Servers, func(a, b emit.Server) int { return from(a.Addr).order - from(b.Addr).order })
	return s
}
