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

// APIConfig says where the daemon serves the HTTP API, whose clients authenticate with API keys.
type APIConfig struct {
	// Addr is the address to listen on. The zero value disables the API.
	Addr netip.AddrPort

	// Certificate is the path of a PEM file. Without it, the API uses plain HTTP.
	Certificate string

	// Key is the path of the private key. It may be empty if the certificate's file contains the key.
	Key string
}

// Validate returns an error if the settings are incomplete, or would let keys cross a network in clear text.
func (c APIConfig) Validate() error {
	usesTLS := c.Certificate != ""
	isOnNetwork := c.Addr.IsValid() && !c.Addr.Addr().IsLoopback()
	switch {
	case c.Key != "" && !usesTLS:
		return errors.New("--api-key is the private key of a certificate, and needs --api-certificate")
	case usesTLS && !c.Addr.IsValid():
		return errors.New("--api-certificate needs --api")
	case isOnNetwork && !usesTLS:
		return fmt.Errorf("--api %v is not on loopback, so it needs TLS: add --api-certificate and --api-key", c.Addr)
	}
	return nil
}

// An apiPort is the listener of the API. Its zero value serves nothing.
type apiPort struct {
	listener net.Listener

	// pair is the certificate with its key. It is nil if the API uses plain HTTP.
	pair *credential.Pair
}

// openAPI starts to listen for the API, if it is enabled.
func openAPI(c APIConfig) (port apiPort, err error) {
	if err := c.Validate(); err != nil {
		return port, err
	}
	if !c.Addr.IsValid() {
		return port, nil
	}
	if c.Certificate != "" {
		port.pair, err = credential.NewPair(credential.PEM{Path: c.Certificate}, credential.PEM{Path: c.Key})
		if err != nil {
			// The error begins with "certificate" or "key", so the prefix completes the name of the flag.
			return port, fmt.Errorf("--api-%w", err)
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

// problems reports a certificate that expires soon, and changed certificate files that cannot be used.
func (a apiPort) problems(now time.Time) (all []model.Problem) {
	if a.pair == nil {
		return nil
	}
	current, reloadErr := a.pair.Current()
	if reloadErr != nil {
		text := fmt.Sprintf("--api-%v; the API keeps its previous certificate", reloadErr)
		all = append(all, model.NewProblem(model.ProblemTLSFilesInvalid, text).About(text))
	}
	if leaf := current.Leaf; leaf != nil {
		const subject = "the certificate of the API"
		expiry := model.ExpiryProblems(model.ProblemCertificateExpiring, subject, leaf.NotBefore, leaf.NotAfter, now)
		all = append(all, expiry...)
	}
	return all
}

func (a apiPort) serve(ctx context.Context, server *admin.Server) error {
	if a.listener == nil {
		return nil
	}
	return server.ServeAPI(ctx, a.listener)
}
