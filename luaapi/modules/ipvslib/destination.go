package ipvslib

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
)

// A dest is the value of a destination object.
type dest struct {
	spec    ipvs.Destination
	service *serviceCache // the service it is in; nil for none
}

// inService reports whether the destination is in a service, so that assigning a field
// changes the kernel.
func (d *dest) inService() bool { return d.service != nil && !d.service.deleted }

// isSameAs reports whether two objects stand for one destination of one service.
func (d *dest) isSameAs(other *dest) bool {
	shareService := d.inService() && other.inService() && d.service.key == other.service.key
	return shareService && d.spec.Addr == other.spec.Addr
}

// DestClass returns the class of the objects that ipvs.dest makes.
func (m *Module) DestClass() object.Class[*dest] {
	number := func(get func(*dest) float64) func(*lua.LState, *dest) lua.LValue {
		return func(_ *lua.LState, d *dest) lua.LValue { return lua.LNumber(get(d)) }
	}
	count := func(get func(ipvs.DestinationEntry) uint32) func(*lua.LState, *dest) lua.LValue {
		return func(L *lua.LState, d *dest) lua.LValue { return lua.LNumber(get(m.withCounters(L, d))) }
	}
	return object.Class[*dest]{
		Name:  "destination",
		Print: func(d *dest) string { return d.spec.Addr.String() },
		Equal: (*dest).isSameAs,
		Write: m.writeDest,
		Fields: map[string]func(*lua.LState, *dest) lua.LValue{
			"addr":                   func(_ *lua.LState, d *dest) lua.LValue { return lua.LString(d.spec.Addr.Addr().String()) },
			"port":                   number(func(d *dest) float64 { return float64(d.spec.Addr.Port()) }),
			"weight":                 number(func(d *dest) float64 { return float64(d.spec.Weight) }),
			"forward":                func(_ *lua.LState, d *dest) lua.LValue { return lua.LString(d.spec.Forward.String()) },
			"tunnel":                 tunnelOf,
			"upper_threshold":        number(func(d *dest) float64 { return float64(d.spec.UpperThreshold) }),
			"lower_threshold":        number(func(d *dest) float64 { return float64(d.spec.LowerThreshold) }),
			"active_connections":     count(func(e ipvs.DestinationEntry) uint32 { return e.Active }),
			"inactive_connections":   count(func(e ipvs.DestinationEntry) uint32 { return e.Inactive }),
			"persistent_connections": count(func(e ipvs.DestinationEntry) uint32 { return e.Persistent }),
			"stats":                  func(L *lua.LState, d *dest) lua.LValue { return object.StatsView(L, m.withCounters(L, d).Stats) },
		},
	}
}

func tunnelOf(L *lua.LState, d *dest) lua.LValue {
	if d.spec.Forward != ipvs.Tunnel {
		return lua.LNil
	}
	return settings.TunnelValue(L, d.spec.Encapsulation)
}

// newDest implements ipvs.dest{...}.
func (m *Module) newDest(L *lua.LState) int {
	const what = "ipvs.dest"
	if _, ok := L.Get(1).(*lua.LTable); !ok {
		L.RaiseError(`%s: argument 1: want a table such as { addr = "192.168.0.1:80" }, got %s`, what, args.Show(L.Get(1)))
	}
	f := args.Optional(L, 1, what)
	d := &dest{spec: ipvs.Destination{Addr: settings.ReadAddr(f), Weight: 1}}
	settings.ReadDestination(f, &d.spec)
	f.Raise()
	validateDest(L, what, ipvs.FamilyOf(d.spec.Addr.Addr()), d.spec)
	L.Push(m.dests.Object(L, d))
	return 1
}

// validateDest raises a Lua error if a destination cannot be in any service of a family.
func validateDest(L *lua.LState, what string, family ipvs.Family, spec ipvs.Destination) {
	if err := spec.Validate(ipvs.Service{ServiceKey: ipvs.MarkKey(1, family)}); err != nil {
		L.RaiseError("%s: %v", what, err)
	}
}

// destWritable are the fields of a destination that are not its address.
var destWritable = []string{"weight", "forward", "tunnel", "upper_threshold", "lower_threshold"}

// writeDest assigns one field. It changes the kernel if the destination is in a service.
func (m *Module) writeDest(L *lua.LState, d *dest, field string, value lua.LValue) {
	what := "destination." + field
	spec := d.spec
	readField(L, what, field, value, destWritable, func(f *args.Fields) { settings.ReadDestination(f, &spec) })
	if d.inService() {
		m.Host.RequireActive(L, what)
		m.setDest(L, d.service, d, spec)
		return
	}
	validateDest(L, what, ipvs.FamilyOf(spec.Addr.Addr()), spec)
	d.spec = spec
}

// setDest updates a destination in the kernel to match spec.
func (m *Module) setDest(L *lua.LState, c *serviceCache, d *dest, spec ipvs.Destination) {
	old := *d
	d.spec, d.service = spec, c
	m.send(L, &step{destChange(ipvs.SetDestination, c, spec), func() { *d = old }})
}

func destChange(op ipvs.Op, c *serviceCache, spec ipvs.Destination) ipvs.Change {
	return ipvs.Change{Op: op, Service: ipvs.Service{ServiceKey: c.key}, Destination: spec}
}

// argDest returns argument 2 of a method of a service: a destination that is in
// no other service.
func (m *Module) argDest(L *lua.LState, s *service, v lua.LValue, what string) *dest {
	d, ok := m.dests.Value(v)
	if !ok {
		L.RaiseError("%s: want a destination made by ipvs.dest{...}, got %s", what, args.Show(v))
	}
	if d.inService() && d.service.key != s.spec.ServiceKey {
		L.RaiseError("%s: %v is in %v already; make another with ipvs.dest{...}", what, d.spec.Addr, d.service.key)
	}
	return d
}

func (m *Module) addDest(L *lua.LState, s *service) int {
	const what = "service:add_dest"
	m.Host.RequireActive(L, what)
	m.send(L, s.add(m.argDest(L, s, L.Get(2), what)))
	return 0
}

// add returns the step that adds a destination to a service.
func (s *service) add(d *dest) *step {
	old := d.service
	d.service = s.cache
	return &step{destChange(ipvs.AddDestination, s.cache, d.spec), func() { d.service = old }}
}

func (m *Module) addDests(L *lua.LState, s *service) int {
	const what = "service:add_dests"
	m.Host.RequireActive(L, what)
	t, ok := L.Get(2).(*lua.LTable)
	if !ok {
		L.RaiseError("%s: argument 1: want a list of destinations, got %s", what, args.Show(L.Get(2)))
	}
	f := args.Table(L, t, what)
	items := f.List()
	f.Raise()
	all := make([]*dest, len(items))
	for i, item := range items {
		all[i] = m.argDest(L, s, item, what)
	}
	steps := make([]*step, len(all))
	for i, d := range all {
		steps[i] = s.add(d)
	}
	if len(steps) > 0 {
		m.send(L, steps...)
	}
	return 0
}

func (m *Module) updateDest(L *lua.LState, s *service) int {
	const what = "service:update_dest"
	m.Host.RequireActive(L, what)
	d := m.argDest(L, s, L.Get(2), what)
	m.setDest(L, s.cache, d, d.spec)
	return 0
}

func (m *Module) delDest(L *lua.LState, s *service) int {
	const what = "service:del_dest"
	m.Host.RequireActive(L, what)
	d := m.argDest(L, s, L.Get(2), what)
	old := d.service
	d.service = nil
	m.send(L, &step{destChange(ipvs.DelDestination, s.cache, d.spec), func() { d.service = old }})
	return 0
}
