package ipvslib

import (
	"context"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/vm"
)

// Module is the module ipvs of one policy. It has no copy of the IPVS table: an object
// shows what was last sent or read through it.
type Module struct {
	Host     *host.Host
	services object.Class[*service]
	dests    object.Class[*dest]

	// batches has the open batches by their task.
	batches map[context.Context]*batch

	changes uint64 // counts changes to the kernel, after which cached data is out of date
}

// NewIPVS returns the module ipvs.
func NewIPVS(h *host.Host, L *lua.LState) *lua.LTable {
	m := &Module{Host: h, batches: map[context.Context]*batch{}}
	m.services = m.ServiceClass()
	m.dests = m.DestClass()
	return L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{
		"service":  m.newService,
		"dest":     m.newDest,
		"services": m.list,
		"find":     m.find,
		"flush":    m.flush,
		"zero":     m.zero,
		"batch":    m.batch,
		"info":     m.info,
		"timeouts": m.timeouts,
		"sysctl":   m.sysctl,

		"daemons":       m.daemons,
		"ensure_daemon": m.ensureDaemon,
		"start_daemon":  m.startDaemon,
		"stop_daemon":   m.stopDaemon,
		"connections":   m.connections,
	})
}

// list implements ipvs.services().
func (m *Module) list(L *lua.LState) int {
	m.Host.RequireActive(L, "ipvs.services")
	table, err := m.Host.Kernel.Table()
	raise(L, err)
	L.Push(object.List(L, table, func(e ipvs.Entry) lua.LValue { return m.object(L, e) }))
	return 1
}

// find implements ipvs.find(text) and ipvs.find{...}.
func (m *Module) find(L *lua.LState) int {
	const what = "ipvs.find"
	m.Host.RequireActive(L, what)
	e, ok := m.read(L, argKey(L, what))
	if !ok {
		L.Push(lua.LNil)
		return 1
	}
	L.Push(m.object(L, e))
	return 1
}

// argKey returns the service that argument 1 names.
func argKey(L *lua.LState, what string) ipvs.ServiceKey {
	if text, ok := L.Get(1).(lua.LString); ok {
		key, err := settings.ParseKey(string(text))
		if err != nil {
			L.RaiseError("%s: %v", what, err)
		}
		return key
	}
	if _, ok := L.Get(1).(*lua.LTable); !ok {
		L.RaiseError(`%s: argument 1: want a string such as "10.0.0.1:80" or a table such as { addr = "10.0.0.1:80" }, got %s`, what, args.Show(L.Get(1)))
	}
	f := args.Optional(L, 1, what)
	key := settings.ReadKey(f)
	f.Raise()
	return key
}

func (m *Module) flush(L *lua.LState) int {
	m.rejectInBatch(L, "ipvs.flush")
	m.done(L, m.Host.Kernel.Flush())
	return 0
}

func (m *Module) zero(L *lua.LState) int {
	m.rejectInBatch(L, "ipvs.zero")
	m.done(L, m.Host.Kernel.Zero())
	return 0
}

// rejectInBatch raises a Lua error inside ipvs.batch, or if the policy is not active: for
// requests that cannot be part of a batch.
func (m *Module) rejectInBatch(L *lua.LState, what string) {
	m.Host.RequireActive(L, what)
	if m.batches[vm.Context(L)] != nil {
		L.RaiseError("%s: cannot be a part of ipvs.batch, which sends changes of services and destinations", what)
	}
}

// done ends a request that may have changed the kernel, and raises its error.
func (m *Module) done(L *lua.LState, err error) {
	m.changes++
	raise(L, err)
}

// raise raises an error of the kernel as a Lua error at the script's line.
func raise(L *lua.LState, err error) {
	if err != nil {
		L.RaiseError("%v", err)
	}
}
