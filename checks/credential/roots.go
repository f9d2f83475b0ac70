package credential

import (
	"crypto/x509"
	"errors"

	"luavs/checks/check"
)

// Roots are the authorities that a client trusts. They are safe for concurrent use.
type Roots struct{ file *followed[x509.CertPool] }

// NewRoots returns authorities, and an error unless they are valid now. The error is a [check.Mistake].
// Roots that come with an error are empty until their file becomes valid.
func NewRoots(source PEM) (*Roots, error) {
	file, err := follow(parseRoots, input{"roots", source})
	return &Roots{file}, err
}

// Current returns the last valid authorities, which are the same pointer until the file changes. While
// it is unreadable or invalid, stale says why.
func (r *Roots) Current() (pool *x509.CertPool, stale error) { return r.file.current() }

// parseRoots skips certificates that it cannot use, so that an odd one does not spoil a bundle.
func parseRoots(texts [][]byte) (*x509.CertPool, error) {
	certificates, err := certificatesIn(texts[0])
	if err != nil {
		return nil, check.Mistakef("roots", "%w", err)
	}
	pool, usable := x509.NewCertPool(), false
	var skipped error
	for _, c := range certificates {
		parsed, err := x509.ParseCertificate(c.der)
		switch {
		case err != nil:
			skipped = err
		case !c.isTrustedForServers():
			skipped = errors.New("the trust settings of the certificate exclude TLS servers")
		default:
			pool.AddCert(parsed)
			usable = true
		}
	}
	if !usable {
		return nil, check.Mistakef("roots", "%w", skipped)
	}
	return pool, nil
}
