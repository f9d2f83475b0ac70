package checktest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"luavs/checks/tlsclient"
)

// An Authority signs certificates for a test.
type Authority struct {
	Cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// NewAuthority returns an authority whose certificate is valid for an hour.
func NewAuthority(t testing.TB) *Authority {
	t.Helper()
	return NewAuthorityFor(t, time.Hour)
}

// NewAuthorityFor returns an authority whose certificate expires after lifetime.
func NewAuthorityFor(t testing.TB, lifetime time.Duration) *Authority {
	t.Helper()
	a := &Authority{key: newKey(t)}
	template := CertificateFor("test authority", time.Now().Add(-time.Hour), time.Now().Add(lifetime))
	template.IsCA, template.BasicConstraintsValid = true, true
	template.KeyUsage = x509.KeyUsageCertSign
	a.Cert = parse(t, sign(t, template, template, a.key, a.key))
	return a
}

// Certificate returns the certificate of the authority as PEM.
func (a *Authority) Certificate() []byte { return CertificatePEM(a.Cert.Raw) }

// Issue writes a certificate and its key to dir, as name.crt and name.key, and returns
// the path without the extension. With selfSigned the authority does not sign it.
func (a *Authority) Issue(t testing.TB, dir, name string, template *x509.Certificate, selfSigned bool) string {
	t.Helper()
	key := newKey(t)
	parent, signer := a.Cert, a.key
	if selfSigned {
		parent, signer = template, key
	}
	der := sign(t, template, parent, key, signer)
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, name)
	Write(t, path+".crt", CertificatePEM(der))
	Write(t, path+".key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
	return path
}

// CertificateFor returns the template of a server certificate for a DNS name or an IP
// address.
func CertificateFor(name string, from, until time.Time) *x509.Certificate {
	c := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{CommonName: name},
		NotBefore:    from,
		NotAfter:     until,
	}
	if ip := net.ParseIP(name); ip != nil {
		c.IPAddresses = []net.IP{ip}
	} else {
		c.DNSNames = []string{name}
	}
	return c
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func sign(t testing.TB, template, parent *x509.Certificate, key, signer *ecdsa.PrivateKey) []byte {
	t.Helper()
	der, err := x509.CreateCertificate(rand.Reader, template, parent, &key.PublicKey, signer)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func parse(t testing.TB, der []byte) *x509.Certificate {
	t.Helper()
	c, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// CertificatePEM returns a certificate as PEM.
func CertificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

// Write writes a file that only the user of the tests may read.
func Write(t testing.TB, path string, data []byte) {
	t.Helper()
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
}

// Named returns settings that accept certificates of the authority for name.
func (a *Authority) Named(name string) tlsclient.TLSSettings {
	return tlsclient.TLSSettings{ServerName: name, RootCAs: a.Certificate()}
}

// Own returns the settings with a client certificate of the authority.
func (a *Authority) Own(t testing.TB, set tlsclient.TLSSettings) tlsclient.TLSSettings {
	t.Helper()
	template := CertificateFor("client", time.Now().Add(-time.Hour), time.Now().Add(time.Hour))
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	path := a.Issue(t, t.TempDir(), "client", template, false)
	crt, err := os.ReadFile(path + ".crt")
	key, err2 := os.ReadFile(path + ".key")
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	set.Certificate, set.Key = crt, key
	return set
}

// ServeTLS runs a TLS server that calls handle for each connection. Its certificate is
// for 127.0.0.1, from an authority that no client knows.
func ServeTLS(t testing.TB, config *tls.Config, handle func(*tls.Conn)) netip.AddrPort {
	t.Helper()
	ca := NewAuthority(t)
	path := ca.Issue(t, t.TempDir(), "server", CertificateFor("127.0.0.1", time.Now(), time.Now().Add(time.Hour)), false)
	pair, err := tls.LoadX509KeyPair(path+".crt", path+".key")
	if err != nil {
		t.Fatal(err)
	}
	config.Certificates = []tls.Certificate{pair}
	return Serve(t, func(c *net.TCPConn) { handle(tls.Server(c, config)) })
}
