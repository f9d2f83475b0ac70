package luaapi

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/internal/console"
	"luavs/luaapi/internal/surplus"
)

// newConsole returns the console of a policy. Its code can also use the modules that the policy does not.
func (ld *loader) newConsole(p *Policy) *console.Console {
	return console.New(ld.rt.Env, func(L *lua.LState) console.Names {
		ld.openUnusedModules(L)
		services := L.NewTable()
		for _, s := range p.config.Services {
			services.RawSetString(s.Name, ld.rt.objects.services.Object(L, &virtualServer{rt: ld.rt, key: s.Spec.ServiceKey}))
		}
		raiseOnUndefined(L, services, "services")
		return console.Names{Services: services, Reserved: ld.predefined, Fallbacks: fallbackNames()}
	})
}

// openUnusedModules makes the modules that were left out because the policy's text does not name them.
func (ld *loader) openUnusedModules(L *lua.LState) {
	globals := L.G.Global
	for _, name := range ld.rt.VM.OpenUnused() {
		ld.predefined[name] = surplus.Guard(L, name, globals.RawGetString(name))
		raiseOnUndefined(L, globals.RawGetString(name).(*lua.LTable), name)
	}
	for _, name := range ld.unusedModules {
		g := findGlobal(name)
		module := g.newValue(ld, L)
		globals.RawSetString(name, module)
		if g.isReserved() {
			ld.predefined[name] = module
		}
	}
	ld.unusedModules = nil
}
