package luaapi

import (
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/args"
	"luavs/luaapi/checkspec"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/settings"
)

// A checkObject is the value that a call such as check.tcp {...} returns. It is one of three things: a check with a
// probe in Go (Spec.Probe), a check that runs a Lua function (script), or a group of other checks (group). It does not
// change once the policy has loaded.
type checkObject struct {
	checkspec.Spec

	// script is the Lua function that checks a server. It is nil for a probe in Go.
	script *lua.LFunction

	// defined holds the settings for script if check.define created the kind of check. It is nil for check.lua.
	defined *definedCheck

	// group is set for check.all, check.any, check.at_least and check.combine, which use none of the fields above.
	group *checkGroup

	// fingerprint becomes the Fingerprint of the [model.Check]. It is not complete until the policy has loaded.
	fingerprint string

	// gate restricts the check to the times inside or outside a window.
	gate model.Gate

	// at is where the policy declares the check.
	at host.Position
}

// A checkCall records that the policy has created a check, so that an unused check can be reported.
type checkCall struct {
	object *checkObject

	// what is the name of the Lua function that was called, such as "check.tcp".
	what string
}

// forServer returns the check as the engine runs it for one server. Among the checks of that server it has the given
// number, counted from 1.
func (c *checkObject) forServer(rs *realServer, number int) model.Check {
	check := c.Check()
	check.Gate = c.gate
	check.Fingerprint = c.fingerprint
	if c.script == nil {
		return check
	}

	check.Probe = &scriptCheck{rs: rs, f: c.script, defined: c.defined, declared: c}
	if c.defined == nil {
		// The ID must identify the check across reloads. A check from check.lua {...} has no settings that could
		// identify it, so its number and its virtual server are used.
		check.ID = c.ID + " " + strconv.Itoa(number) + " of " + rs.service.String()
		return check
	}
	check.OnDemand = c.HasInterval() && c.defined.mayRunOnDemand(rs.dest.Addr)
	return check
}

// A checkReader fills in c from the table that was passed to one kind of check. It records errors in f.
type checkReader func(f *args.Fields, c *checkObject)

// checkModule returns the Lua module check, which has one function for each kind of check.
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

// defineLibraryKind adds a built-in kind of check that is written in Lua to the module check. It runs the file
// lib/check/KIND.lua, which calls check.define.
func (ld *loader) defineLibraryKind(L *lua.LState, kind string) {
	ld.rt.RequireLoading(L, "check."+kind)
	ld.definingKind = kind
	defer func() { ld.definingKind = "" }()
	runLibrary(L, "check."+kind)
}

// withNameAsTable wraps a function that takes the table { "NAME" }, so that it also accepts the plain string "NAME".
func withNameAsTable(f lua.LGFunction) lua.LGFunction {
	return func(L *lua.LState) int {
		name, isString := L.Get(1).(lua.LString)
		if isString && L.GetTop() == 1 {
			t := L.NewTable()
			t.Append(name)
			L.Replace(1, t)
		}
		return f(L)
	}
}

// check implements check.KIND {...}. The argument what is the name of that function, and usage is an example of a valid
// call; both appear in error messages.
func (ld *loader) check(L *lua.LState, what, usage string, read checkReader) int {
	ld.rt.RequireLoading(L, what)
	at := ld.translation.here(L)
	t, isTable := L.Get(1).(*lua.LTable)
	if !isTable && L.Get(1) != lua.LNil {
		ld.rt.ReportMisuse(L, "%s: want its table, as in %s, got %s", what, usage, args.ShowType(L.Get(1)))
		// A placeholder lets the file continue, so that its other errors are found too.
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
		ld.hints.inspectCheckLookups(at, what, listItems, f)
	}
	if c.ViaService {
		c.ID += " via=service"
		// With via = "service", a check goes through IPVS to test the path that clients take. The built-in proxy
		// connects to servers just as an ordinary check does, so it has no separate path to test.
		c.ViaService = !ld.rt.usesProxy()
	}
	c.fingerprint = ld.settingsFingerprint(c.ID, t)

	if c.requiresPrimary() {
		// The entry is saved first, so that it can be restored if an item of data.follow is rolled back; see [draft].
		undo.SaveEntry(ld.undo(), ld.rt.roles, c.ID)
		ld.rt.roles[c.ID] = true
	}
	ld.finishTable(at, f)
	ld.hints.inspectCheck(c, t)

	ld.addCheck(c, what)
	L.Push(ld.rt.objects.checks.Object(L, c))
	return 1
}

// addCheck records a new check, and counts its Lua functions towards the memory limit of the policy.
func (ld *loader) addCheck(c *checkObject, what string) {
	ld.checks = append(ld.checks, checkCall{object: c, what: what})
	if c.script != nil {
		ld.rt.VM.Hold(c, c.script)
	}
	if c.isCombine() {
		ld.rt.VM.Hold(c.group, c.group.combine)
	}
}

// readChecks reads the field check of a server or a virtual server, which is one check or a list of them, and records
// that these checks are used.
func (ld *loader) readChecks(f *args.Fields) []*checkObject {
	v := f.Value("check")
	if v == lua.LNil {
		return nil
	}
	if c, isCheck := ld.rt.objects.checks.Value(v); isCheck {
		ld.useCheck(c)
		return []*checkObject{c}
	}
	if v.Type() != lua.LTTable {
		f.Mistake("check", "want a check such as check.tcp {}, or a list of them, got %s", args.Show(v))
		return nil
	}

	list := f.Sub("check")
	items := list.List()
	if len(items) == 0 {
		return nil
	}
	return ld.readParts(list, items, 1).parts
}

// useCheck records that a check is used by a server, a group of checks, or the field track of a vrrp. A check that
// nothing uses is reported as an error.
func (ld *loader) useCheck(c *checkObject) {
	if !ld.inUse[c] {
		undo.SaveEntry(ld.undo(), ld.inUse, c)
		ld.inUse[c] = true
	}
}
