package luaapi

import (
	"context"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine"
	"luavs/luaapi/args"
)

// checkGroup combines several checks into one. It is up if at least `least` of its
// parts are, or if its function says so.
type checkGroup struct {
	least   int
	parts   []*checkObject
	combine *lua.LFunction // instead of least
}

// readAll reads check.all { a, b }.
func (ld *loader) readAll(f *args.Fields, c *checkObject) {
	c.group = ld.readParts(f, f.List(), 0)
	c.group.least = len(c.group.parts)
}

// readAny reads check.any { a, b }.
func (ld *loader) readAny(f *args.Fields, c *checkObject) {
	c.group = ld.readParts(f, f.List(), 0)
	c.group.least = 1
}

// readParts reads a list of checks. In the Lua table, the list comes after before items;
// mistakes count them.
func (ld *loader) readParts(f *args.Fields, items []lua.LValue, before int) *checkGroup {
	g := &checkGroup{}
	for i, item := range items {
		part, ok := ld.rt.objects.checks.Value(item)
		place := strconv.Itoa(before + i + 1)
		switch {
		case item == lua.LNil:
		case !ok:
			f.Mistake(place, "want a check such as check.tcp {}, got %s", args.Show(item))
		case part.group != nil && part.group.combine != nil:
			f.Mistake(place, "check.combine alone decides whether its server is up, so it cannot be part of another check")
		default:
			g.parts = append(g.parts, part)
			ld.useCheck(part)
		}
	}
	if len(items) == 0 {
		f.Mistake("", "has no checks: want a list of them, as in check.any { check.tcp {}, check.http {} }")
	}
	return g
}

// readAtLeast reads check.at_least { 2, a, b, c }.
func (ld *loader) readAtLeast(f *args.Fields, c *checkObject) {
	items := f.List()
	if len(items) == 0 {
		items = []lua.LValue{lua.LNil}
	}
	c.group = ld.readParts(f, items[1:], 1)
	n, ok := args.Whole(items[0], 1, len(c.group.parts))
	if !ok && len(items) > 1 {
		f.Mistake("1", "want how many of the checks must be up, from 1 to %d, got %s", len(c.group.parts), args.Show(items[0]))
	}
	c.group.least = max(n, 1)
}

// readCombine reads check.combine { a, b, function(results, rs) ... end }.
func (ld *loader) readCombine(f *args.Fields, c *checkObject) {
	items := f.List()
	last := len(items) - 1
	if last < 0 || items[last].Type() != lua.LTFunction {
		f.Mistake("", "want checks and then a function, as in check.combine { check.tcp {}, check.http {}, function(results) return results[1].state == \"up\" end }")
		c.group = &checkGroup{}
		return
	}
	c.group = ld.readParts(f, items[:last], 0)
	c.group.combine = items[last].(*lua.LFunction)
	for i, part := range c.group.parts {
		if part.group != nil {
			f.Mistake(strconv.Itoa(i+1), "want a single check, not a group: the function gets each result")
		}
	}
}

// A checkSet has all checks of a server, and the rule or function that combines
// them into one verdict. It never changes.
type checkSet struct {
	checks   []engine.Check
	objects  []*checkObject // from which the checks were made
	rule     *engine.Rule
	combiner engine.Combiner
	scripted bool // Lua code runs for this one server; otherwise servers can share the set
}

// newCheckSet returns the check set of a server. A plain list is a group in which
// all checks must be up.
func newCheckSet(rs *realServer, specs []*checkObject) *checkSet {
	top := &checkGroup{least: len(specs), parts: specs}
	if len(specs) == 1 && specs[0].group != nil {
		top = specs[0].group
	}
	b := checkSetBuilder{rs: rs, place: map[*checkObject]int{}}
	rule := b.ruleOf(top)
	switch {
	case top.combine != nil:
		b.combiner, b.scripted = &scriptCombiner{rs: rs, f: top.combine}, true
	case b.nested || rule.Least < len(rule.Parts):
		b.rule = rule
	}
	return &b.checkSet
}

// checkSetBuilder collects the checks of nested groups, each once.
type checkSetBuilder struct {
	checkSet
	rs     *realServer
	place  map[*checkObject]int
	nested bool
}

func (b *checkSetBuilder) ruleOf(g *checkGroup) *engine.Rule {
	r := &engine.Rule{Least: g.least}
	for _, spec := range g.parts {
		if spec.group != nil {
			b.nested = true
			r.Parts = append(r.Parts, engine.Part{Rule: b.ruleOf(spec.group)})
			continue
		}
		n, there := b.place[spec]
		if !there {
			n = len(b.checks)
			b.place[spec] = n
			b.checks = append(b.checks, spec.forServer(b.rs, n+1))
			b.objects = append(b.objects, spec)
			b.scripted = b.scripted || spec.script != nil
		}
		r.Parts = append(r.Parts, engine.Part{Check: n})
	}
	return r
}

// scriptCombiner calls the function of check.combine for the verdict on a server.
type scriptCombiner struct {
	rs *realServer
	f  *lua.LFunction
}

// Combine implements [engine.Combiner].
func (c *scriptCombiner) Combine(ctx context.Context, v *engine.ServerView) checks.Result {
	return c.rs.rt.runCheckFunction(ctx, "check.combine", c.rs, c.f, func(L *lua.LState, rs lua.LValue) []lua.LValue {
		return []lua.LValue{checkList(L, v), rs}
	})
}
