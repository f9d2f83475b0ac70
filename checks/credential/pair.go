package credential

import (
	"crypto/tls"
	"encoding/pem"
	"errors"

	"luavs/checks/check"
)

// A Pair is the certificate of a client or a server, with its key. It is safe for concurrent use.
type Pair struct{ files *followed[tls.Certificate] }

// NewPair returns a pair, and an error unless it is valid now. Without a key, the certificate's text must contain it.
// The error is a [check.Mistake]. A pair that comes with an error is empty until its files become valid.
func NewPair(certificate, key PEM) (*Pair, error) {
	if !certificate.IsSet() {
		return nil, check.Mistakef("certificate", "the key needs its certificate")
	}
	inputs := []input{{"certificate", certificate}}
	if key.IsSet() {
		inputs = append(inputs, input{"key", key})
	}
	files, err := follow(parsePair, inputs...)
	return &Pair{files}, err
}

// Current returns the last valid pair, which is the same pointer until the files change. While they
// are unreadable or do not match, as in the middle of a renewal, stale says why.
func (p *Pair) Current() (pair *tls.Certificate, stale error) { return p.files.current() }

// parsePair takes the chain from the first text, and the key from the last.
func parsePair(texts [][]byte) (*tls.Certificate, error) {
	certificates, err := certificatesIn(texts[0])
	if err != nil {
		return nil, check.Mistakef("certificate", "%w", err)
	}
	key, err := keyIn(texts[len(texts)-1])
	if len(texts) == 1 && errors.Is(err, errNoKey) {
		return nil, check.Mistakef("key", "the certificate needs its key")
	}
	if err != nil {
		return nil, check.Mistakef("key", "%w", err)
	}
	var chain []byte
	for _, c := range certificates {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.der})...)
	}
	pair, err := tls.X509KeyPair(chain, pem.EncodeToMemory(key))
	if err != nil {
		return nil, check.Mistakef("certificate", "%w", err)
	}
	return &pair, nil
}
