package policy

import (
	"context"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/luaapi/bind/args"
)

// A checkGroup combines the results of several checks into one.
type checkGroup struct {
	parts []*checkObject

	// minUp is how many parts must be up for the group to be up. It is ignored if combine is set.
	minUp int

	// combine is the function of check.combine, which evaluates the results of the parts. It is nil for other groups.
	combine *lua.LFunction
}

// isCombine reports whether c was created by check.combine.
func (c *checkObject) isCombine() bool { return c.group != nil && c.group.combine != nil }

// readAll reads check.all { a, b }.
func (cc *checkCollector) readAll(f *args.Fields, c *checkObject) {
	c.group = cc.readParts(f, f.List(), 1)
	c.group.minUp = len(c.group.parts)
}

// readAny reads check.any { a, b }.
func (cc *checkCollector) readAny(f *args.Fields, c *checkObject) {
	c.group = cc.readParts(f, f.List(), 1)
	c.group.minUp = 1
}

// readParts returns a group of the checks in items. Error messages refer to an item by its index in the Lua table, so
// firstIndex must be the index of items[0] there.
func (cc *checkCollector) readParts(f *args.Fields, items []lua.LValue, firstIndex int) *checkGroup {
	group := &checkGroup{}
	for i, item := range items {
		if item == lua.LNil {
			continue
		}
		index := strconv.Itoa(firstIndex + i)
		part, isCheck := cc.rt.objects.checks.Value(item)
		switch {
		case !isCheck:
			f.Mistake(index, "want a check such as check.tcp {}, got %s", args.Show(item))
		case part.isCombine():
			f.Mistake(index,
				"check.combine alone decides whether its server is up, so it cannot be part of another check")
		default:
			group.parts = append(group.parts, part)
			cc.markUsed(part)
		}
	}
	if len(items) == 0 {
		f.Mistake("", "has no checks: want a list of them, as in check.any { check.tcp {}, check.http {} }")
	}
	return group
}

// readAtLeast reads check.at_least { 2, a, b, c }.
func (cc *checkCollector) readAtLeast(f *args.Fields, c *checkObject) {
	items := f.List()
	if len(items) == 0 {
		// A nil stands in for the missing count, so that readParts can report the missing checks.
		items = []lua.LValue{lua.LNil}
	}
	count, parts := items[0], items[1:]

	const indexOfFirstCheck = 2
	c.group = cc.readParts(f, parts, indexOfFirstCheck)
	minUp, ok := args.Whole(count, 1, len(c.group.parts))
	// If there are no checks, readParts has reported that, and no count could be valid.
	if !ok && len(parts) > 0 {
		f.Mistake("1", "want how many of the checks must be up, from 1 to %d, got %s",
			len(c.group.parts), args.Show(count))
	}
	c.group.minUp = max(minUp, 1)
}

// readCombine reads check.combine { a, b, function(results, rs) ... end }.
func (cc *checkCollector) readCombine(f *args.Fields, c *checkObject) {
	items := f.List()
	last := len(items) - 1
	if last < 0 || items[last].Type() != lua.LTFunction {
		f.Mistake("", "want checks and then a function, as in "+
			`check.combine { check.tcp {}, check.http {}, function(results) return results[1].state == "up" end }`)
		c.group = &checkGroup{}
		return
	}

	c.group = cc.readParts(f, items[:last], 1)
	c.group.combine = items[last].(*lua.LFunction)
	for i, part := range c.group.parts {
		if part.group != nil {
			f.Mistake(strconv.Itoa(i+1), "want a single check, not a group: the function gets each result")
		}
	}
}

// flattenChecks returns the single checks in a list, replacing each group with its parts at any depth.
func flattenChecks(list []*checkObject) []*checkObject {
	var singles []*checkObject
	for _, c := range list {
		if c.group != nil {
			singles = append(singles, flattenChecks(c.group.parts)...)
		} else {
			singles = append(singles, c)
		}
	}
	return singles
}

// A checkSet holds the checks of a server in the form that the engine takes: a flat list, and a rule or a function that
// combines their results. If it has neither, all checks must be up. It is immutable.
type checkSet struct {
	checks   []model.Check
	rule     *model.CheckGroup
	combiner model.Combiner

	// objects[i] is the declaration from which checks[i] was built.
	objects []*checkObject

	// isScripted is true if the set calls Lua code with one particular server. Other sets can be shared among servers.
	isScripted bool
}

// newCheckSet returns the check set of a server that has the given checks, all of which must be up.
func newCheckSet(rs *realServer, list []*checkObject) *checkSet {
	top := &checkGroup{minUp: len(list), parts: list}
	if len(list) == 1 && list[0].group != nil {
		top = list[0].group
	}

	b := checkSetBuilder{rs: rs, indexes: map[*checkObject]int{}}
	rule := b.ruleOf(top)
	// Without a rule the engine requires all checks to be up, which is enough for a flat check.all.
	needsRule := b.isNested || rule.Least < len(rule.Parts)
	if top.combine != nil {
		b.combiner = &scriptCombiner{rs: rs, f: top.combine}
		b.isScripted = true
	} else if needsRule {
		b.rule = rule
	}
	return &b.checkSet
}

// suits reports whether a set that was built for a stand-in is right for a server. It is not if an HTTP check names
// that server's own port, which makes it a health page.
func (s *checkSet) suits(rs *realServer) bool {
	for i := range s.checks {
		check := &s.checks[i]
		if check.IsHealthPage != isHealthPage(check, rs) {
			return false
		}
	}
	return true
}

// A checkSetBuilder flattens nested groups into a [checkSet].
type checkSetBuilder struct {
	checkSet
	rs *realServer

	// indexes holds the index in checks of each check that was added.
	indexes map[*checkObject]int

	// isNested is true once a group was found inside another.
	isNested bool
}

// ruleOf adds the checks of a group to the set, and returns the rule that combines them.
func (b *checkSetBuilder) ruleOf(group *checkGroup) *model.CheckGroup {
	rule := &model.CheckGroup{Least: group.minUp}
	for _, c := range group.parts {
		var part model.CheckGroupItem
		if c.group != nil {
			b.isNested = true
			part.Rule = b.ruleOf(c.group)
		} else {
			part.Check = b.add(c)
		}
		rule.Parts = append(rule.Parts, part)
	}
	return rule
}

// add adds a single check to the set, and returns its index. A check that appears in several groups is added only once,
// so that it runs only once.
func (b *checkSetBuilder) add(c *checkObject) int {
	if index, ok := b.indexes[c]; ok {
		return index
	}
	index := len(b.checks)
	b.indexes[c] = index
	b.checks = append(b.checks, c.forServer(b.rs, index+1))
	b.objects = append(b.objects, c)
	if c.script != nil || c.Function != nil {
		b.isScripted = true
	}
	return index
}

// A scriptCombiner determines the health of a server by calling the Lua function of check.combine.
type scriptCombiner struct {
	rs *realServer
	f  *lua.LFunction
}

// Combine implements [model.Combiner].
func (c *scriptCombiner) Combine(ctx context.Context, v *model.ServerView) check.Result {
	arguments := func(L *lua.LState, rs lua.LValue) []lua.LValue {
		c.rs.updateName(v.Name)
		return []lua.LValue{checkList(L, v), rs}
	}
	return c.rs.rt.runCheckFunction(ctx, "check.combine", c.rs, c.f, arguments)
}
