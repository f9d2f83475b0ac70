package stdlib

import (
	"context"
	"fmt"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// maxDatagram is the size of the largest datagram (RFC 768).
const maxDatagram = 64<<10 - 1

// A datagramSocket is a UDP socket that is connected to one server.
type datagramSocket struct{ *socket }

// datagramNoun is what messages call a UDP socket.
const datagramNoun = "socket"

// udpModule is the module udp.
type udpModule struct {
	host   *host.Host
	dialer *socketDialer
	class  object.Class[*datagramSocket]
}

// newUDP returns the module udp.
func newUDP(h *host.Host, L *lua.LState, s *socketDialer) *lua.LTable {
	m := &udpModule{host: h, dialer: s}
	m.class = object.Class[*datagramSocket]{
		Name:  datagramNoun,
		Print: func(s *datagramSocket) string { return "socket to " + s.addr },
		Methods: map[string]func(*lua.LState, *datagramSocket) int{
			"send":    luaSendDatagram,
			"receive": luaReceiveDatagram,
			"close": func(_ *lua.LState, s *datagramSocket) int {
				s.close()
				return 0
			},
		},
	}
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{"connect": m.connect})
}

// connect implements udp.connect(addr [, options]).
func (m *udpModule) connect(L *lua.LState) int {
	const what = "udp.connect"
	m.host.RequireActive(L, what)
	to := readDialArguments(L, what, readDialOptions)
	s := &datagramSocket{}
	var err error
	vm.Wait(L, func(ctx context.Context) { s.socket, err = m.dialer.dial(ctx, "udp", to) })
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(m.class.Object(L, s))
	return 1
}

func luaSendDatagram(L *lua.LState, s *datagramSocket) int {
	const what = "socket:send"
	data := []byte(object.ArgText(L, 2, what))
	if len(data) > maxDatagram {
		L.RaiseError("%s: %d bytes do not fit in a datagram; the limit is %d", what, len(data), maxDatagram)
	}
	timeout := argTimeout(L, 3, what)
	awaitOwnWrites(L)
	var err error
	s.use(L, what, datagramNoun, func(ctx context.Context) {
		done := s.limit(ctx, timeout)
		defer done()
		check.TranscriptOf(ctx).Sent(data)
		_, err = s.raw.Write(data)
	})
	if err != nil {
		return host.ReturnError(L, host.NetworkFailure(err, timeout))
	}
	work.NoteEffect(vm.Context(L))
	L.Push(lua.LTrue)
	return 1
}

func luaReceiveDatagram(L *lua.LState, s *datagramSocket) int {
	const what = "socket:receive"
	f := args.Optional(L, 2, what)
	timeout := readTimeout(f)
	most := f.Int("max", maxDatagram, 1, maxDatagram)
	f.Raise()
	var data string
	var err error
	s.use(L, what, datagramNoun, func(ctx context.Context) { data, err = s.receive(ctx, most, timeout) })
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(lua.LString(data))
	return 1
}

// datagrams has buffers of one byte more than the largest datagram.
var datagrams = sync.Pool{New: func() any { return new([maxDatagram + 1]byte) }}

// receive waits for one datagram of at most most bytes.
func (s *datagramSocket) receive(ctx context.Context, most int, timeout time.Duration) (string, error) {
	host.SetProgress(ctx, func() string { return "no response from " + s.addr })
	done := s.limit(ctx, timeout)
	defer done()
	buf := datagrams.Get().(*[maxDatagram + 1]byte)
	defer datagrams.Put(buf)
	n, err := s.raw.Read(buf[:most+1])
	check.TranscriptOf(ctx).Received(buf[:n])
	switch {
	case err != nil:
		return "", host.NetworkFailure(err, timeout)
	case n > most:
		return "", &host.Failure{Cause: check.Protocol, Reason: fmt.Sprintf("a datagram of more than %d bytes received, which is the limit", most)}
	}
	return string(buf[:n]), nil
}
