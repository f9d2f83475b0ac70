package daemon

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"luavs/checks/credential"
	"luavs/cmd/luavs/api"
	"luavs/engine/model/problem"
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

// An apiPort has the address and the certificate of the API. Its zero value has no problems.
type apiPort struct {
	addr netip.AddrPort

	// pair is the certificate with its key. It is nil if the API uses plain HTTP.
	pair *credential.Pair
}

func newAPIPort(c APIConfig) apiPort {
	a := apiPort{addr: c.Addr}
	if c.Certificate != "" {
		// A pair follows its files even if they are invalid now, which listen then reports.
		a.pair, _ = credential.NewPair(credential.PEM{Path: c.Certificate}, credential.PEM{Path: c.Key})
	}
	return a
}

// listen opens the port, unless its certificate has never been valid.
func (a apiPort) listen() (net.Listener, error) {
	if a.pair == nil {
		return net.Listen("tcp", a.addr.String())
	}
	if current, err := a.pair.Current(); current == nil {
		// The error begins with "certificate" or "key", so the prefix completes the name of the flag.
		return nil, fmt.Errorf("--api-%w", err)
	}
	return tls.Listen("tcp", a.addr.String(), &tls.Config{GetCertificate: a.certificate})
}

// certificate returns the last valid certificate. [apiPort.problems] reports files that cannot be used.
func (a apiPort) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	current, _ := a.pair.Current()
	return current, nil
}

// problems reports a certificate that expires soon, and changed certificate files that cannot be used.
func (a apiPort) problems(now time.Time) (all []problem.Problem) {
	if a.pair == nil {
		return nil
	}
	current, reloadErr := a.pair.Current()
	if current == nil {
		// The port itself reports that it has no certificate.
		return nil
	}
	if reloadErr != nil {
		text := fmt.Sprintf("--api-%v; the API keeps its previous certificate", reloadErr)
		all = append(all, problem.New(problem.TLSFilesInvalid, text).About(text))
	}
	if leaf := current.Leaf; leaf != nil {
		const subject = "the certificate of the API"
		expiry := problem.ExpiryProblems(problem.CertificateExpiring, subject, leaf.NotBefore, leaf.NotAfter, now)
		all = append(all, expiry...)
	}
	return all
}

// newAdminServer connects the routes of the admin socket and the API to the parts of the daemon.
func (p *process) newAdminServer(collector metricsSource) *api.Server {
	return &api.Server{
		Stream:           p.status,
		Command:          p.runCommand,
		Unsaved:          p.unsavedWarning,
		Keys:             p.keys,
		Metrics:          collector.collect,
		ServiceMetrics:   collector.ofServices,
		Reload:           p.policies.Reload,
		ReloadNow:        p.policies.ReloadNow,
		Postponed:        p.policies.Postponed,
		NoteNotifierTest: p.policies.NoteNotifierTest,
		History:          p.engine.History(),
		Report:           p.engine.Report,
		Pause:            p.pause,
		PausesOf:         p.pausesOf,
		RunJob:           p.engine.RunJob,
		CancelWork:       p.engine.CancelWork,
		DismissWarnings:  p.engine.DismissWarnings,
		Eval:             p.engine.Eval,
		Complete:         p.engine.Complete,
		Profiles:         profiles(),
	}
}
