package ipvslib

import (
	"fmt"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
)

// daemonView is an item in the result of ipvs.daemons. Its fields have the names that
// ipvs.start_daemon accepts.
type daemonView struct {
	Role, Interface string
	SyncID, MaxLen  int
	Group           string
	Port, TTL       int
}

// String returns the result of tostring in Lua.
func (d daemonView) String() string {
	return fmt.Sprintf("%s sync daemon on %s (sync_id = %d)", d.Role, d.Interface, d.SyncID)
}

// daemons implements ipvs.daemons().
func (m *Module) daemons(L *lua.LState) int {
	m.Host.RequireActive(L, "ipvs.daemons")
	all, err := m.Host.Kernel.Daemons()
	raise(L, err)
	L.Push(object.List(L, all, func(d ipvs.Daemon) lua.LValue {
		v := daemonView{Role: d.Role.String(), Interface: d.Interface, SyncID: d.SyncID, MaxLen: d.MaxLen, Port: int(d.Port), TTL: int(d.TTL)}
		if d.Group.IsValid() {
			v.Group = d.Group.String()
		}
		return object.View(L, "sync daemon", v)
	}))
	return 1
}

// startDaemon implements ipvs.start_daemon{...}.
func (m *Module) startDaemon(L *lua.LState) int {
	raise(L, m.Host.Kernel.StartDaemon(m.readDaemon(L, "ipvs.start_daemon")))
	return 0
}

// ensureDaemon implements ipvs.ensure_daemon{...}, which returns whether it had to change
// anything.
func (m *Module) ensureDaemon(L *lua.LState) int {
	want := m.readDaemon(L, "ipvs.ensure_daemon")
	raise(L, want.Validate())
	changed, err := ipvs.EnsureDaemon(m.Host.Kernel, want)
	raise(L, err)
	L.Push(lua.LBool(changed))
	return 1
}

// readDaemon reads the settings of a sync daemon.
func (m *Module) readDaemon(L *lua.LState, what string) ipvs.Daemon {
	m.rejectInBatch(L, what)
	f := args.Optional(L, 1, what)
	d := ipvs.Daemon{
		Interface: f.String("interface", ""),
		SyncID:    f.Int("sync_id", 0, 0, 255),
		MaxLen:    f.Int("max_len", 0, 1, 65507),
		Port:      uint16(f.Int("port", 0, 1, 65535)),
		TTL:       uint8(f.Int("ttl", 0, 1, 255)),
	}
	d.Role = readRole(f)
	d.Group = readGroup(f)
	if d.Interface == "" {
		f.Mistake("interface", `is missing: the interface to multicast on, such as "eth0"`)
	}
	f.Raise()
	return d
}

func readRole(f *args.Fields) ipvs.Role {
	if !f.Has("role") {
		f.Mistake("role", `is missing: "master" or "backup"`)
		return 0
	}
	role, _ := ipvs.ParseRole(f.Enum("role", "master", "master", "backup"))
	return role
}

func readGroup(f *args.Fields) netip.Addr {
	text := f.String("group", "")
	if text == "" {
		return netip.Addr{}
	}
	group, err := netip.ParseAddr(text)
	if err != nil || !group.IsMulticast() {
		f.Mistake("group", `want a multicast address such as "224.0.0.81", got %q`, text)
	}
	return group
}

// stopDaemon implements ipvs.stop_daemon("master" or "backup").
func (m *Module) stopDaemon(L *lua.LState) int {
	const what = "ipvs.stop_daemon"
	m.rejectInBatch(L, what)
	role, err := ipvs.ParseRole(object.ArgText(L, 1, what))
	if err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	raise(L, m.Host.Kernel.StopDaemon(role))
	return 0
}
