package luaapi

import (
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/luaapi/args"
	"luavs/luaapi/checkspec"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/settings"
)

// A checkObject is what check.KIND {...} returns. It never changes once the policy has loaded.
type checkObject struct {
	checkspec.Spec
	script  *lua.LFunction // runs instead of a probe; nil if there is a probe
	defined *definedCheck  // set for a kind made by check.define
	group   *checkGroup    // set for a group of other checks, which has none of the fields above

	fingerprint string // see [model.Check]; complete when the policy has loaded

	gate model.Gate
	at   host.Position // of the call
}

// A checkCall is a call of check.KIND.
type checkCall struct {
	object *checkObject
	what   string // "check.tcp"
}

// forServer returns the check for a server; n is its number among the server's checks.
func (c *checkObject) forServer(rs *realServer, n int) engine.Check {
	check := c.Check()
	check.Gate, check.Fingerprint = c.gate, c.fingerprint
	if c.script == nil {
		return check
	}
	check.Probe = &scriptCheck{rs: rs, f: c.script, defined: c.defined, declared: c}
	if c.defined == nil {
		// Functions have no text to compare, so their position identifies them.
		check.ID = c.ID + " " + strconv.Itoa(n) + " of " + rs.service.String()
		return check
	}
	check.OnDemand = c.HasInterval() && c.defined.mayRunOnDemand(rs.dest.Addr)
	return check
}

// A checkReader reads the table of one kind of check.
type checkReader func(f *args.Fields, c *checkObject)

// checkModule returns the Lua module check.
func (ld *loader) checkModule(L *lua.LState) *lua.LTable {
	functions := map[string]lua.LGFunction{"define": ld.define}
	add := func(name, usage string, read checkReader) {
		functions[name] = func(L *lua.LState) int { return ld.check(L, "check."+name, usage, read) }
	}
	for name, kind := range checkspec.Kinds(ld.rt.Host) {
		add(name, kind.Usage, func(f *args.Fields, c *checkObject) { c.Spec = kind.Read(f, "check."+name) })
		if kind.TakesName {
			functions[name] = withNameAsTable(functions[name])
		}
	}
	add("lua", `check.lua { every = "5s", function(rs) return true end }`, readScriptCheck)
	add("all", "check.all { check.tcp {}, check.http {} }", ld.readAll)
	add("any", "check.any { check.tcp {}, check.http {} }", ld.readAny)
	add("at_least", "check.at_least { 2, check.tcp {}, check.http {}, check.https {} }", ld.readAtLeast)
	add("combine", "check.combine { check.tcp {}, check.http {}, function(results) return true end }", ld.readCombine)
	module := L.SetFuncs(L.CreateTable(0, len(functions)), functions)
	ld.loadOnUse(L, module, "check", ld.defineLibraryKind)
	return module
}

// defineLibraryKind runs the file of a kind of check in the library, which calls check.define.
func (ld *loader) defineLibraryKind(L *lua.LState, kind string) {
	ld.rt.RequireLoading(L, "check."+kind)
	ld.definingKind = kind
	defer func() { ld.definingKind = "" }()
	runLibrary(L, "check."+kind)
}

// withNameAsTable lets a function that takes { "NAME" } take "NAME" as well.
func withNameAsTable(f lua.LGFunction) lua.LGFunction {
	return func(L *lua.LState) int {
		if name, ok := L.Get(1).(lua.LString); ok && L.GetTop() == 1 {
			t := L.NewTable()
			t.Append(name)
			L.Replace(1, t)
		}
		return f(L)
	}
}

// check implements check.KIND {...}. Messages show usage as an example.
func (ld *loader) check(L *lua.LState, what, usage string, read checkReader) int {
	ld.rt.RequireLoading(L, what)
	at := ld.translation.here(L)
	t, ok := L.Get(1).(*lua.LTable)
	if !ok && L.Get(1) != lua.LNil {
		ld.rt.ReportMisuse(L, "%s: want its table, as in %s, got %s", what, usage, args.ShowType(L.Get(1)))
		L.Push(ld.rt.objects.checks.Object(L, &checkObject{}))
		return 1
	}
	f := args.Table(L, t, what)
	c := &checkObject{at: at}
	read(f, c)
	if c.group == nil {
		c.gate = ld.readGate(f)
		ld.hints.add(at, settings.CronHint(c.Check().Schedule))
	} else {
		ld.hints.atMissingChecks(at, what, "", f)
	}
	if c.ViaService {
		c.ID += " via=service"
		c.ViaService = !ld.rt.proxied() // a proxy connects to servers as any other check does
	}
	c.fingerprint = ld.fingerprintSettings(c.ID, t)
	undo.SaveEntry(ld.undo(), ld.rt.roles, c.ID)
	ld.rt.roles.note(c.ID, what, f)
	ld.noteAll(at, f)
	ld.hints.atCheck(c, t)
	ld.checks = append(ld.checks, checkCall{object: c, what: what})
	if c.script != nil {
		ld.rt.VM.Hold(c, c.script)
	}
	if c.group != nil && c.group.combine != nil {
		ld.rt.VM.Hold(c.group, c.group.combine)
	}
	L.Push(ld.rt.objects.checks.Object(L, c))
	return 1
}

// readChecks reads the field check: one check, or a list of them.
func (ld *loader) readChecks(f *args.Fields) []*checkObject {
	all := ld.checksIn(f)
	for _, c := range all {
		ld.useCheck(c)
	}
	return all
}

// useCheck records that a server, a group or a track has a check.
func (ld *loader) useCheck(c *checkObject) {
	if !ld.inUse[c] {
		undo.SaveEntry(ld.undo(), ld.inUse, c)
		ld.inUse[c] = true
	}
}

func (ld *loader) checksIn(f *args.Fields) []*checkObject {
	v := f.Value("check")
	if c, ok := ld.rt.objects.checks.Value(v); ok {
		return []*checkObject{c}
	}
	if _, ok := v.(*lua.LTable); !ok {
		if v != lua.LNil {
			f.Mistake("check", "want a check such as check.tcp {}, or a list of them, got %s", args.Show(v))
		}
		return nil
	}
	sub := f.Sub("check")
	items := sub.List()
	if len(items) == 0 {
		return nil
	}
	return ld.readParts(sub, items, 0).parts
}
