package stdlib

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
)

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
