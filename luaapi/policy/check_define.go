package policy

import (
	"fmt"
	"math"
	"net/netip"
	"regexp"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/credential"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lib"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/checklib"
)

// With check.define, Lua code adds a kind of check. The defaults of the kind say which settings it has, and of which
// types.

// A definedKind is a kind of health check that Lua code has created with check.define.
type definedKind struct {
	name string

	// defaults has the settings of the kind with their default values, which also determine their types.
	defaults *lua.LTable

	// probe checks a server. It is called with the server and the settings.
	probe *lua.LFunction

	// validator returns an error message if it rejects the settings of a check. It may be nil.
	validator *lua.LFunction

	// builtIn is true if the kind comes from lib/check, and not from the user's policy.
	builtIn bool
}

// A definedCheck holds the settings of one check of a [definedKind].
type definedCheck struct {
	kind    string
	builtIn bool
	route   connect.Route
	proxy   connect.ProxyProtocol

	// settings holds the values that the policy has given, and the defaults for the others.
	settings *lua.LTable

	// secretFiles holds the files from which secret settings are read, by the name of the setting.
	secretFiles map[string]credential.SecretFile

	// polled is nil unless the poller can run the check. It is set when the policy has loaded.
	polled *checklib.PolledCheck
}

// proxyField enables the PROXY protocol in a check, in a virtual server and in the options of tcp.connect.
const proxyField = "proxy_protocol"

// connectTimeoutField limits the time in which a check over TCP must connect.
const connectTimeoutField = "connect_timeout"

// rulesField names the program whose rules a check follows.
const rulesField = "rules"

// portSetting is the only field of every check for which a kind may have a default.
const portSetting = "port"

// kindNamePattern matches the valid names for a kind of check.
var kindNamePattern = regexp.MustCompile(`^[a-z][a-z0-9_]*$`)

// isKindName reports whether a name is valid for a kind of check.
func isKindName(name string) bool { return kindNamePattern.MatchString(name) }

// define implements check.define(NAME, DEFAULTS, PROBE [, VALIDATOR]), which adds the function check.NAME.
func (cc *checkCollector) define(L *lua.LState) int {
	const what = "check.define"
	cc.rt.RequireLoading(L, what)
	name := object.ArgText(L, 1, what)
	module := L.GetGlobal("check").(*lua.LTable)
	if !isKindName(name) {
		cc.rt.ReportMisuse(L, "%s: want a name of lowercase letters, digits and _ as the first argument, got %s",
			what, args.Show(L.Get(1)))
		return 0
	}

	kind := &definedKind{name: name, builtIn: name == cc.definingKind}
	function := "check." + name
	isInModule := module.RawGetString(name) != lua.LNil && !cc.mayReplaceKind(name)
	// A built-in kind in Lua is not in the module until its first use, but its name is taken all the same.
	isInLibrary := !kind.builtIn && lib.Has(function) && !cc.mayReplaceKind(name)
	if isInModule || isInLibrary {
		cc.rt.ReportMisuse(L, "%s: check.%s already exists; choose another name", what, name)
		return 0
	}

	kind.readDefinition(L, cc.rt)
	cc.definedKinds = append(cc.definedKinds, name)
	declare := L.NewFunction(func(L *lua.LState) int {
		read := func(f *args.Fields, c *checkObject) { kind.read(L, f, c) }
		return cc.declare(L, function, function+" {}", read)
	})
	const maxArguments = 1
	saveField(cc.undo(), module, lua.LString(name))
	module.RawSetString(name, misuse.LimitArguments(L, function, maxArguments, declare))
	return 0
}

// laterKinds were added after the first release, so an existing policy may have its own under these names.
var laterKinds = []string{"check.process", "check.interface", "check.patroni"}

// mayReplaceKind reports whether check.define may replace a built-in kind. It may do so only once.
func (cc *checkCollector) mayReplaceKind(name string) bool {
	return slices.Contains(laterKinds, "check."+name) && !slices.Contains(cc.definedKinds, name)
}

// readDefinition reads the arguments of check.define that follow the name into k.
func (k *definedKind) readDefinition(L *lua.LState, rt *runtime) {
	defaults := L.Get(2)
	probe := L.Get(3)
	validator := L.Get(4)
	k.defaults, _ = defaults.(*lua.LTable)
	k.probe, _ = probe.(*lua.LFunction)
	k.validator, _ = validator.(*lua.LFunction)
	if k.defaults == nil {
		rt.ReportMisuse(L, "check.define: want a table of defaults as the second argument "+
			"({} if there are none), got %s", args.Show(defaults))
		k.defaults = L.NewTable()
	}
	if k.probe == nil {
		rt.ReportMisuse(L, "check.define: want a function(rs, o) as the third argument, got %s", args.Show(probe))
	}
	if k.validator == nil && validator != lua.LNil {
		rt.ReportMisuse(L, "check.define: want a function(o) as the fourth argument, or none, got %s",
			args.Show(validator))
	}

	common := commonFields(L)
	k.defaults.ForEach(func(name, def lua.LValue) {
		if err := validateSetting(name, def, common); err != nil {
			rt.ReportMisuse(L, "check.define: %v", err)
		}
	})
}

// validateSetting returns an error if a field in the table of defaults is not a valid setting. A setting must not have
// the name of one of the common fields, nor the name route, which [definedCheck.setTarget] uses.
func validateSetting(name, def lua.LValue, common *args.Fields) error {
	if name.Type() != lua.LTString {
		return fmt.Errorf(`a setting has a name, as in { user = "" }; got %s`, args.Show(name))
	}
	if _, isPort := args.Whole(def, 1, math.MaxUint16); isPort && name.String() == portSetting {
		return nil
	}
	if name.String() == "route" || common.Knows(name.String()) {
		return fmt.Errorf("every check has %s; a setting needs another name", args.Show(name))
	}
	if typeOfSetting(def) != "" {
		return nil
	}

	switch def := def.(type) {
	case lua.LString, lua.LNumber, lua.LBool:
		return nil
	case *lua.LTable:
		if def.Len() < 2 {
			return fmt.Errorf("%s: want two or more values to choose from", args.Show(name))
		}
		return nil
	default:
		return fmt.Errorf("%s: a default is a string, a number, true or false, or a list of words; got %s",
			args.Show(name), args.Show(def))
	}
}

// commonFields returns a reader whose method Knows is true for the fields that every defined kind has, such as every
// and port. It finds them by running the code that reads these fields on an empty table.
func commonFields(L *lua.LState) *args.Fields {
	f := args.Table(L, nil, "")
	checklib.ReadTiming(f, "")
	checklib.ReadTCPRoute(f)
	return f
}

// read fills in c from the table of a check of this kind.
func (k *definedKind) read(L *lua.LState, f *args.Fields, c *checkObject) {
	c.Timing = checklib.ReadTiming(f, "check."+k.name)
	c.Route = checklib.ReadTCPRoute(f)
	if c.Route.Port == 0 {
		c.Route.Port = uint16(lua.LVAsNumber(k.defaults.RawGetString(portSetting)))
	}
	d := &definedCheck{kind: k.name, settings: L.NewTable(), builtIn: k.builtIn}

	// The ID of the check is built from the settings that differ from their defaults.
	identity := map[string]string{}
	k.defaults.ForEach(func(name, def lua.LValue) {
		if name.String() == portSetting {
			return
		}
		switch typeOfSetting(def) {
		case secretSetting:
			d.readSecret(f, name.String(), identity)
		case tlsSetting:
			d.readTLS(f, name.String(), identity)
		default:
			d.readPlain(f, name.String(), def, identity)
		}
	})

	// A kind may have a setting of its own with the name proxy_protocol, which keeps its meaning.
	if k.defaults.RawGetString(proxyField) == lua.LNil {
		d.proxy = settings.ReadProxyProtocol(f)
	}
	if d.proxy != "" {
		identity[proxyField] = string(d.proxy)
		d.settings.RawSetString(proxyField, lua.LString(d.proxy))
	}

	if k.builtIn {
		// An imported check may have to judge a response like its original.
		d.settings.RawSetString(rulesField, f.Value(rulesField))
	}

	c.defined = d
	if !c.usesUDP() {
		c.WaitForBusyServer()
	}
	// A kind may have a setting of its own with the name connect_timeout, which keeps its meaning.
	if k.defaults.RawGetString(connectTimeoutField) == lua.LNil {
		c.ReadConnectTimeout(f)
	}
	d.route = c.Route.Route

	c.ID = checks.Identity(k.name, d.route, identity)
	c.script = k.probe
	if c.ConnectTimeout > 0 && c.usesUDP() {
		f.Mistake(connectTimeoutField, "is for checks over TCP; write timeout")
	}
	k.validate(L, f, d)
}

// readPlain reads a setting that has the type of its default. It adds the value to identity unless it is the default.
func (d *definedCheck) readPlain(f *args.Fields, name string, def lua.LValue, identity map[string]string) {
	v := readSetting(f, name, def)
	d.settings.RawSetString(name, v)
	if v == defaultValue(def) {
		return
	}
	if v.Type() == lua.LTBool {
		identity[name] = v.String()
	} else {
		identity[name] = lua.LVAsString(v)
	}
}

// validate calls the validator of the kind, if it has one, and records its message or its error in f.
func (k *definedKind) validate(L *lua.LState, f *args.Fields, d *definedCheck) {
	if k.validator == nil {
		return
	}
	results, err := vm.Call(L, k.validator, d.settings)
	switch {
	case err != nil:
		f.Mistake("", "%v", err)
	case len(results) > 0 && lua.LVAsBool(results[0]):
		f.Mistake("", "%s", lua.LVAsString(results[0]))
	}
}

// defaultValue returns the value of a setting that is not given. For a list of choices, that is the first one.
func defaultValue(def lua.LValue) lua.LValue {
	if choices, ok := def.(*lua.LTable); ok && choices.Len() > 0 {
		return choices.RawGetInt(1)
	}
	return def
}

// readSetting is like [readOption], except that the default false allows only a boolean instead of any value.
func readSetting(f *args.Fields, name string, def lua.LValue) lua.LValue {
	if def, ok := def.(lua.LBool); ok {
		return lua.LBool(f.Bool(name, bool(def)))
	}
	return readOption(f, name, def)
}

// mayRunOnDemand reports whether the engine may run the check outside its schedule, when passive health checks suspect
// the server. The user's own code may not, because it can have side effects. Nor may a check that connects to another
// address or port: the engine cannot see where Lua code connects, and would mistake the result for one about the port
// that serves clients.
func (d *definedCheck) mayRunOnDemand(server netip.AddrPort) bool {
	return d.builtIn && d.route.Asks(server) == server
}

// settingsTable returns a copy of the settings for the probe of one server, which may modify it.
func (d *definedCheck) settingsTable(L *lua.LState) *lua.LTable {
	// Without a size, gopher-lua would reserve 3 kB for each server.
	const usualSettings = 8
	options := L.CreateTable(0, usualSettings)
	d.settings.ForEach(options.RawSet)
	return options
}

// setTarget sets two fields in the table that the probe receives. The field addr is the address to connect to, and
// route holds the options for tcp.connect or udp.connect.
func (d *definedCheck) setTarget(L *lua.LState, options *lua.LTable, t check.Target) {
	addr, route := d.route.Way(t)
	options.RawSetString("addr", lua.LString(addr.String()))
	options.RawSetString("route", connectOptions(L, route, d.proxy))
}

// connectOptions returns the table of options for tcp.connect and udp.connect, or nil if no option is needed.
func connectOptions(L *lua.LState, route connect.Route, proxy connect.ProxyProtocol) lua.LValue {
	choosesWay := route.Source.IsValid() || route.Interface != "" || route.Mark != 0
	needsOptions := choosesWay || route.ConnectTimeout > 0 || proxy != ""
	if !needsOptions {
		return lua.LNil
	}

	t := L.NewTable()
	if route.Source.IsValid() {
		t.RawSetString("source", lua.LString(route.Source.String()))
	}
	if route.Interface != "" {
		t.RawSetString("interface", lua.LString(route.Interface))
	}
	if route.Mark != 0 {
		t.RawSetString("mark", lua.LNumber(route.Mark))
	}
	if route.ConnectTimeout > 0 {
		t.RawSetString("timeout", lua.LNumber(route.ConnectTimeout.Seconds()))
	}
	if proxy != "" {
		t.RawSetString(proxyField, lua.LString(proxy))
	}
	return t
}

// A settingType is a special type of setting in check.define. A policy declares it by giving a table such as
// { type = "secret" } in place of the default value.
type settingType string

const (
	// secretSetting is given either inline in the field NAME, or as a path in the field NAME_file.
	secretSetting settingType = "secret"

	// tlsSetting collects the TLS fields of the check in one table, which the probe can pass to connection:starttls.
	tlsSetting settingType = "tls"
)

// typeOfSetting returns the special type that a default value declares, or "" if it is an ordinary default.
func typeOfSetting(def lua.LValue) settingType {
	t, isTable := def.(*lua.LTable)
	if !isTable || t.Len() > 0 {
		return ""
	}
	declared := settingType(lua.LVAsString(t.RawGetString("type")))
	if declared != secretSetting && declared != tlsSetting {
		return ""
	}
	return declared
}

// readSecret reads a [secretSetting]. It adds the secret or its path to identity, the settings from which the ID of the
// check is built, so that a reload notices a change.
func (d *definedCheck) readSecret(f *args.Fields, name string, identity map[string]string) {
	inline, file := settings.ReadSecret(f, name)
	d.settings.RawSetString(name, lua.LString(inline))
	d.settings.RawSetString(name+settings.FileSuffix, lua.LString(file.Path))

	if inline != "" {
		identity[name] = inline
	}
	if file.IsSet() {
		identity[file.Field] = file.Path
		if d.secretFiles == nil {
			d.secretFiles = map[string]credential.SecretFile{}
		}
		d.secretFiles[name] = file
	}
}

// readTLS reads a [tlsSetting]. It adds the fields that differ from their defaults to identity, the settings from which
// the ID of the check is built.
func (d *definedCheck) readTLS(f *args.Fields, name string, identity map[string]string) {
	// This call only validates the fields. The probe gets them as the policy wrote them.
	settings.ReadTrustFields(f)

	given := f.State().NewTable()
	for _, field := range settings.TrustFields {
		v := f.Value(field)
		given.RawSetString(field, v)

		// LVAsString returns "" for a boolean. The boolean fields default to true, so only false belongs in the ID.
		text := lua.LVAsString(v)
		if v == lua.LFalse {
			text = "false"
		}
		if text != "" {
			identity[field] = text
		}
	}
	d.settings.RawSetString(name, given)
}

// currentSecrets returns the current contents of the check's secret files, by the name of the setting. It is called for
// every run, so that a rotated secret takes effect without a reload. It accepts a nil receiver.
func (d *definedCheck) currentSecrets() (map[string]string, error) {
	if d == nil || d.secretFiles == nil {
		return nil, nil
	}
	secrets := map[string]string{}
	for name, file := range d.secretFiles {
		secret, err := file.Or("")
		if err != nil {
			return nil, err
		}
		secrets[name] = secret
	}
	return secrets, nil
}
