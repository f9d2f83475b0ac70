package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"luavs/checks/credential"
	"luavs/engine/admin"
	"luavs/engine/model"
)

// APIConfig says where the daemon serves the HTTP API to holders of keys.
type APIConfig struct {
	Addr        netip.AddrPort // zero: nowhere
	Certificate string         // path of a PEM file; empty: no TLS
	Key         string         // path of a PEM file; empty: it is in Certificate
}

// Validate returns an error if the settings are incomplete, or would let keys cross a network in clear text.
func (c APIConfig) Validate() error {
	switch {
	case c.Key != "" && c.Certificate == "":
		return errors.New("--api-key is the private key of a certificate, and needs --api-certificate")
	case c.Certificate != "" && !c.Addr.IsValid():
		return errors.New("--api-certificate needs --api")
	case c.Addr.IsValid() && !c.Addr.Addr().IsLoopback() && c.Certificate == "":
		return fmt.Errorf("--api %v is not on loopback, so it needs TLS: add --api-certificate and --api-key", c.Addr)
	}
	return nil
}

// An apiPort is the listener of the API. Its zero value serves nothing.
type apiPort struct {
	listener net.Listener
	pair     *credential.Pair // nil: no TLS
}

func openAPI(c APIConfig) (port apiPort, err error) {
	if err := c.Validate(); err != nil || !c.Addr.IsValid() {
		return port, err
	}
	if c.Certificate != "" {
		port.pair, err = credential.NewPair(credential.PEM{Path: c.Certificate}, credential.PEM{Path: c.Key})
		if err != nil {
			return port, fmt.Errorf("--api-%w", err) // the error begins with certificate or key
		}
	}
	port.listener, err = net.Listen("tcp", c.Addr.String())
	if err != nil {
		return port, fmt.Errorf("API address: %w; choose another with --api", err)
	}
	if port.pair != nil {
		port.listener = tls.NewListener(port.listener, &tls.Config{GetCertificate: port.certificate})
	}
	return port, nil
}

// certificate returns the last valid certificate. [apiPort.problems] reports files that cannot be used.
func (a apiPort) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	current, _ := a.pair.Current()
	return current, nil
}

// problems says why changed files of the certificate cannot be used, and whether it expires soon.
func (a apiPort) problems(now time.Time) (all []model.Problem) {
	if a.pair == nil {
		return nil
	}
	current, stale := a.pair.Current()
	if stale != nil {
		text := fmt.Sprintf("--api-%v; the API keeps its previous certificate", stale)
		all = append(all, model.NewProblem(model.ProblemTLSFilesInvalid, text).About(text))
	}
	if leaf := current.Leaf; leaf != nil {
		all = append(all, model.ExpiryProblems(model.ProblemCertificateExpiring, "the certificate of the API", leaf.NotBefore, leaf.NotAfter, now)...)
	}
	return all
}

func (a apiPort) serve(ctx context.Context, server *admin.Server) error {
	if a.listener == nil {
		return nil
	}
	return server.ServeAPI(ctx, a.listener)
}
