package stdlib

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// streamNoun is what messages call a TCP connection.
const streamNoun = "connection"

// tcpModule is the module tcp, for connections that can start TLS later.
type tcpModule struct {
	host   *host.Host
	dialer *socketDialer
	conns  object.Class[*stream]
}

// newTCP returns the module tcp.
func newTCP(h *host.Host, L *lua.LState, s *socketDialer) *lua.LTable {
	m := &tcpModule{host: h, dialer: s, conns: connectionClass()}
	return L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{"connect": m.connect})
}

// connectionClass is the class of connections.
func connectionClass() object.Class[*stream] {
	return object.Class[*stream]{
		Name:  streamNoun,
		Print: func(s *stream) string { return "connection to " + s.addr },
		Methods: map[string]func(*lua.LState, *stream) int{
			"send":     luaSend,
			"receive":  luaReceive,
			"expect":   luaExpect,
			"starttls": luaStartTLS,
			"close":    luaClose,
		},
	}
}

// connect implements tcp.connect(addr [, options]).
func (m *tcpModule) connect(L *lua.LState) int {
	const what = "tcp.connect"
	m.host.RequireActive(L, what)
	to, err := m.readArguments(L, what)
	if err != nil {
		return host.ReturnError(L, err)
	}
	var s *stream
	vm.Wait(L, func(ctx context.Context) { s, err = m.dialer.dialStream(ctx, to) })
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(m.conns.Object(L, s))
	return 1
}

// readArguments reads the arguments of tcp.connect, whose address may be the path of a Unix socket. For "unix:PATH" it
// returns a failure instead of raising an error, as for any host with an unknown port: a policy may try another address.
func (m *tcpModule) readArguments(L *lua.LState, what string) (dialOptions, error) {
	addr := object.ArgText(L, 1, what)
	if path, hasScheme := host.CutUnixScheme(addr); hasScheme {
		reason := fmt.Sprintf("write a Unix socket as its absolute path alone, as in %s(%.200q)", what, path)
		return dialOptions{}, &host.Failure{Cause: check.Local, Reason: reason}
	}
	if !filepath.IsAbs(addr) {
		return readDialArguments(L, what, readTCPOptions), nil
	}

	socket, err := allowedSocket(m.host, addr)
	if err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	f := args.Optional(L, 2, what)
	to := readTCPOptions(addr, f)
	to.unix = socket
	rejectNetworkOptions(f)
	f.Raise()
	return to, nil
}

func luaSend(L *lua.LState, s *stream) int {
	const what = "connection:send"
	data := object.ArgText(L, 2, what)
	timeout := argTimeout(L, 3, what)
	awaitOwnWrites(L)
	var err error
	s.use(L, what, streamNoun, func(ctx context.Context) { err = s.send(ctx, []byte(data), timeout) })
	if err != nil {
		return host.ReturnError(L, err)
	}
	work.NoteEffect(vm.Context(L))
	L.Push(lua.LTrue)
	return 1
}

func luaReceive(L *lua.LState, s *stream) int {
	const what = "connection:receive"
	find := ReadAmount(L, what)
	return s.receive(L, what, find, MaxReceived, argTimeout(L, 3, what))
}

func luaExpect(L *lua.LState, s *stream) int {
	const what = "connection:expect"
	text := object.ArgText(L, 2, what)
	if find, err := TextFinder(text, false); err == nil && L.Get(3) == lua.LNil {
		return s.receive(L, what, find, MaxReceived, defaultTimeout(L))
	}
	f := args.Optional(L, 3, what)
	timeout := readTimeout(f)
	most := f.Int("max", MaxReceived, 1, MaxReceived)
	find, err := TextFinder(text, f.Bool("re", false))
	if err != nil {
		f.Mistake("", "%v", err)
	}
	f.Raise()
	return s.receive(L, what, find, most, timeout)
}

func luaClose(L *lua.LState, s *stream) int {
	s.close()
	return 0
}

// receive returns the result of find to Lua.
func (s *stream) receive(L *lua.LState, what string, find Finder, most int, timeout time.Duration) int {
	var data string
	var err error
	s.use(L, what, streamNoun, func(ctx context.Context) { data, err = s.take(ctx, find, most, timeout) })
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(lua.LString(data))
	return 1
}
