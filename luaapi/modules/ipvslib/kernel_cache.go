package ipvslib

import (
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
)

// CacheTTL is how long counters are cached, so that a loop over the destinations of a
// service reads the kernel once.
const CacheTTL = 100 * time.Millisecond

// A serviceCache is shared by a service object and its destinations. It has what was last
// read from the kernel. It ends when the service object deletes the service; if another
// program deletes the service, the kernel rejects the next change.
type serviceCache struct {
	key     ipvs.ServiceKey
	deleted bool

	entry   ipvs.Entry
	at      time.Time // when it was read; zero for never
	changes uint64    // the value of Module.changes when it was read
}

// store caches a service that was just read.
func (m *Module) store(c *serviceCache, e ipvs.Entry) {
	c.entry, c.at, c.changes = e, time.Now(), m.changes
}

// object returns the Lua object of a service that was just read.
func (m *Module) object(L *lua.LState, e ipvs.Entry) lua.LValue {
	s := &service{spec: e.Service, live: true, cache: &serviceCache{key: e.ServiceKey}}
	m.store(s.cache, e)
	return m.services.Object(L, s)
}

// read reads a service from the kernel; false if there is none.
func (m *Module) read(L *lua.LState, key ipvs.ServiceKey) (ipvs.Entry, bool) {
	table, err := m.Host.Kernel.Table(key)
	raise(L, err)
	if len(table) == 0 {
		return ipvs.Entry{}, false
	}
	return table[0], true
}

// destsOf returns the value of service.dests, and reads it from the kernel each time.
func (m *Module) destsOf(L *lua.LState, s *service) lua.LValue {
	m.Host.RequireActive(L, "service.dests")
	e := m.refresh(L, s.cache)
	return object.List(L, e.Destinations, func(d ipvs.DestinationEntry) lua.LValue {
		return m.dests.Object(L, &dest{d.Destination, s.cache})
	})
}

// findDest implements service:find_dest, which accepts an address or a destination.
func (m *Module) findDest(L *lua.LState, s *service) int {
	const what = "service:find_dest"
	m.Host.RequireActive(L, what)
	addr := m.destAddr(L, what)
	for _, d := range m.refresh(L, s.cache).Destinations {
		if d.Addr == addr {
			L.Push(m.dests.Object(L, &dest{d.Destination, s.cache}))
			return 1
		}
	}
	L.Push(lua.LNil)
	return 1
}

// destAddr reads the second argument: an address, or a destination with this address.
func (m *Module) destAddr(L *lua.LState, what string) netip.AddrPort {
	if d, ok := m.dests.Value(L.Get(2)); ok {
		return d.spec.Addr
	}
	addr, err := settings.ParseServer(object.ArgText(L, 2, what))
	if err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	return addr
}

// statsOf returns the value of service.stats.
func (m *Module) statsOf(L *lua.LState, s *service) lua.LValue {
	m.Host.RequireActive(L, "service.stats")
	return object.StatsView(L, m.cached(L, s.cache).Stats)
}

// withCounters returns a destination with the kernel's counters.
func (m *Module) withCounters(L *lua.LState, d *dest) ipvs.DestinationEntry {
	m.Host.RequireActive(L, "the counters of a destination")
	if !d.inService() {
		L.RaiseError("%v is in no service, so it has no counters", d.spec.Addr)
	}
	for _, e := range m.cached(L, d.service).Destinations {
		if e.Addr == d.spec.Addr {
			return e
		}
	}
	L.RaiseError("%v is no longer in %v", d.spec.Addr, d.service.key)
	return ipvs.DestinationEntry{}
}

// cached returns a service as the kernel had it at most [CacheTTL] ago.
func (m *Module) cached(L *lua.LState, c *serviceCache) ipvs.Entry {
	if c.changes == m.changes && time.Since(c.at) < CacheTTL {
		return c.entry
	}
	return m.refresh(L, c)
}

// refresh reads a service from the kernel.
func (m *Module) refresh(L *lua.LState, c *serviceCache) ipvs.Entry {
	e, ok := m.read(L, c.key)
	if !ok {
		L.RaiseError("%v: %v", c.key, ipvs.ErrNoService)
	}
	m.store(c, e)
	return e
}
