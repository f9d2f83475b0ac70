package tlsclient

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// A Client makes TLS connections with the same settings, and follows their files. It is safe for
// concurrent use.
type Client struct {
	serverName             string
	alpn                   []string
	minVersion             uint16
	skipVerify             bool
	sources                sources
	skipName               bool
	warnBefore, failBefore time.Duration
}

// Credentials returns the last valid content of the files.
func (c *Client) Credentials() Credentials {
	now, _ := c.sources.current()
	return now
}

// Config returns a new configuration for a connection that is made now.
func (c *Client) Config() *tls.Config { return c.ConfigWith(c.Credentials()) }

// ConfigWith returns a new configuration with some credentials of the client.
func (c *Client) ConfigWith(credentials Credentials) *tls.Config {
	config := &tls.Config{
		ServerName:         c.serverName,
		InsecureSkipVerify: c.skipVerify,
		RootCAs:            credentials.roots,
		NextProtos:         c.alpn,
		MinVersion:         c.minVersion,
		CipherSuites:       cipherSuites,
		Renegotiation:      tls.RenegotiateFreelyAsClient, // IIS and Apache request client certificates that way
	}
	if credentials.own != nil {
		config.Certificates = []tls.Certificate{*credentials.own}
		// By itself, crypto/tls sends no certificate to a server that names other authorities. OpenSSL does.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return credentials.own, nil }
	}
	if c.skipName || credentials.lacking != "" {
		config.InsecureSkipVerify = true // verify does the rest
	}
	config.VerifyConnection = func(state tls.ConnectionState) error {
		_, err := c.verify(state, credentials)
		return err
	}
	return config
}

// A Conn is a connection after its handshake.
type Conn struct {
	*tls.Conn
	CertificateRequested bool        // the server requested a client certificate
	Credentials          Credentials // with which it was made
}

// Handshake performs the handshake with the server at addr and checks when its
// certificate expires.
func (c *Client) Handshake(r *check.Run, conn net.Conn, addr netip.Addr) (*Conn, error) {
	s := &Conn{Credentials: c.credentialsFor(r)}
	if err := s.Credentials.err(); err != nil {
		return nil, err
	}
	var end time.Time
	config := c.configFor(addr, s.Credentials, func(t time.Time) { end = t })
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		s.CertificateRequested = true
		return cmp.Or(s.Credentials.own, &tls.Certificate{}), nil
	}
	s.Conn = tls.Client(conn, config)
	if err := s.Handshake(); err != nil {
		return nil, Fault(r, err)
	}
	r.AddStep("TLS handshake done")
	check.TranscriptOf(r.Context).Secured(s.Conn)
	return s, c.JudgeExpiry(r, end)
}

// DriverConfig returns the configuration for a driver that performs the handshake with the
// server at addr itself. judgeExpiry checks afterwards when the certificate expires: that
// never breaks off the handshake, which servers would count as an error of this machine.
// If the client has no credentials yet, config is nil and judgeExpiry returns the reason.
func (c *Client) DriverConfig(r *check.Run, addr netip.Addr) (config *tls.Config, judgeExpiry func() error) {
	credentials := c.credentialsFor(r)
	if credentials.lacking != "" {
		return nil, credentials.err
	}
	var tooSoon error
	config = c.configFor(addr, credentials, func(end time.Time) { tooSoon = c.JudgeExpiry(r, end) })
	return config, func() error { return tooSoon }
}

// credentialsFor returns the credentials for a run, and notes in it if they are not those of the files.
func (c *Client) credentialsFor(r *check.Run) Credentials {
	now, stale := c.sources.current()
	if stale != nil && now.lacking == "" {
		r.AddStep("uses the previous certificates: %s", textfmt.OneLine(stale.Error()))
	}
	return now
}

// configFor returns the configuration for a connection to the server at addr. Once the server's
// certificate is accepted, the handshake tells accepted when it expires.
func (c *Client) configFor(addr netip.Addr, credentials Credentials, accepted func(end time.Time)) *tls.Config {
	config := c.ConfigWith(credentials)
	if config.ServerName == "" {
		config.ServerName = addr.Unmap().WithZone("").String()
	}
	config.VerifyConnection = func(state tls.ConnectionState) (err error) {
		state.VerifiedChains, err = c.verify(state, credentials)
		if err == nil {
			accepted(ends(state))
		}
		return err
	}
	return config
}

// Fault is [check.TLSFault]. If the certificate was rejected, it adds its expiry to the result.
func Fault(r *check.Run, err error) error {
	var cert *tls.CertificateVerificationError
	if errors.As(err, &cert) {
		r.Expires = cert.UnverifiedCertificates[0].NotAfter
	}
	return check.TLSFault(err)
}

// ends returns when the certificate of the server expires. If it is verified, the first
// certificate of its chain to expire counts, and of several chains the one that is
// valid longest.
func ends(state tls.ConnectionState) time.Time {
	var last time.Time
	for _, chain := range state.VerifiedChains {
		first := chain[0].NotAfter
		for _, cert := range chain {
			if cert.NotAfter.Before(first) {
				first = cert.NotAfter
			}
		}
		if first.After(last) {
			last = first
		}
	}
	if last.IsZero() {
		return state.PeerCertificates[0].NotAfter
	}
	return last
}

// JudgeExpiry adds the expiry of a certificate to the result, and fails or degrades
// the run if that is too soon.
func (c *Client) JudgeExpiry(r *check.Run, end time.Time) error {
	r.Expires = end
	left := time.Until(end)
	text := fmt.Sprintf("certificate expires %s, in %s", end.UTC().Format("2006-01-02 15:04 MST"), inDays(left))
	switch {
	case c.failBefore > 0 && left < c.failBefore:
		return check.Faultf(check.TLS, "%s, want more than %s", text, inDays(c.failBefore))
	case c.warnBefore > 0 && left < c.warnBefore:
		r.Degrade(check.TLS, "%s", text)
	}
	return nil
}

// AwaitAccepted waits until the server has accepted or rejected our certificate, or
// the lack of one. With TLS 1.3 it does so only after the handshake is complete for us
// (RFC 8446, 4.4.2.4): it sends an alert, or responds to the end of our stream.
func (s *Conn) AwaitAccepted(r *check.Run) error {
	if err := s.CloseWrite(); err != nil {
		return check.ProtocolFault("TLS", err)
	}
	n, err := s.Read(make([]byte, 1))
	if n == 0 && err != nil && !check.IsEOF(err) {
		return check.ProtocolFault("TLS", err)
	}
	r.AddStep("client certificate accepted")
	return nil
}

// inDays returns a time in days if it is two days or more.
func inDays(d time.Duration) string {
	const day = 24 * time.Hour
	if d >= 2*day {
		return fmt.Sprintf("%d days", d/day)
	}
	return textfmt.ShortDuration(d.Round(time.Minute))
}

// JudgeReply judges the certificate of a simulated server. A nil client uses no TLS.
func (c *Client) JudgeReply(r *check.Run, a check.Reply) error {
	if c == nil || a.Expires.IsZero() {
		return nil
	}
	if err := a.Expired(); err != nil && !c.skipVerify {
		return err
	}
	return c.JudgeExpiry(r, a.Expires)
}
