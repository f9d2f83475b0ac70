package stdlib

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/tlsclient"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// The module tls opens connections that use TLS from the start, and inspects the certificates of servers.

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

// A TLSCertificate is the result of tls.inspect.
type TLSCertificate struct {
	Subject, Issuer string      // such as "CN=www.example.org,O=Example"
	Names           *lua.LTable // names and addresses that it is for
	Serial          string      // hexadecimal
	SHA256          string      // of the whole certificate, hexadecimal
	NotBefore       float64     // seconds since 1970
	NotAfter        float64
	DaysLeft        float64    // negative once it has expired
	Valid           bool       // it is for this server, not expired, and from a trusted authority
	Problem         lua.LValue // why it is not valid; nil if it is
	Version         string     // of TLS: "1.3"
	ALPN            string     // the chosen protocol, or ""
}

// inspect implements tls.inspect(addr [, options]), which returns the server's certificate,
// valid or not.
func (m *tlsModule) inspect(L *lua.LState) int {
	const what = "tls.inspect"
	m.host.RequireActive(L, what)
	f := args.Optional(L, 2, what)
	if f.Has("verify") {
		f.Mistake("verify", "%s accepts any certificate, and reports in valid and problem whether it is good", what)
	}
	to := readTCPOptions(argAddress(L, what), f)
	config := readTLSConfig(f, to.addr)
	f.Raise()
	if m.host.Mocks != nil {
		return inspectSimulated(L, m.host.Mocks, to, config.ServerName)
	}
	name := config.ServerName
	if !f.Bool("verify_name", true) {
		name = ""
	}
	var state *tls.ConnectionState
	var problem, err error
	vm.Wait(L, func(ctx context.Context) {
		state, err = m.handshake(ctx, to, config)
		if state != nil {
			_, problem = tlsclient.VerifyChain(*state, config.RootCAs, name)
		}
	})
	if state == nil {
		return host.ReturnError(L, err)
	}
	L.Push(object.View(L, "certificate", certificateOf(L, state, problem)))
	return 1
}

// handshake returns the state of the TLS connection once the server has sent its
// certificate, even if the handshake fails after that.
func (m *tlsModule) handshake(ctx context.Context, to dialOptions, config tlsConfig) (state *tls.ConnectionState, err error) {
	config.Config = config.Clone()
	config.InsecureSkipVerify = true
	config.VerifyConnection = func(s tls.ConnectionState) error {
		state = &s
		return nil
	}
	s, err := m.dialer.dialStream(ctx, to)
	if err != nil {
		return nil, err
	}
	defer s.close()
	err = s.startTLS(ctx, config, to.timeout)
	return state, err
}

func certificateOf(L *lua.LState, state *tls.ConnectionState, problem error) TLSCertificate {
	cert := state.PeerCertificates[0]
	sum := sha256.Sum256(cert.Raw)
	names := object.TextList(L, cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		names.Append(lua.LString(ip.String()))
	}
	c := TLSCertificate{
		Subject: cert.Subject.String(), Issuer: cert.Issuer.String(), Names: names,
		Serial: hex.EncodeToString(cert.SerialNumber.Bytes()), SHA256: hex.EncodeToString(sum[:]),
		NotBefore: float64(cert.NotBefore.Unix()), NotAfter: float64(cert.NotAfter.Unix()),
		DaysLeft: time.Until(cert.NotAfter).Hours() / 24,
		Valid:    problem == nil, Problem: lua.LNil,
		Version: strings.TrimPrefix(tls.VersionName(state.Version), "TLS "), ALPN: state.NegotiatedProtocol,
	}
	if problem != nil {
		c.Problem = lua.LString(textfmt.OneLine(problem.Error()))
	}
	return c
}
