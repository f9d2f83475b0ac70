package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/modules/console"
)

// newConsole returns the console in which luavs eval runs Lua code inside the live policy. That code can use every
// module, and finds the policy's virtual servers by name in the table services.
func (ld *loader) newConsole(p *Policy) *console.Console {
	return console.New(ld.rt.Env, func(L *lua.LState) console.Names {
		ld.openUnusedModules(L)

		services := L.NewTable()
		for _, s := range p.config.Services {
			services.RawSetString(s.Name, ld.rt.serviceObject(L, s.Spec.ServiceKey))
		}
		raiseOnUndefined(L, services, "services")
		return console.Names{Services: services, Reserved: ld.predefined, Replaceable: ld.replaceable}
	})
}

// openUnusedModules creates the modules that were skipped while the policy loaded, because its source does not mention
// them.
func (ld *loader) openUnusedModules(L *lua.LState) {
	// The VM creates Lua's own modules, such as string and math.
	for _, name := range ld.rt.VM.OpenUnused() {
		module := L.G.Global.RawGetString(name)
		ld.predefined[name] = misuse.Guard(L, name, module)
		raiseOnUndefined(L, module.(*lua.LTable), name)
	}

	for _, name := range ld.unusedModules {
		g := findGlobal(name)
		module := g.newValue(ld, L)
		L.G.Global.RawSetString(name, module)
		if g.isReplaceable {
			ld.replaceable[name] = module
		} else {
			ld.predefined[name] = module
		}
	}
	ld.unusedModules = nil
}
