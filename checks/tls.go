package checks

import (
	"context"
	"crypto/tls"
	"errors"
	"net/netip"
	"slices"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/checks/tlsclient"
)

// Handshake holds the settings of a TLS check. Use [NewHandshake] to make a check of it.
type Handshake struct {
	connect.Route         // where to connect
	tlsclient.TLSSettings // how, and which certificates are accepted

	Proxy connect.ProxyProtocol // the PROXY header, sent before the handshake
	Steps []Step                // exchanges over TLS
}

// A HandshakeCheck passes when the TLS handshake succeeds, the certificate of the server is accepted, and all steps are
// done. If ALPN protocols are set, the server must choose one of them. Use [NewHandshake].
type HandshakeCheck struct {
	settings Handshake
	client   *tlsclient.Client
}

// NewHandshake makes a check from its settings. The error lists every mistake, each on a line of its own that begins
// with the name of the setting in a policy.
func NewHandshake(settings Handshake) (*HandshakeCheck, error) {
	err := errors.Join(settings.Route.Mistakes(), tlsclient.Mistakes(settings.TLSSettings), settings.Proxy.Mistake())
	if err != nil {
		return nil, err
	}
	settings.TLSSettings = tlsclient.Clone(settings.TLSSettings)
	settings.Steps = slices.Clone(settings.Steps)
	return &HandshakeCheck{settings: settings, client: tlsclient.NewClient(settings.TLSSettings)}, nil
}

// String returns the identity of the check.
func (c *HandshakeCheck) String() string { return c.describe(new(check.Identity)) }

// Label returns the identity in the form for people; see [check.Identity.IsLabel].
func (c *HandshakeCheck) Label() string { return c.describe(&check.Identity{IsLabel: true}) }

func (c *HandshakeCheck) describe(id *check.Identity) string {
	id.Word("tls")
	connect.AddRoute(id, c.settings.Route)
	id.Field("proxy_protocol", string(c.settings.Proxy))
	tlsclient.AddSettings(id, c.settings.TLSSettings)
	addSteps(id, c.settings.Steps)
	return id.String()
}

// Check implements [Check].
func (c *HandshakeCheck) Check(ctx context.Context, t check.Target) check.Result {
	r := check.Start(ctx)
	return r.Result(c.run(r, t))
}

func (c *HandshakeCheck) run(r *check.Run, t check.Target) error {
	conn, closeConn, err := connect.Dial(r, c.settings.Route, t)
	if err != nil {
		return err
	}
	defer closeConn()
	if err := connect.SendProxyHeader(r, conn, c.settings.Proxy); err != nil {
		return err
	}
	tlsConn, err := c.client.Handshake(r, conn, c.settings.Route.Address(t).Addr())
	if err != nil {
		return err
	}
	state := tlsConn.ConnectionState()
	if len(c.settings.ALPN) > 0 && state.NegotiatedProtocol == "" {
		return check.Faultf(check.TLS, "ALPN: the server chose none of %q", c.settings.ALPN)
	}
	if len(c.settings.Steps) > 0 {
		session := TCP{Route: c.settings.Route}.newStepsSession(c.settings.Steps)
		defer session.Free()
		session.transcript = check.TranscriptOf(r.Context)
		return poller.RunSession(r, tlsConn, session, c.settings.Route.Address(t))
	}
	if tlsConn.CertificateRequested && state.Version >= tls.VersionTLS13 {
		// With TLS 1.3, a server rejects a client's certificate only after the handshake.
		return tlsConn.AwaitAccepted(r)
	}
	return nil
}

// Asks returns the address that a check of a server connects to.
func (c *HandshakeCheck) Asks(server netip.AddrPort) netip.AddrPort {
	return c.settings.Route.Asks(server)
}

// Simulate implements [check.Simulator].
func (c *HandshakeCheck) Simulate(ctx context.Context, t check.Target, reply check.Reply) check.Result {
	r, err := reply.Connect(ctx)
	if err != nil {
		return r.Failed(err)
	}
	if err := c.client.JudgeReply(r, reply); err != nil {
		return r.Failed(err)
	}
	err = judgeText(r, TCP{Steps: c.settings.Steps}, t, reply.Text)
	return r.Result(err)
}
