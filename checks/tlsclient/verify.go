package tlsclient

import (
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
)

// minRSABits is the size of the smallest trusted RSA key. go.mod lifts this limit from crypto/rsa, so that
// verify = false accepts smaller ones.
const minRSABits = 1024

// VerifyChain returns the chains that lead from a server's certificate to the roots, or to those of the
// system if roots is nil. An empty name accepts a certificate for any name.
func VerifyChain(state tls.ConnectionState, roots *x509.CertPool, name string) ([][]*x509.Certificate, error) {
	others := x509.NewCertPool()
	for _, c := range state.PeerCertificates[1:] {
		others.AddCert(c)
	}
	chains, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: others, DNSName: name})
	if err != nil {
		return nil, err
	}
	return strongChains(chains)
}

// verify completes what crypto/tls has verified, and fails as it does. It returns the valid chains, or
// none if the client accepts any certificate.
func (c *Client) verify(state tls.ConnectionState, credentials Credentials) (chains [][]*x509.Certificate, err error) {
	switch {
	case credentials.lacking != "":
		return nil, credentials.err()
	case c.skipVerify:
	case c.skipName:
		chains, err = VerifyChain(state, credentials.roots, "")
	default:
		chains, err = strongChains(state.VerifiedChains)
	}
	if err != nil {
		return nil, &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
	}
	return chains, nil
}

// strongChains returns the chains without a weak key, at least one.
func strongChains(chains [][]*x509.Certificate) (strong [][]*x509.Certificate, err error) {
	for _, chain := range chains {
		if !slices.ContainsFunc(chain, hasWeakKey) {
			strong = append(strong, chain)
		}
	}
	if len(strong) == 0 {
		return nil, fmt.Errorf("its chain has an RSA key of less than %d bits", minRSABits)
	}
	return strong, nil
}

func hasWeakKey(c *x509.Certificate) bool {
	key, isRSA := c.PublicKey.(*rsa.PublicKey)
	return isRSA && key.N.BitLen() < minRSABits
}
