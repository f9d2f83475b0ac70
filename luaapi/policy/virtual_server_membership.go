package policy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/pool/discovery"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/sourcelib"
)

// An invalidChange is the error of a request that contradicts the declarations of the policy, and so can never succeed.
type invalidChange struct{ error }

func (e invalidChange) Unwrap() error { return e.error }

// memberDeclarer returns the function with which the engine declares a server that joins a virtual server at run time,
// through service discovery, vs:add or an operator command. The server gets the defaults of the virtual server.
//
// Even the proxy takes a server of the other address family only if the virtual server declares one. Code that adds both
// addresses of a dual-stack machine relies on one being refused, and would otherwise put the machine in rotation twice.
func memberDeclarer(rt *runtime, d *declaredService, defaults serverDefaults) func(model.DynamicServer) (model.Server, error) {
	spec := d.service.Spec
	takesBothFamilies := slices.ContainsFunc(d.servers, (*realServer).mixesFamilies)
	return func(m model.DynamicServer) (model.Server, error) {
		dest := defaults.dest
		dest.Addr = m.Addr
		dest.Weight = m.Weight
		dest = settings.ForwardLocally(dest, spec.ServiceKey)

		rs := &realServer{
			rt:                   rt,
			hasService:           true,
			hasJoined:            true,
			service:              spec.ServiceKey,
			name:                 cmp.Or(m.Name, m.Addr.String()),
			dest:                 dest,
			listedTagsAtCreation: m.Tags,
		}
		err := rt.validateDestination(dest, spec)
		if err == nil && rs.mixesFamilies() && !takesBothFamilies {
			err = fmt.Errorf("%v is not of the address family of %v; declare such a server with real_server",
				m.Addr, spec.ServiceKey)
		}
		err = errors.Join(err, validateServerPort(dest, spec))
		if err != nil {
			err = invalidChange{err}
		}
		return defaults.server(rs), err
	}
}

func (rs *realServer) mixesFamilies() bool { return ipvs.MixesFamilies(rs.service, rs.dest) }

// hasOtherFamilyThan is false for a server without a valid address.
func (rs *realServer) hasOtherFamilyThan(service ipvs.ServiceKey) bool {
	return rs.dest.Addr.IsValid() && ipvs.FamilyOf(rs.dest.Addr.Addr()) != service.Family
}

// addServer implements vs:add(ADDR [, {...}]), which returns the new server, or nil and an error message. For a host
// name it adds one server for each address, and returns the first.
func addServer(L *lua.LState, vs *virtualServer) int {
	vs.rt.RequireActive(L, "add")
	entry := readAddArguments(L, vs.rt)

	var members []model.DynamicServer
	add := func(ctx context.Context) (err error) {
		members, err = vs.resolve(ctx, entry)
		for _, m := range members {
			addErr := vs.rt.Handle.Add(ctx, vs.key, m)
			err = errors.Join(err, addErr)
		}
		return err
	}
	firstAdded := func() lua.LValue {
		// Inside a policy function, vs shows a snapshot from before the server was added.
		live := &virtualServer{rt: vs.rt, key: vs.key}
		sv := live.Current(L).Server(members[0].Addr)
		if sv == nil {
			// Something else has already removed the server again.
			return lua.LNil
		}
		return live.server(L, sv)
	}
	return vs.change(L, "add", add, firstAdded)
}

// readAddArguments reads the arguments of vs:add. It raises a Lua error if they are invalid.
func readAddArguments(L *lua.LState, rt *runtime) discovery.Entry {
	entry, err := discovery.ParseEntry(lua.LVAsString(L.Get(2)))
	isHostAndPort := err == nil && entry.Host != "" && entry.Addr.Port() != 0
	if !isHostAndPort {
		addr := serverArgument(L, rt, "add")
		entry = discovery.Entry{DynamicServer: model.DynamicServer{Addr: addr}}
	}

	f := args.Optional(L, 3, "add")
	entry.Name = f.String("name", "")
	entry.Weight = f.Int("weight", 1, 0, math.MaxInt32)
	entry.AtOnce = f.Bool("at_once", false)
	entry.AdminState, err = discovery.ParseState(f.String("state", ""))
	if err != nil {
		f.Mistake("state", "%v", err)
	}
	entry.Tags = sourcelib.ReadTags(f)
	f.Raise()
	return entry
}

// resolve returns the servers that an entry stands for, looking up its host name if it has one. It returns at least one
// server, or an error.
func (vs *virtualServer) resolve(ctx context.Context, entry discovery.Entry) ([]model.DynamicServer, error) {
	if entry.Host == "" {
		return []model.DynamicServer{entry.DynamicServer}, nil
	}
	if vs.rt.Mocks != nil {
		return nil, fmt.Errorf("%s: tests resolve no names; add an address", entry.Host)
	}

	entries := discovery.Entries{List: []discovery.Entry{entry}, Names: discovery.Names{Family: vs.key.Family, Once: true}}
	listing := entries.Resolve(ctx)
	if len(listing.Members) == 0 {
		reasons := strings.Join(listing.Skipped, "; ")
		return nil, errors.New(cmp.Or(reasons, entry.Host+" has no address"))
	}
	return listing.Members, nil
}

// removeServer implements vs:remove(SERVER), where SERVER is a server object, an address or a name. The Lua method
// returns true, or nil and an error message.
func removeServer(L *lua.LState, vs *virtualServer) int {
	vs.rt.RequireActive(L, "remove")
	addrs := vs.addressesOf(L, "remove")
	if len(addrs) == 0 {
		return host.ReturnError(L, fmt.Errorf("%v has no server named %s", vs.key, args.Show(L.Get(2))))
	}

	view := vs.Current(L)
	remove := func(ctx context.Context) (err error) {
		for _, addr := range addrs {
			removeErr := vs.rt.Handle.Remove(ctx, vs.key, addr)
			sv := view.Server(addr)
			isDeclared := sv != nil && sv.Origin == ""
			if removeErr != nil && isDeclared {
				removeErr = invalidChange{removeErr}
			}
			err = errors.Join(err, removeErr)
		}
		return err
	}
	return vs.change(L, "remove", remove, func() lua.LValue { return lua.LTrue })
}

// change completes a Lua method that asks the engine for a change. It runs request without the VM lock, pushes the
// results of the method, and returns their number. The results are the value of onSuccess, or nil and an error message.
// If the policy is not active, change raises a Lua error instead.
func (vs *virtualServer) change(
	L *lua.LState, method string, request func(context.Context) error, onSuccess func() lua.LValue,
) int {
	var err error
	vm.Wait(L, func(ctx context.Context) { err = request(ctx) })
	if errors.Is(err, model.ErrNotInForce) {
		L.RaiseError("virtual_server %v: %s: %v", vs.key, method, err)
	}
	if _, isInvalid := errors.AsType[invalidChange](err); isInvalid {
		return misuse.Refuse(L, method, err)
	}
	if err != nil {
		L.Push(lua.LNil)
		L.Push(lua.LString(err.Error()))
		return 2
	}
	L.Push(onSuccess())
	return 1
}

// serverArgument returns the address in the first argument of a Lua method, which is a server object or a string. That
// argument has index 2, after the receiver. Any other value raises a Lua error.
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

// validateServerPort returns an error if a virtual server cannot forward packets to the port of a real server. Direct
// routing and tunnels cannot rewrite the port, and port 0 is valid only in a virtual server for all ports.
func validateServerPort(dest ipvs.Destination, service ipvs.Service) error {
	if service.FWMark > 0 || dest.Addr.Port() == service.Addr.Port() {
		return nil
	}
	switch {
	case dest.Forward == ipvs.Direct || dest.Forward == ipvs.Tunnel:
		return fmt.Errorf("real_server %s: forward = %q leaves the port of a packet as it is, "+
			"and the virtual server's is %d", dest.Addr, dest.Forward, service.Addr.Port())
	case dest.Addr.Port() == 0:
		return fmt.Errorf("real_server %s: port 0 stands for the virtual server's port, "+
			"and is for one of all ports; write port %d", dest.Addr, service.Addr.Port())
	}
	return nil
}
