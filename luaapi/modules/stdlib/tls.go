package stdlib

import (
	"context"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// tlsModule is the module tls, for connections that use TLS from the start.
type tlsModule struct {
	host   *host.Host
	dialer *socketDialer
	conns  object.Class[*stream]
}

// newTLS returns the module tls.
func newTLS(h *host.Host, L *lua.LState, s *socketDialer) *lua.LTable {
	m := &tlsModule{host: h, dialer: s, conns: connectionClass()}
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{"connect": m.connect, "inspect": m.inspect})
}

// connect implements tls.connect(addr [, options]).
func (m *tlsModule) connect(L *lua.LState) int {
	const what = "tls.connect"
	m.host.RequireActive(L, what)
	f := args.Optional(L, 2, what)
	to := readTCPOptions(argAddress(L, what), f)
	config := readTLSConfig(f, to.addr)
	f.Raise()
	var s *stream
	var err error
	vm.Wait(L, func(ctx context.Context) {
		s, err = m.dialer.dialStream(ctx, to)
		if err != nil {
			return
		}
		err = s.startTLS(ctx, config, to.timeout)
		if err != nil {
			s.close()
		}
	})
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(m.conns.Object(L, s))
	return 1
}
