package policy

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/httpcheck"
	"luavs/checks/program"
	"luavs/engine/model"
	"luavs/engine/store/identity"
	"luavs/internal/undo"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/modules/checklib"
)

// A call such as check.tcp {...} declares a check. The policy must use each one, unless it is optional and its program is
// missing, or a module offers it to several policies.

// A checkObject is the value that a call such as check.tcp {...} returns. It is one of three things: a check with a
// probe in Go (Spec.Probe), a check that runs a Lua function (script), or a group of other checks (group). A probe
// in Go may leave the last word to a Lua function (Spec.Function). The object does not change once the policy has loaded.
type checkObject struct {
	checklib.Spec

	// kind is the name of the Lua function that has created the check, such as "check.tcp".
	kind string

	// script is the Lua function that checks a server. It is nil for a probe in Go.
	script *lua.LFunction

	// defined holds the settings for script if check.define created the kind of check. It is nil for check.lua.
	defined *definedCheck

	// group is set for check.all, check.any, check.at_least and check.combine, which use none of the fields above.
	group *checkGroup

	// fingerprint becomes the Fingerprint of the [model.Check]. It is not complete until the policy has loaded.
	fingerprint string

	// trigger and codeHash tell a check with a function of its own from the others of its server.
	trigger  string
	codeHash identity.CodeHash

	// label becomes the Label of the [model.Check].
	label string

	// role becomes the Role of the [model.Check].
	role model.Role

	// sendsProxyHeader is true if the table of the check has the field proxy_protocol.
	sendsProxyHeader bool

	// gate restricts the check to the times inside or outside a window.
	gate model.Gate

	// at is where the policy declares the check.
	at host.Position
}

// A labelledProbe has settings that people read better in another form than that of its identity, such as durations.
type labelledProbe interface{ Label() string }

// forServer returns the check as the engine runs it for one server. Among the checks of that server it has the given
// number, counted from 1.
func (c *checkObject) forServer(rs *realServer, number int) model.Check {
	check := c.Check()
	if c.role == model.RolePrimary {
		check = check.Impatient()
	}
	check.Label = c.label
	check.Role = c.role
	check.Port = c.Route.Port
	check.IsHealthPage = isHealthPage(&check, rs)
	check.IsLogin = c.isLogin(&check, rs)
	check.Gate = c.gate
	check.Fingerprint = c.fingerprint
	if c.Function != nil {
		check.Evaluator = &responseFunction{
			serverCode:     serverCode{rs: rs, f: c.Function, declared: c},
			degradedWeight: check.Degraded,
		}
	}
	if c.script == nil {
		return check
	}

	check.Probe = &scriptCheck{serverCode: serverCode{rs: rs, f: c.script, declared: c}, defined: c.defined}
	if c.defined == nil {
		// A check from check.lua {...} has no settings for its ID, so its number and its virtual server are used; see
		// check_identity.go. Displays name the virtual server anyway.
		check.Label = c.ID + " " + strconv.Itoa(number)
		check.ID = check.Label + " of " + rs.service.String()
		return check
	}
	check.OnDemand = c.HasInterval() && c.defined.mayRunOnDemand(rs.dest.Addr)
	return check
}

// isHealthPage returns the value of [model.Check.IsHealthPage] for a server.
func isHealthPage(check *model.Check, rs *realServer) bool {
	_, isHTTP := check.Probe.(*httpcheck.HTTPCheck)
	return isHTTP && check.Rules == "" && check.Target(rs.dest.Addr) == rs.dest.Addr
}

// loginKinds lacks check.mysql, because MariaDB and MySQL block the host of clients that give up during their login. A
// short freeze would then become a lasting outage.
var loginKinds = []string{"check.postgresql", "check.redis"}

// isLogin returns the value of [model.Check.IsLogin] for a server.
func (c *checkObject) isLogin(check *model.Check, rs *realServer) bool {
	addr := rs.dest.Addr
	return slices.Contains(loginKinds, c.kind) && check.Rules == "" && c.Route.Asks(addr) == addr
}

// A checkCollector implements the Lua module check. It keeps the checks that a policy creates, and knows which of them
// are used. It is part of the [draft].
type checkCollector struct {
	loadEnv

	// created has all checks, in the order of their creation.
	created []*checkObject

	// inUse is the set of the checks that were passed to [checkCollector.markUsed].
	inUse map[*checkObject]bool

	// definedKinds lists the kinds of check that check.define has created.
	definedKinds []string

	// definingKind is the name of the built-in kind of check whose Lua file is running. It is empty at all other times.
	definingKind string
}

// A checkReader fills in c from the table that was passed to one kind of check. It records errors in f.
type checkReader func(f *args.Fields, c *checkObject)

// module returns the Lua module check, which has one function for each kind of check.
func (cc *checkCollector) module(L *lua.LState) *lua.LTable {
	functions := map[string]lua.LGFunction{"define": cc.define}
	add := func(name, usage string, read checkReader) {
		functions[name] = func(L *lua.LState) int { return cc.declare(L, "check."+name, usage, read) }
	}

	for name, kind := range checklib.Kinds(cc.rt.Host) {
		add(name, kind.Usage, func(f *args.Fields, c *checkObject) { c.Spec = kind.Read(f, "check."+name) })
		if kind.TakesName {
			functions[name] = withNameAsTable(functions[name])
		}
	}
	add("lua", `check.lua { every = "5s", function(rs) return true end }`, readScriptCheck)
	add("all", "check.all { check.tcp {}, check.http {} }", cc.readAll)
	add("any", "check.any { check.tcp {}, check.http {} }", cc.readAny)
	add("at_least", "check.at_least { 2, check.tcp {}, check.http {}, check.https {} }", cc.readAtLeast)
	add("combine", "check.combine { check.tcp {}, check.http {}, function(results) return true end }", cc.readCombine)

	module := L.SetFuncs(L.CreateTable(0, len(functions)), functions)
	loadOnUse(L, cc.rt, module, "check", cc.defineLibraryKind)
	return module
}

// defineLibraryKind adds a built-in kind of check that is written in Lua to the module check. It runs the file
// lib/check/KIND.lua, which calls check.define.
func (cc *checkCollector) defineLibraryKind(L *lua.LState, kind string) {
	cc.rt.RequireLoading(L, "check."+kind)
	cc.definingKind = kind
	defer func() { cc.definingKind = "" }()
	name := "check." + kind
	internals := L.SetFuncs(L.CreateTable(0, 1), map[string]lua.LGFunction{"time_left": checkTimeLeft})
	runLibrary(L, name, lua.LString(name), internals)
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

// declare implements check.KIND {...}. The argument what is the name of that function, and usage is an example of a
// valid call; both appear in error messages.
func (cc *checkCollector) declare(L *lua.LState, what, usage string, read checkReader) int {
	cc.rt.RequireLoading(L, what)
	at := cc.translation.here(L)
	t, isTable := L.Get(1).(*lua.LTable)
	if !isTable && L.Get(1) != lua.LNil {
		cc.rt.ReportMisuse(L, "%s: want its table, as in %s, got %s", what, usage, args.ShowType(L.Get(1)))
		// A placeholder lets the file continue, so that its other errors are found too.
		L.Push(cc.rt.objects.checks.Object(L, &checkObject{}))
		return 1
	}

	f := args.Table(L, t, what)
	c := &checkObject{kind: what, at: at}
	read(f, c)
	if function := c.ownFunction(); function != nil {
		c.trigger = fmt.Sprint(f.Value("every"), " ", f.Value("cron"))
		c.codeHash = callback.CodeHashOf(function)
	}
	if c.group == nil {
		c.gate = readGate(cc.rt, f)
		c.sendsProxyHeader = t != nil && t.RawGetString(proxyField) != lua.LNil
		cc.hints.add(at, settings.CronHint(c.Check().Schedule))
	} else {
		cc.hints.inspectCheckLookups(at, what, listItems, f)
	}
	c.label = c.ID
	if probe, ok := c.Probe.(labelledProbe); ok {
		c.label = probe.Label()
	}
	if c.ViaService {
		const viaService = " via=service"
		c.ID += viaService
		c.label += viaService
		// With via = "service", a check goes through IPVS to test the path that clients take. The built-in proxy
		// connects to servers just as an ordinary check does, so it has no separate path to test.
		c.ViaService = !cc.rt.usesProxy()
	}
	if cc.rt.needsFingerprints() {
		c.fingerprint = settingsFingerprint(c.ID, t)
	}

	c.role = c.requiredRole()
	cc.reporter.finishTable(at, f)
	cc.hints.inspectCheck(c, t)

	cc.add(c)
	L.Push(cc.rt.objects.checks.Object(L, c))
	return 1
}

// add records a new check, and counts its Lua functions towards the memory limit of the policy.
func (cc *checkCollector) add(c *checkObject) {
	cc.created = append(cc.created, c)
	if c.script != nil {
		cc.rt.VM.Hold(c, c.script)
	}
	if c.Function != nil {
		cc.rt.VM.Hold(c, c.Function)
	}
	if c.isCombine() {
		cc.rt.VM.Hold(c.group, c.group.combine)
	}
}

// readField reads the field check of a server or a virtual server, which is one check or a list of them, and records
// that these checks are used.
func (cc *checkCollector) readField(f *args.Fields) []*checkObject {
	v := f.Value("check")
	if v == lua.LNil {
		return nil
	}
	if c, isCheck := cc.rt.objects.checks.Value(v); isCheck {
		cc.markUsed(c)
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
	return cc.readParts(list, items, 1).parts
}

// markUsed records that a check is used by a server, a group of checks, or the field track of a vrrp.
func (cc *checkCollector) markUsed(c *checkObject) {
	if !cc.inUse[c] {
		undo.SaveEntry(cc.undo(), cc.inUse, c)
		cc.inUse[c] = true
	}
}

// reportUnused reports the checks that nothing uses. It spares those that one of the policy's modules offers, because
// they may be meant for other policies that require the same file.
func (cc *checkCollector) reportUnused(modules *moduleLoader) {
	// The modules are searched only if a check is unused.
	exported := sync.OnceValue(modules.exportedChecks)
	for _, c := range cc.created {
		if cc.inUse[c] || exported()[c] != "" {
			continue
		}
		cc.reporter.errorf(c.at,
			"%s is not used: assign it to the field check of a virtual server or a real server", c.kind)
	}
}

// closers returns the probes that hold connections or files, and so must be closed with the policy.
func (cc *checkCollector) closers() []io.Closer {
	var closers []io.Closer
	for _, c := range cc.created {
		if closer, ok := c.Probe.(io.Closer); ok {
			closers = append(closers, closer)
		}
	}
	return closers
}

// omitAbsent implements omit_absent(CHECK), with which the built-in Lua library supports optional checks. If CHECK is a
// check.exec whose program is missing, it calls [checkCollector.omit] and returns true. Otherwise it returns false.
func (cc *checkCollector) omitAbsent(L *lua.LState) int {
	c, _ := cc.rt.objects.checks.Value(L.Get(1))
	isAbsent := c.isAbsent()
	if isAbsent {
		cc.omit(c, "this optional check is left out")
	}
	L.Push(lua.LBool(isAbsent))
	return 1
}

// omit records that an optional check is skipped because its program is missing. The check is then not reported as
// unused, and the user gets a hint that begins with the text of effect.
func (cc *checkCollector) omit(c *checkObject, effect string) {
	cc.markUsed(c)
	cc.hints.add(c.at, effect+", until a reload finds its program")
}

// isAbsent reports whether c is a check.exec whose program is missing or not executable. It accepts a nil receiver.
func (c *checkObject) isAbsent() bool {
	return c != nil && program.IsAbsent(c.startError())
}

// startError returns why the program of a check.exec cannot be started now. It returns nil if the program can be
// started, and for all other kinds of check.
func (c *checkObject) startError() error {
	if exec, ok := c.Probe.(*program.Exec); ok {
		return exec.CannotStart()
	}
	return nil
}

// exportedChecks returns the checks that files loaded with require offer to the policy, each with the key under which
// it is stored. It searches the tables that these files have returned, at any depth. Several policies can share such a
// file, so it is not an error if one of them leaves a check unused.
func (m *moduleLoader) exportedChecks() map[*checkObject]string {
	found := map[*checkObject]string{}
	if m.loaded == nil {
		return found
	}

	// A module may refer to _G, but the policy's global variables are not exports of that module.
	seen := map[*lua.LTable]bool{m.rt.VM.State().G.Global: true}
	queue := []*lua.LTable{m.loaded}
	for len(queue) > 0 {
		table := queue[0]
		queue = queue[1:]
		table.ForEach(func(key, v lua.LValue) {
			if c, ok := m.rt.objects.checks.Value(v); ok {
				found[c] = key.String()
			}
			if nested, ok := v.(*lua.LTable); ok && !seen[nested] {
				seen[nested] = true
				queue = append(queue, nested)
			}
		})
	}
	return found
}
