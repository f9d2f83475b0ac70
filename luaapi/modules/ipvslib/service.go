package ipvslib

import (
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
)

// A service is the value of a service object.
type service struct {
	spec  ipvs.Service
	live  bool // it exists in the kernel, so assigning a field changes the kernel
	cache *serviceCache
}

// ServiceClass returns the class of the objects that ipvs.service makes.
func (m *Module) ServiceClass() object.Class[*service] {
	number := func(get func(*service) float64) func(*lua.LState, *service) lua.LValue {
		return func(_ *lua.LState, s *service) lua.LValue { return lua.LNumber(get(s)) }
	}
	text := func(get func(*service) string) func(*lua.LState, *service) lua.LValue {
		return func(_ *lua.LState, s *service) lua.LValue { return lua.LString(get(s)) }
	}
	return object.Class[*service]{
		Name:  "service",
		Print: func(s *service) string { return s.spec.ServiceKey.String() },
		Equal: func(a, b *service) bool { return a.spec.ServiceKey == b.spec.ServiceKey },
		Write: m.writeService,
		Fields: map[string]func(*lua.LState, *service) lua.LValue{
			"addr":      addrOnly(func(s *service) lua.LValue { return lua.LString(s.spec.Addr.Addr().String()) }),
			"port":      addrOnly(func(s *service) lua.LValue { return lua.LNumber(s.spec.Addr.Port()) }),
			"protocol":  addrOnly(func(s *service) lua.LValue { return lua.LString(s.spec.Protocol.String()) }),
			"fwmark":    fwmark,
			"family":    text(func(s *service) string { return s.spec.Family.String() }),
			"scheduler": text(func(s *service) string { return s.spec.Scheduler }),
			"scheduler_flags": func(L *lua.LState, s *service) lua.LValue {
				return object.List(L, s.spec.SchedFlags.Names(s.spec.Scheduler), textValue)
			},
			"persistence":         number(func(s *service) float64 { return s.spec.Persistence.Seconds() }),
			"persistence_netmask": func(_ *lua.LState, s *service) lua.LValue { return settings.NetmaskValue(s.spec.Netmask) },
			"one_packet":          func(_ *lua.LState, s *service) lua.LValue { return lua.LBool(s.spec.OnePacket) },
			"pe":                  text(func(s *service) string { return s.spec.PE }),
			"dests":               m.destsOf,
			"stats":               m.statsOf,
		},
		Methods: map[string]func(*lua.LState, *service) int{
			"add":         m.addService,
			"update":      m.updateService,
			"delete":      m.deleteService,
			"zero":        m.zeroService,
			"add_dest":    m.addDest,
			"add_dests":   m.addDests,
			"update_dest": m.updateDest,
			"del_dest":    m.delDest,
			"find_dest":   m.findDest,
		},
	}
}

// addrOnly returns the reader of a field that is nil for a firewall mark.
func addrOnly(get func(*service) lua.LValue) func(*lua.LState, *service) lua.LValue {
	return func(_ *lua.LState, s *service) lua.LValue {
		if s.spec.FWMark > 0 {
			return lua.LNil
		}
		return get(s)
	}
}

func fwmark(_ *lua.LState, s *service) lua.LValue {
	if s.spec.FWMark == 0 {
		return lua.LNil
	}
	return lua.LNumber(s.spec.FWMark)
}

func textValue(s string) lua.LValue { return lua.LString(s) }

// newService implements ipvs.service{...}.
func (m *Module) newService(L *lua.LState) int {
	const what = "ipvs.service"
	if _, ok := L.Get(1).(*lua.LTable); !ok {
		L.RaiseError(`%s: argument 1: want a table such as { addr = "10.0.0.1:80" }, got %s`, what, args.Show(L.Get(1)))
	}
	f := args.Optional(L, 1, what)
	s := &service{spec: ipvs.Service{ServiceKey: settings.ReadKey(f), Scheduler: settings.DefaultScheduler}}
	settings.ReadScheduling(f, &s.spec)
	f.Raise()
	if err := s.spec.Validate(); err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	s.cache = &serviceCache{key: s.spec.ServiceKey}
	L.Push(m.services.Object(L, s))
	return 1
}

// serviceWritable are the fields of a service that are not its key.
var serviceWritable = []string{"scheduler", "scheduler_flags", "persistence", "persistence_netmask", "one_packet", "pe"}

// writeService assigns one field. It changes the kernel if the service exists there.
func (m *Module) writeService(L *lua.LState, s *service, field string, value lua.LValue) {
	what := "service." + field
	spec := s.spec
	readField(L, what, field, value, serviceWritable, func(f *args.Fields) { settings.ReadScheduling(f, &spec) })
	if s.live {
		m.Host.RequireActive(L, what)
		m.set(L, s, spec)
		return
	}
	if err := spec.Validate(); err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	s.spec = spec
}

// readField reads one assigned value with the function that reads the field from a table.
func readField(L *lua.LState, what, field string, value lua.LValue, writable []string, read func(*args.Fields)) {
	if !slices.Contains(writable, field) {
		L.RaiseError("%s cannot be written; what can: %s", what, strings.Join(writable, ", "))
	}
	if value == lua.LNil {
		L.RaiseError("%s: want a value, got nil", what)
	}
	t := L.NewTable()
	t.RawSetString(field, value)
	f := args.Table(L, t, what)
	read(f)
	f.Raise()
}

// set updates a service in the kernel to match spec.
func (m *Module) set(L *lua.LState, s *service, spec ipvs.Service) {
	old, live := s.spec, s.live
	s.spec, s.live = spec, true
	m.send(L, &step{
		ipvs.Change{Op: ipvs.SetService, Service: spec},
		func() { s.spec, s.live = old, live },
	})
}

func (m *Module) addService(L *lua.LState, s *service) int {
	m.Host.RequireActive(L, "service:add")
	live := s.live
	s.live = true
	m.send(L, &step{
		ipvs.Change{Op: ipvs.AddService, Service: s.spec},
		func() { s.live = live },
	})
	return 0
}

func (m *Module) updateService(L *lua.LState, s *service) int {
	m.Host.RequireActive(L, "service:update")
	m.set(L, s, s.spec)
	return 0
}

func (m *Module) deleteService(L *lua.LState, s *service) int {
	m.Host.RequireActive(L, "service:delete")
	live, old := s.live, s.cache
	s.live, s.cache = false, &serviceCache{key: s.spec.ServiceKey}
	old.deleted = true
	m.send(L, &step{
		ipvs.Change{Op: ipvs.DelService, Service: s.spec},
		func() {
			s.live, s.cache = live, old
			old.deleted = false
		},
	})
	return 0
}

func (m *Module) zeroService(L *lua.LState, s *service) int {
	m.rejectInBatch(L, "service:zero")
	m.done(L, m.Host.Kernel.Zero(s.spec.ServiceKey))
	return 0
}
