package checks

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net/netip"
	"slices"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/checks/tlsclient"
	"luavs/checks/transcript"
)

// Handshake holds the settings of a TLS check. Use [NewHandshake] to make a check of
// it.
type Handshake struct {
	connect.Route         // where to connect
	tlsclient.TLSSettings // how, and which certificates are accepted

	Proxy connect.ProxyProtocol // the PROXY header, sent before the handshake
	Steps []Step                // exchanges over TLS
}

// A HandshakeCheck passes when the TLS handshake succeeds, the certificate of the
// server is accepted, and all steps are done. If ALPN protocols are set, the server
// must choose one of them. Use [NewHandshake].
type HandshakeCheck struct {
	set    Handshake
	client *tlsclient.Client
}

// NewHandshake makes a check from its settings. The error lists every mistake, each on
// a line of its own that begins with the name of the setting in a policy.
func NewHandshake(set Handshake) (*HandshakeCheck, error) {
	err := errors.Join(set.Route.Mistakes(), tlsclient.Mistakes(set.TLSSettings), set.Proxy.Mistake())
	if err != nil {
		return nil, err
	}
	set.TLSSettings, set.Steps = tlsclient.Clone(set.TLSSettings), slices.Clone(set.Steps)
	return &HandshakeCheck{set, tlsclient.NewClient(set.TLSSettings)}, nil
}

// String returns the identity of the check.
func (c *HandshakeCheck) String() string { return c.describe(new(check.Identity)) }

// Label returns the identity in the form for people; see [check.Identity.IsLabel].
func (c *HandshakeCheck) Label() string { return c.describe(&check.Identity{IsLabel: true}) }

func (c *HandshakeCheck) describe(id *check.Identity) string {
	id.Word("tls")
	connect.AddRoute(id, c.set.Route)
	id.Field("proxy_protocol", string(c.set.Proxy))
	tlsclient.AddSettings(id, c.set.TLSSettings)
	addSteps(id, c.set.Steps)
	return id.String()
}

// Check implements [Check].
func (c *HandshakeCheck) Check(ctx context.Context, t check.Target) check.Result {
	r := check.Start(ctx)
	return r.Result(c.run(r, t))
}

func (c *HandshakeCheck) run(r *check.Run, t check.Target) error {
	conn, closeConn, err := connect.Dial(r, c.set.Route, t)
	if err != nil {
		return err
	}
	defer closeConn()
	if err := connect.SendProxyHeader(r, conn, c.set.Proxy); err != nil {
		return err
	}
	s, err := c.client.Handshake(r, conn, c.set.Route.Address(t).Addr())
	if err != nil {
		return err
	}
	state := s.ConnectionState()
	if len(c.set.ALPN) > 0 && state.NegotiatedProtocol == "" {
		return check.Faultf(check.TLS, "ALPN: the server chose none of %q", c.set.ALPN)
	}
	if len(c.set.Steps) > 0 {
		d := newStepsSession(c.set.Route, "", c.set.Steps)
		defer d.Free()
		d.shown = transcript.From(r.Context)
		return poller.RunSession(r, s, d, c.set.Route.Address(t))
	}
	if s.CertificateRequested && state.Version >= tls.VersionTLS13 {
		return s.AwaitAccepted(r)
	}
	return nil
}

// Asks returns the address that a check of a server connects to.
func (c *HandshakeCheck) Asks(server netip.AddrPort) netip.AddrPort { return c.set.Route.Asks(server) }

// Simulate implements [check.Simulator].
func (c *HandshakeCheck) Simulate(ctx context.Context, t check.Target, a check.Reply) check.Result {
	r, err := a.Start(ctx)
	if err != nil {
		return r.Failed(err)
	}
	return r.Result(cmp.Or(c.client.JudgeReply(r, a), judgeText(r, TCP{Steps: c.set.Steps}, t, a.Text)))
}
