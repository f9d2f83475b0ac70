package luaapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/source"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/sources"
	"luavs/luaapi/settings"
	"luavs/luaapi/vm"
)

// memberDeclarer returns the function that declares servers which a source lists or
// code adds later. They have the defaults of their virtual server.
func (ld *loader) memberDeclarer(spec ipvs.Service, defaults serverDefaults) func(engine.Member) (engine.Server, error) {
	rt := ld.rt
	return func(m engine.Member) (engine.Server, error) {
		dest := defaults.dest
		dest.Addr, dest.Weight = m.Addr, m.Weight
		dest = settings.ForwardLocally(dest, spec.ServiceKey)
		rs := &realServer{rt: rt, adopted: true, service: spec.ServiceKey, name: cmp.Or(m.Name, m.Addr.String()), dest: dest, listed: m.Tags}
		return defaults.server(rs), errors.Join(rt.checkDestination(dest, spec), checkPort(dest, spec))
	}
}

// addServer implements vs:add(ADDR [, {...}]). It returns the server, or nil and a reason. A host name
// adds a server for each of its addresses, and the first is returned.
func addServer(L *lua.LState, vs *virtualServer) int {
	vs.rt.RequireActive(L, "add")
	entry := addedEntry(L, vs.rt)
	var members []engine.Member
	add := func(ctx context.Context) (err error) {
		members, err = vs.resolve(ctx, entry)
		for _, m := range members {
			err = errors.Join(err, vs.rt.Handle.Add(ctx, vs.key, m))
		}
		return err
	}
	return vs.change(L, "add", add, func() lua.LValue {
		now := &virtualServer{rt: vs.rt, key: vs.key}
		if sv := now.current(L).Server(members[0].Addr); sv != nil {
			return now.server(L, sv)
		}
		return lua.LNil // it has been removed since
	})
}

// addedEntry reads the arguments of vs:add.
func addedEntry(L *lua.LState, rt *runtime) source.Entry {
	entry, err := source.ParseEntry(lua.LVAsString(L.Get(2)))
	if err != nil || entry.Host == "" || entry.Addr.Port() == 0 {
		entry = source.Entry{Member: engine.Member{Addr: serverArgument(L, rt, "add")}}
	}
	f := args.Optional(L, 3, "add")
	entry.Name = f.String("name", "")
	entry.Weight = f.Int("weight", 1, 0, math.MaxInt32)
	entry.AtOnce = f.Bool("at_once", false)
	if entry.Mark, err = source.ParseState(f.String("state", "")); err != nil {
		f.Mistake("state", "%v", err)
	}
	if entry.Tags, err = source.ParseTags(sources.PlainTags(f.Value("tags"))); err != nil {
		f.Mistake("tags", "%v", err)
	}
	f.Raise()
	return entry
}

// resolve returns the servers that an entry stands for: at least one, or else an error.
func (vs *virtualServer) resolve(ctx context.Context, entry source.Entry) ([]engine.Member, error) {
	switch {
	case entry.Host == "":
		return []engine.Member{entry.Member}, nil
	case vs.rt.World != nil:
		return nil, fmt.Errorf("%s: tests resolve no names; add an address", entry.Host)
	}
	listing := source.Entries{List: []source.Entry{entry}, Names: source.Names{Family: vs.key.Family}}.Resolve(ctx)
	if len(listing.Members) == 0 {
		return nil, errors.New(cmp.Or(strings.Join(listing.Skipped, "; "), entry.Host+" has no address"))
	}
	return listing.Members, nil
}

// removeServer implements vs:remove(ADDR, NAME or server). It returns true, or nil and a reason.
func removeServer(L *lua.LState, vs *virtualServer) int {
	vs.rt.RequireActive(L, "remove")
	addrs := vs.addressesOf(L, "remove")
	if len(addrs) == 0 {
		return host.ReturnError(L, fmt.Errorf("%v has no server named %s", vs.key, args.Show(L.Get(2))))
	}
	remove := func(ctx context.Context) (err error) {
		for _, addr := range addrs {
			err = errors.Join(err, vs.rt.Handle.Remove(ctx, vs.key, addr))
		}
		return err
	}
	return vs.change(L, "remove", remove, func() lua.LValue { return lua.LTrue })
}

// change has the engine change the virtual server. It returns the value of done to
// Lua, or nil and a reason.
func (vs *virtualServer) change(L *lua.LState, what string, request func(context.Context) error, done func() lua.LValue) int {
	var err error
	vm.Wait(L, func(ctx context.Context) { err = request(ctx) })
	switch {
	case errors.Is(err, engine.ErrNotInForce):
		L.RaiseError("virtual_server %v: %s: %v", vs.key, what, err)
	case err != nil:
		L.Push(lua.LNil)
		L.Push(lua.LString(err.Error()))
		return 2
	}
	L.Push(done())
	return 1
}

// serverArgument returns the address of a method's first argument, a server or an address.
func serverArgument(L *lua.LState, rt *runtime, method string) netip.AddrPort {
	if rs, ok := rt.objects.servers.Value(L.Get(2)); ok {
		return rs.dest.Addr
	}
	text, ok := L.Get(2).(lua.LString)
	if !ok {
		L.RaiseError(`%s: want an address and port such as "192.168.0.1:80", got %s`, method, args.Show(L.Get(2)))
	}
	addr, err := settings.ParseServer(string(text))
	if err != nil {
		L.RaiseError("%s: %v", method, err)
	}
	return addr
}

// checkPort returns an error if the virtual server cannot forward to the server's port.
func checkPort(d ipvs.Destination, of ipvs.Service) error {
	if of.FWMark > 0 || d.Addr.Port() == of.Addr.Port() {
		return nil
	}
	switch {
	case d.Forward == ipvs.Direct || d.Forward == ipvs.Tunnel:
		return fmt.Errorf("real_server %s: forward = %q leaves the port of a packet as it is, and the virtual server's is %d",
			d.Addr, d.Forward, of.Addr.Port())
	case d.Addr.Port() == 0:
		return fmt.Errorf("real_server %s: port 0 stands for the virtual server's port, and is for one of all ports; write port %d",
			d.Addr, of.Addr.Port())
	}
	return nil
}
