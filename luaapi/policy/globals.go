package policy

import (
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/lib"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/modules/halib"
	"luavs/luaapi/modules/ipvslib"
	"luavs/luaapi/modules/stdlib"
	"luavs/luaapi/stubs"
)

// One table lists the global names that LuaVS adds to Lua. A policy gets only the modules that it can use, and a surplus
// argument of a built-in function is reported.

// A global describes a function or a module that LuaVS adds to the global names of Lua.
type global struct {
	name string

	// isReplaceable is true if a policy may assign to the name. A new global needs this, because an existing policy may
	// use its name for a variable. Assigning to any other name is an error.
	isReplaceable bool

	// Exactly one of function and module is set, and creates the value. To save time and memory, a module is created
	// only for a policy that can use it; see [usedNames].
	function func(*loader) lua.LGFunction
	module   func(*loader, *lua.LState) *lua.LTable

	// needs lists the modules that must be created too, because this global runs Lua code that uses them.
	needs []string

	// partlyInGo is true for a module of which only some fields are written in Lua. Only these fields require needs.
	partlyInGo bool

	// usage is the advice for a policy that calls the module as if it were a function. It may be empty.
	usage string
}

// anyModule is the value of needs for code that may use any module.
var anyModule = []string{"_G"}

// globals lists everything that LuaVS adds to Lua, and never changes. It is assigned in init, because its functions
// refer to it, which Go would reject as an initialization cycle.
var globals []global

func init() {
	globals = []global{
		// These declare services.
		{name: "virtual_server", function: loaderFunction((*loader).virtualServer)},
		{name: "real_server", function: func(ld *loader) lua.LGFunction {
			return ld.servers.declare
		}},
		{name: "monitor", isReplaceable: true, function: func(ld *loader) lua.LGFunction {
			return ld.namedDeclaration("monitor", "databases", ld.declareMonitor)
		}},
		{
			name: "check", partlyInGo: true,
			module: func(ld *loader, L *lua.LState) *lua.LTable { return ld.checks.module(L) },
			needs:  []string{"bytes", "hash", "math", "os", "string", "table", "json", "tcp", "udp"},
			usage: "check.tcp {}, check.http {}, check.https {}, check.tls {}, check.udp {}, check.dns {}, " +
				"check.icmp {}, check.exec {}, check.agent {}, check.file {}, check.ttl {} or check.lua {}",
		},
		{
			name:   "source",
			module: (*loader).sourceModule, partlyInGo: true, needs: anyModule,
			usage: "source.file {}, source.dns {}, source.http {}, source.serf {} or source.lua {}",
		},
		{
			name: "policy", module: (*loader).policyModule, needs: anyModule,
			usage: "policy.standard {}",
		},

		// These coordinate several directors.
		{name: "vrrp", isReplaceable: true, function: func(ld *loader) lua.LGFunction {
			return ld.vipDeclaration("vrrp", "web", halib.ReadVRRP)
		}},
		{name: "announce", isReplaceable: true, function: func(ld *loader) lua.LGFunction {
			return ld.vipDeclaration("announce", "203.0.113.10", halib.ReadAnnounce)
		}},
		{name: "share", isReplaceable: true, function: loaderFunction((*loader).declareShare)},
		{name: "leader", isReplaceable: true, module: (*loader).leaderModule},

		// These are settings for the whole policy.
		{name: "limits", function: loaderFunction((*loader).limits)},
		{name: "probes", function: loaderFunction((*loader).probes)},
		{name: "isolation", function: loaderFunction((*loader).isolation)},

		// These run code on events and on schedules.
		{name: "on", function: func(ld *loader) lua.LGFunction { return ld.handlers.on }},
		{name: "remedy", function: loaderFunction((*loader).remedy), needs: anyModule},
		{name: "roll", isReplaceable: true, function: loaderFunction((*loader).roll), needs: anyModule},
		{
			name: "notify", isReplaceable: true,
			module: (*loader).notifyModule, partlyInGo: true, needs: anyModule,
		},
		{name: "alert", isReplaceable: true, function: func(ld *loader) lua.LGFunction {
			return ld.namedDeclaration("alert", "farm", ld.rt.alerts.Declare)
		}},
		{name: "window", isReplaceable: true, function: loaderFunction((*loader).declareWindow)},
		{name: "every", function: func(ld *loader) lua.LGFunction { return ld.rt.jobs.Every }},
		{name: "cron", function: func(ld *loader) lua.LGFunction { return ld.rt.jobs.Cron }},
		{name: "after", function: func(ld *loader) lua.LGFunction { return ld.rt.jobs.After }},
		{name: "sleep", function: func(ld *loader) lua.LGFunction { return ld.rt.tasks.Sleep }},
		{name: "spawn", function: func(ld *loader) lua.LGFunction { return ld.rt.tasks.Spawn }},
		{name: "wait", function: func(ld *loader) lua.LGFunction { return ld.rt.tasks.Wait }},

		// These help to structure Lua code.
		{
			name: "require", needs: anyModule,
			function: func(ld *loader) lua.LGFunction { return ld.modules.require },
		},
		{
			name: "load", isReplaceable: true, needs: anyModule,
			function: func(*loader) lua.LGFunction { return stdlib.Load },
		},
		{name: "options", function: loaderFunction((*loader).options)},
		{name: "must", isReplaceable: true, function: func(ld *loader) lua.LGFunction {
			return stdlib.NewMust(ld.rt.VM.State())
		}},
		{name: "try", function: func(ld *loader) lua.LGFunction {
			return host.NewTry(ld.rt.VM.State()).GFunction
		}},

		// These are general-purpose modules.
		{name: "data", module: (*loader).dataModule},
		{name: "ipvs", module: func(ld *loader, L *lua.LState) *lua.LTable {
			return ipvslib.NewIPVS(ld.rt.Host, L)
		}},
		{name: "prometheus", isReplaceable: true, module: prometheusModule, needs: anyModule},
		{name: "base64", module: standardModule("base64")},
		{name: "bytes", module: standardModule("bytes")},
		{name: "dns", module: standardModule("dns")},
		{name: "env", module: standardModule("env")},
		{name: "exec", module: standardModule("exec")},
		{name: "file", module: standardModule("file")},
		{name: "hash", module: standardModule("hash")},
		{name: "http", module: standardModule("http")},
		{name: "icmp", module: standardModule("icmp")},
		{name: "json", module: standardModule("json")},
		{name: "log", module: standardModule("log")},
		{name: "metrics", module: standardModule("metrics")},
		{name: "re", module: standardModule("re")},
		{name: "store", module: standardModule("store")},
		{name: "tcp", module: standardModule("tcp")},
		{name: "time", module: standardModule("time")},
		{name: "tls", module: standardModule("tls")},
		{name: "udp", module: standardModule("udp")},
		{name: "url", module: standardModule("url")},
	}
}

// findGlobal returns the entry of [globals] with the given name, or nil.
func findGlobal(name string) *global {
	for i := range globals {
		if globals[i].name == name {
			return &globals[i]
		}
	}
	return nil
}

// usedNames returns a function that reports whether a policy can use a global name. It can if its source mentions the
// name, or mentions another global that needs it. A policy that accesses _G can use any name.
func usedNames(chunk *compile.Chunk) func(name string) bool {
	type reference struct{ name, field string }
	seen := map[reference]bool{}
	used := map[string]bool{}
	for _, u := range chunk.Globals() {
		ref := reference{u.Name, u.Field}
		if seen[ref] {
			continue
		}
		seen[ref] = true

		used[u.Name] = true
		if g := findGlobal(u.Name); g != nil {
			for _, name := range g.needsFor(u.Field) {
				used[name] = true
			}
		}
	}
	return func(name string) bool { return used[name] || used["_G"] }
}

// needsFor returns the modules that a field of the global needs. An empty field stands for any field.
func (g *global) needsFor(field string) []string {
	isWrittenInGo := g.partlyInGo && field != "" && !lib.Has(g.name+"."+field)
	if isWrittenInGo {
		return nil
	}
	return g.needs
}

// defineGlobals adds [globals] to the VM of a policy, skipping the modules for which isUsed is false. It also records
// the built-in values of the names.
func (ld *loader) defineGlobals(L *lua.LState, isUsed func(name string) bool) {
	ld.standardModules = stdlib.Modules(ld.rt.Host, L, ld.rt.jobs.WatchFile)
	ld.rt.objects.servers.Call = ld.servers.setTable

	// So far, _G holds Lua's own names and [Options.Globals]. Lua silently ignores extra arguments, so these functions
	// too are wrapped to report them.
	L.G.Global.ForEach(func(name, v lua.LValue) {
		if v != L.G.Global {
			L.G.Global.RawSet(name, misuse.Guard(L, name.String(), v))
		}
	})

	for _, g := range globals {
		if g.module != nil && !isUsed(g.name) {
			// The placeholder keeps the name reserved, and lets it be suggested for a typo.
			L.SetGlobal(g.name, lua.LTrue)
			ld.unusedModules = append(ld.unusedModules, g.name)
			continue
		}
		L.SetGlobal(g.name, g.newValue(ld, L))
	}

	ld.rejectUndefined(L)
	for _, g := range globals {
		if g.isReplaceable {
			ld.replaceable[g.name] = ld.predefined[g.name]
			delete(ld.predefined, g.name)
		}
	}
}

// newValue creates the function or module for one policy.
func (g *global) newValue(ld *loader, L *lua.LState) lua.LValue {
	if g.function != nil {
		return misuse.Guard(L, g.name, L.NewFunction(g.function(ld)))
	}
	module := g.module(ld, L)
	raiseOnUndefined(L, module, g.name)
	if g.usage != "" {
		raiseOnCall(L, module, g.name, g.usage)
	}
	return misuse.Guard(L, g.name, module)
}

// loaderFunction returns the constructor of a Lua function that a method of the loader implements.
func loaderFunction(method func(*loader, *lua.LState) int) func(*loader) lua.LGFunction {
	return func(ld *loader) lua.LGFunction {
		return func(L *lua.LState) int { return method(ld, L) }
	}
}

// standardModule returns the constructor of a module of package stdlib.
func standardModule(name string) func(*loader, *lua.LState) *lua.LTable {
	return func(ld *loader, _ *lua.LState) *lua.LTable { return ld.standardModules[name]() }
}

// signatures returns how many arguments each Lua function takes according to [stubs.Files]. It is used to find surplus
// arguments, which Lua would ignore silently.
var signatures = sync.OnceValue(func() misuse.Signatures {
	all := misuse.Signatures{}
	files, _ := stubs.Files() // Reading an embedded file cannot fail.
	for _, text := range files {
		all.Read(string(text))
	}
	return all
})

// reportSurplus rejects a policy that passes a surplus argument while it loads. Later it only warns, because luavs check
// cannot find such a call, and an error would end a handler in the middle of an outage.
func (rt *runtime) reportSurplus(L *lua.LState, function, why string) {
	if rt.Loading.Load() {
		rt.ReportMisuse(L, "%s: %s", function, why)
	} else {
		misuse.Ignore(L, function, why)
	}
}
