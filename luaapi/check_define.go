package luaapi

import (
	"net/netip"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/checks/credential"
	"luavs/luaapi/args"
	"luavs/luaapi/checkspec"
	"luavs/luaapi/internal/surplus"
	"luavs/luaapi/object"
	"luavs/luaapi/settings"
	"luavs/luaapi/vm"
)

// A definedKind is a kind of check that Lua code made with check.define.
type definedKind struct {
	name     string
	defaults *lua.LTable
	probe    *lua.LFunction
	mistake  *lua.LFunction // may be nil
	builtIn  bool           // the library defines it
}

// A definedCheck has the settings of one check of a defined kind.
type definedCheck struct {
	kind     string
	route    checks.Route
	proxy    checks.ProxyProtocol
	settings *lua.LTable // the given settings; defaults for the others
	builtIn  bool        // the library defines its kind

	secretFiles map[string]credential.SecretFile // by the name of the setting
}

// proxyField is the field of checks, and the option of tcp.connect, that selects a PROXY header.
const proxyField = "proxy_protocol"

// isKindName reports whether a name is valid for a kind of check.
func isKindName(name string) bool {
	odd := func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '_' }
	return name != "" && name[0] >= 'a' && !strings.ContainsFunc(name, odd)
}

// define implements check.define(NAME, DEFAULTS, PROBE [, MISTAKE]).
func (ld *loader) define(L *lua.LState) int {
	const what = "check.define"
	ld.rt.RequireLoading(L, what)
	k := &definedKind{name: object.ArgText(L, 1, what)}
	k.builtIn = k.name == ld.definingKind
	module := L.GetGlobal("check").(*lua.LTable)
	switch {
	case !isKindName(k.name):
		ld.rt.ReportMisuse(L, "%s: want a name of lowercase letters, digits and _ as the first argument, got %s", what, args.Show(L.Get(1)))
		return 0
	case module.RawGetString(k.name) != lua.LNil && !ld.mayReplaceKind(k.name) || k.name != ld.definingKind && inLibrary("check."+k.name):
		ld.rt.ReportMisuse(L, "%s: check.%s already exists; choose another name", what, k.name)
		return 0
	}
	ld.readKind(L, k)
	ld.definedKinds = append(ld.definedKinds, k.name)
	ld.saveField(module, lua.LString(k.name))
	declare := L.NewFunction(func(L *lua.LState) int {
		what := "check." + k.name
		return ld.check(L, what, what+" {}", func(f *args.Fields, c *checkObject) { k.read(L, f, c) })
	})
	module.RawSetString(k.name, surplus.Limit(L, "check."+k.name, 1, declare))
	return 0
}

// mayReplaceKind reports whether a built-in kind gives way to check.define. Older policies may use the
// names of later kinds for their own.
func (ld *loader) mayReplaceKind(name string) bool {
	return (name == "process" || name == "interface") && !slices.Contains(ld.definedKinds, name)
}

// readKind reads the arguments after the name.
func (ld *loader) readKind(L *lua.LState, k *definedKind) {
	const what = "check.define"
	var isTable, isFunction bool
	k.defaults, isTable = L.Get(2).(*lua.LTable)
	k.probe, isFunction = L.Get(3).(*lua.LFunction)
	k.mistake, _ = L.Get(4).(*lua.LFunction)
	if !isTable {
		ld.rt.ReportMisuse(L, "%s: want a table of defaults as the second argument ({} if there are none), got %s", what, args.Show(L.Get(2)))
		k.defaults = L.NewTable()
	}
	if !isFunction {
		ld.rt.ReportMisuse(L, "%s: want a function(rs, o) as the third argument, got %s", what, args.Show(L.Get(3)))
	}
	if k.mistake == nil && L.Get(4) != lua.LNil {
		ld.rt.ReportMisuse(L, "%s: want a function(o) as the fourth argument, or none, got %s", what, args.Show(L.Get(4)))
	}
	common := commonFields(L)
	k.defaults.ForEach(func(name, def lua.LValue) {
		_, isText := name.(lua.LString)
		_, isWords := def.(*lua.LTable)
		switch {
		case !isText:
			ld.rt.ReportMisuse(L, "%s: a setting has a name, as in { user = \"\" }; got %s", what, args.Show(name))
		case name.String() == "route" || common.Knows(name.String()):
			ld.rt.ReportMisuse(L, "%s: every check has %s; a setting needs another name", what, args.Show(name))
		case typeOfSetting(def) != "":
		case isWords && def.(*lua.LTable).Len() < 2:
			ld.rt.ReportMisuse(L, "%s: %s: want two or more values to choose from", what, args.Show(name))
		case !isWords && !lua.LVCanConvToString(def) && def.Type() != lua.LTBool:
			ld.rt.ReportMisuse(L, "%s: %s: a default is a string, a number, true or false, or a list of words; got %s", what, args.Show(name), args.Show(def))
		}
	})
}

// commonFields returns a reader that knows the fields which every defined kind has.
func commonFields(L *lua.LState) *args.Fields {
	f := args.Table(L, nil, "")
	checkspec.ReadTiming(f, "")
	checkspec.ReadTCPRoute(f)
	return f
}

// read reads the table of a check.
func (k *definedKind) read(L *lua.LState, f *args.Fields, c *checkObject) {
	c.Timing, c.Route = checkspec.ReadTiming(f, "check."+k.name), checkspec.ReadTCPRoute(f)
	d := &definedCheck{kind: k.name, route: c.Route.Route, settings: L.NewTable(), builtIn: k.builtIn}
	shown := map[string]string{}
	k.defaults.ForEach(func(name, def lua.LValue) {
		switch typeOfSetting(def) {
		case secretSetting:
			d.readSecret(f, name.String(), shown)
		case tlsSetting:
			d.readTLS(f, name.String(), shown)
		default:
			d.readPlain(f, name.String(), def, shown)
		}
	})
	if k.defaults.RawGetString(proxyField) == lua.LNil { // a kind may have its own setting of this name
		d.proxy = settings.ReadProxyProtocol(f)
	}
	if d.proxy != "" {
		shown[proxyField] = string(d.proxy)
		d.settings.RawSetString(proxyField, lua.LString(d.proxy))
	}
	c.ID, c.script, c.defined = checks.Identity(k.name, d.route, shown), k.probe, d
	k.validate(L, f, d)
}

// readPlain reads a setting that has the type of its default, and adds it to shown if it differs.
func (d *definedCheck) readPlain(f *args.Fields, name string, def lua.LValue, shown map[string]string) {
	v := readSetting(f, name, def)
	d.settings.RawSetString(name, v)
	if v != def && v != firstWord(def) {
		shown[name] = lua.LVAsString(v)
		if v.Type() == lua.LTBool {
			shown[name] = v.String()
		}
	}
}

// validate calls the kind's own function, which may report a mistake in the settings.
func (k *definedKind) validate(L *lua.LState, f *args.Fields, d *definedCheck) {
	if k.mistake == nil {
		return
	}
	results, err := vm.Call(L, k.mistake, d.settings)
	switch {
	case err != nil:
		f.Mistake("", "%v", err)
	case len(results) > 0 && lua.LVAsBool(results[0]):
		f.Mistake("", "%s", lua.LVAsString(results[0]))
	}
}

// firstWord returns the default of a setting that takes one of several words.
func firstWord(def lua.LValue) lua.LValue {
	if words, ok := def.(*lua.LTable); ok {
		return words.RawGetInt(1)
	}
	return nil
}

// readSetting reads a field that has the type of its default.
func readSetting(f *args.Fields, name string, def lua.LValue) lua.LValue {
	if def, ok := def.(lua.LBool); ok {
		return lua.LBool(f.Bool(name, bool(def)))
	}
	return readOption(f, name, def)
}

// mayRunOnDemand reports whether suspicion of a server may run the check. The code of users may have side
// effects. A check of another address is left out too: the engine cannot see where a function connects, and
// would take it for a test of the server's own port.
func (d *definedCheck) mayRunOnDemand(server netip.AddrPort) bool {
	return d.builtIn && d.route.Asks(server) == server
}

// settingsTable returns the settings as the probe gets them.
func (d *definedCheck) settingsTable(L *lua.LState) *lua.LTable {
	o := L.NewTable()
	d.settings.ForEach(o.RawSet)
	return o
}

// setTarget adds to the settings where a run connects, and how.
func (d *definedCheck) setTarget(L *lua.LState, o *lua.LTable, t checks.Target) {
	to, way := d.route.Way(t)
	o.RawSetString("addr", lua.LString(to.String()))
	o.RawSetString("route", outgoing(L, way, d.proxy))
}

// outgoing returns the options of tcp.connect and udp.connect for a route; nil if
// the route has none.
func outgoing(L *lua.LState, r checks.Route, proxy checks.ProxyProtocol) lua.LValue {
	if r.Interface == "" && r.Mark == 0 && !r.Source.IsValid() && proxy == "" {
		return lua.LNil
	}
	t := L.NewTable()
	if r.Source.IsValid() {
		t.RawSetString("source", lua.LString(r.Source.String()))
	}
	if r.Interface != "" {
		t.RawSetString("interface", lua.LString(r.Interface))
	}
	if r.Mark != 0 {
		t.RawSetString("mark", lua.LNumber(r.Mark))
	}
	if proxy != "" {
		t.RawSetString(proxyField, lua.LString(proxy))
	}
	return t
}
