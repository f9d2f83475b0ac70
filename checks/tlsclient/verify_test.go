package tlsclient

import (
	"crypto/rsa"
	"crypto/x509"
	"math/big"
	"testing"
)

// certificateWithRSA returns a certificate that has nothing but a public key of the given size.
func certificateWithRSA(bits uint) *x509.Certificate {
	modulus := new(big.Int).Lsh(big.NewInt(1), bits-1)
	return &x509.Certificate{PublicKey: &rsa.PublicKey{N: modulus}}
}

// The daemon lifts Go's own limit on RSA keys for the whole process, so verification depends on this rule.
func TestAChainWithAWeakKeyIsNotTrusted(t *testing.T) {
	weak := certificateWithRSA(minRSABits - 1)
	strong := certificateWithRSA(minRSABits)
	tests := []struct {
		name    string
		chains  [][]*x509.Certificate
		trusted int
	}{
		{"strong keys", [][]*x509.Certificate{{strong, strong}}, 1},
		{"a weak server", [][]*x509.Certificate{{weak, strong}}, 0},
		{"a weak authority", [][]*x509.Certificate{{strong, weak}}, 0},
		{"a second chain without the weak authority", [][]*x509.Certificate{{strong, weak}, {strong, strong}}, 1},
	}
	for _, test := range tests {
		trusted, err := strongChains(test.chains)
		if len(trusted) != test.trusted {
			t.Errorf("%s: got %d trusted chains, want %d", test.name, len(trusted), test.trusted)
		}
		if wantError := test.trusted == 0; (err != nil) != wantError {
			t.Errorf("%s: got the error %v, want one: %v", test.name, err, wantError)
		}
	}
}
