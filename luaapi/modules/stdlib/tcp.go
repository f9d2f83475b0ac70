package stdlib

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// The module tcp gives Lua code a connection with a buffer of received data, which can start TLS later.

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

// A stream is a connection with a buffer of received data.
type stream struct {
	*socket

	// conn is the raw connection of the socket, or the TLS connection on top of it.
	conn net.Conn

	secure bool // uses TLS
	input  ReceiveBuffer
}

// take reads until find succeeds. It fails after most bytes without a result.
func (s *stream) take(ctx context.Context, find Finder, most int, timeout time.Duration) (string, error) {
	host.SetProgress(ctx, s.received)
	done := s.limit(ctx, timeout)
	defer done()
	for {
		data, isDecided, err := s.input.Cut(find, most)
		if isDecided {
			return data, err
		}
		if err := s.fill(ctx, timeout); err != nil {
			if len(s.input.Data) > 0 {
				host.SetContact(ctx, check.Mismatched)
			}
			return "", err
		}
	}
}

// received describes the data in the buffer, for messages.
func (s *stream) received() string { return s.input.Progress(s.addr) }

// fill waits for more bytes.
func (s *stream) fill(ctx context.Context, timeout time.Duration) error {
	if s.input.End != nil {
		return s.endError()
	}
	if len(s.input.Data) == cap(s.input.Data) {
		s.input.Data = slices.Grow(s.input.Data, max(512, len(s.input.Data)))
	}
	n, err := s.conn.Read(s.input.Data[len(s.input.Data):min(cap(s.input.Data), MaxReceived+1)])
	check.TranscriptOf(ctx).Received(s.input.Data[len(s.input.Data) : len(s.input.Data)+n])
	s.input.Data = s.input.Data[:len(s.input.Data)+n]
	switch {
	case n > 0:
		s.input.HasResponded = true
	case err == nil:
	case host.IsTimeout(err) && !host.IsConnectionLost(err):
		return &host.Failure{Cause: check.Timeout, Reason: fmt.Sprintf("no answer within %v; %d bytes received%s", timeout, len(s.input.Data), s.input.Quote())}
	default:
		s.input.End = err
	}
	return nil
}

// endError returns why no more data will arrive.
func (s *stream) endError() error {
	if s.wasNeglected(s.input.End) {
		return errNeglected
	}
	return s.input.EndFailure()
}

func (s *stream) send(ctx context.Context, data []byte, timeout time.Duration) error {
	host.SetProgress(ctx, s.received)
	done := s.limit(ctx, timeout)
	defer done()
	check.TranscriptOf(ctx).Sent(data)
	_, err := s.conn.Write(data)
	if s.wasNeglected(err) {
		return errNeglected
	}
	return host.NetworkFailure(err, timeout)
}

// luaStartTLS is connection:starttls [{ server_name =, verify =, roots =, ... }].
func luaStartTLS(L *lua.LState, s *stream) int {
	const what = "connection:starttls"
	f := args.Optional(L, 2, what)
	config := readTLSConfig(f, s.addr)
	timeout := readTimeout(f)
	f.Raise()
	if s.secure {
		L.RaiseError("%s: the connection already uses TLS", what)
	}
	var err error
	s.use(L, what, streamNoun, func(ctx context.Context) { err = s.startTLS(ctx, config, timeout) })
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(lua.LTrue)
	return 1
}

// A tlsConfig adds what a simulated handshake needs. InsecureSkipVerify is also set if only the name is not verified.
type tlsConfig struct {
	*tls.Config
	acceptsAny bool
}

// readTLSConfig reads TLS settings. An empty text counts as a missing one, so that a check can
// pass its own settings on.
func readTLSConfig(f *args.Fields, addr string) tlsConfig {
	set := settings.ReadTrustFields(f)
	set.ALPN = f.Strings("alpn")
	client, err := host.Of(f.State()).TLS.Client(set)
	if settings.NoteSettings(f, err) {
		return tlsConfig{}
	}
	config := client.Config()
	if config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(addr)
	}
	if config.ServerName == "" && !config.InsecureSkipVerify {
		f.Mistake("server_name", "is missing: a Unix socket has no host name to verify the certificate for")
	}
	return tlsConfig{Config: config, acceptsAny: set.InsecureSkipVerify}
}

// startTLS starts TLS on a plain connection. It fails if there is received data: that
// would look as if TLS had protected it (CVE-2011-0411).
func (s *stream) startTLS(ctx context.Context, config tlsConfig, timeout time.Duration) error {
	if len(s.input.Data) > 0 {
		return &host.Failure{Cause: check.Protocol, Reason: fmt.Sprintf("%d bytes received before the TLS handshake", len(s.input.Data))}
	}
	if c, ok := s.conn.(host.SimulatedConn); ok {
		s.secure = true
		if config.acceptsAny {
			return nil
		}
		return host.NetworkFailure(c.Handshake(), timeout)
	}
	host.SetProgress(ctx, func() string { return "connected to " + s.addr + ", no TLS handshake" })
	done := s.limit(ctx, timeout)
	defer done()
	secure := tls.Client(s.conn, config.Config)
	if err := secure.Handshake(); err != nil {
		// The state of the handshake is unknown, and whatever the script sends next would be in plain text.
		s.close()
		s.input.End = net.ErrClosed
		if s.wasNeglected(err) {
			return errNeglected
		}
		if host.IsTimeout(err) {
			return &host.Failure{Cause: check.Timeout, Reason: fmt.Sprintf("no TLS handshake within %v", timeout)}
		}
		cause, reason := check.BlameTLS(err)
		return &host.Failure{Cause: cause, Reason: reason}
	}
	check.TranscriptOf(ctx).Secured(secure)
	s.conn, s.secure = secure, true
	return nil
}
