package simulate

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
)

// A clientConnection is what t:connect returns.
type clientConnection struct {
	*connection
	clients *clients
	server  string // its name, or else its address
}

func connectionClass() object.Class[clientConnection] {
	return object.Class[clientConnection]{
		Name:    "connection",
		Print:   func(c clientConnection) string { return "connection to " + c.title },
		Methods: map[string]func(*lua.LState, clientConnection) int{"close": closeConnection},
		Fields: map[string]func(*lua.LState, clientConnection) lua.LValue{
			"server": func(_ *lua.LState, c clientConnection) lua.LValue { return lua.LString(c.server) },
			"cut":    func(_ *lua.LState, c clientConnection) lua.LValue { return lua.LBool(c.clients.isCut(c.connection)) },
		},
	}
}

func closeConnection(_ *lua.LState, c clientConnection) int {
	c.clients.close(c.connection)
	return 0
}

var errNoHolder = errors.New("no director holds the VIP")

// connect implements t:connect(SERVICE [, { server = }]).
func connect(L *lua.LState, t *test) int {
	const what = "t:connect"
	name := object.ArgText(L, 2, what)
	f := args.Optional(L, 3, what)
	wanted := f.String("server", "")
	f.Raise()

	s, key, err := t.lb().findService(name)
	raise(L, what, err)
	serving := t.serving(key)
	if len(serving) == 0 {
		return raise(L, what, errNoHolder)
	}
	via := serving[0]
	names := map[netip.AddrPort]string{}
	for _, srv := range via.standings(s, key) {
		names[netip.MustParseAddrPort(srv.addr)] = cmp.Or(srv.name, srv.addr)
	}

	candidates := slices.DeleteFunc(via.kernel.destinations(key), func(d ipvs.DestinationEntry) bool {
		isWanted := slices.Contains([]string{"", names[d.Addr], d.Addr.String()}, wanted)
		return d.Weight == 0 || !isWanted
	})
	if len(candidates) == 0 {
		return raise(L, what, fmt.Errorf("%s has %s in rotation after %v", s.Name, strings.TrimSpace("no server "+wanted), t.played()))
	}
	load := func(d ipvs.DestinationEntry) float64 { return float64(d.Active) / float64(d.Weight) }
	addr := slices.MinFunc(candidates, func(a, b ipvs.DestinationEntry) int { return cmp.Compare(load(a), load(b)) }).Addr

	title := names[addr] + " in " + s.Name
	t.add("test: a client connects to %s", title)
	conn := t.clients.connect(via, place{key, addr}, title)
	L.Push(t.connectionObjects.Object(L, clientConnection{conn, &t.clients, names[addr]}))
	return 1
}
