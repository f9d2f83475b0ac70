package tlsclient

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"sync"

	"luavs/checks/check"
	"luavs/checks/credential"
	"luavs/internal/textfmt"
)

// Credentials are the certificates of a client at one moment. They compare equal until a file changes,
// so a connection that was made with other ones should not be reused.
type Credentials struct {
	roots *x509.CertPool   // nil for those of the system
	own   *tls.Certificate // nil for none

	// lacking says why there are no credentials yet, in which case no server is accepted. It is usually empty.
	lacking string
}

// err returns a fault of this machine if the credentials are lacking.
func (c Credentials) err() error {
	if c.lacking == "" {
		return nil
	}
	return check.Faultf(check.Local, "%s", c.lacking)
}

// sources are where the credentials of a client come from. Each may be nil.
type sources struct {
	roots *credential.Roots
	own   *credential.Pair

	// invalid is an error that no change of a file can repair, such as a key without a certificate.
	invalid error
}

func openSources(set TLSSettings) (s sources, err error) {
	var rootsErr, ownErr error
	roots := credential.PEM{Text: set.RootCAs, Path: set.Files.RootCAs}
	if roots.IsSet() {
		s.roots, rootsErr = credential.NewRoots(roots)
	}
	certificate := credential.PEM{Text: set.Certificate, Path: set.Files.Certificate}
	key := credential.PEM{Text: set.Key, Path: set.Files.Key}
	if certificate.IsSet() || key.IsSet() {
		s.own, ownErr = credential.NewPair(certificate, key)
	}
	if s.own == nil {
		s.invalid = ownErr
	}
	return s, errors.Join(rootsErr, ownErr)
}

// current returns the last valid credentials, and why files are not used.
func (s sources) current() (now Credentials, stale error) {
	var rootsErr, ownErr error
	if s.roots != nil {
		now.roots, rootsErr = s.roots.Current()
	}
	if s.own != nil {
		now.own, ownErr = s.own.Current()
	}
	stale = errors.Join(rootsErr, ownErr, s.invalid)
	lacksRoots := rootsErr != nil && now.roots == nil
	lacksOwn := ownErr != nil && now.own == nil
	if lacksRoots || lacksOwn || s.invalid != nil {
		now.lacking = textfmt.OneLine(stale.Error())
	}
	return now, stale
}

// maxCached limits a [Cache], because a script may use another certificate for each call.
const maxCached = 256

// A Cache lets clients that are made for a single call share their last valid credentials. The zero
// Cache is ready, and safe for concurrent use.
type Cache struct {
	mu       sync.Mutex
	all      map[cacheKey]sources
	declared map[Files]sources // only for Stale
}

type cacheKey struct {
	roots, certificate, key string
	files                   Files
}

// Client is [Open], but needs valid files only the first time that it sees them.
func (c *Cache) Client(set TLSSettings) (*Client, error) {
	s, err := c.sources(set)
	if err := errors.Join(optionMistakes(set), err); err != nil {
		return nil, err
	}
	return newClient(set, s), nil
}

func (c *Cache) sources(set TLSSettings) (sources, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := cacheKey{string(set.RootCAs), string(set.Certificate), string(set.Key), set.Files}
	if s, known := c.all[key]; known {
		return s, nil
	}
	s, err := openSources(set)
	if set.AwaitsFiles {
		return s, s.invalid
	}
	if err != nil {
		return s, err
	}
	if c.all == nil || len(c.all) >= maxCached {
		c.all = map[cacheKey]sources{}
	}
	c.all[key] = s
	return s, nil
}
