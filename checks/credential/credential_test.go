package credential_test

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/checks/credential"
	"luavs/internal/testkit/checktest"
)

func issue(t testing.TB, name string) (certificate, key string) {
	t.Helper()
	template := checktest.CertificateFor(name, time.Now(), time.Now().Add(time.Hour))
	path := checktest.NewAuthority(t).Issue(t, t.TempDir(), name, template, true)
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	return read(path + ".crt"), read(path + ".key")
}

func inline(text string) credential.PEM { return credential.PEM{Text: []byte(text)} }

// trusted returns a certificate with OpenSSL's trust settings.
func trusted(certificate, settings string) string {
	block, _ := pem.Decode([]byte(certificate))
	return string(pem.EncodeToMemory(&pem.Block{Type: "TRUSTED CERTIFICATE", Bytes: append(block.Bytes, settings...)}))
}

const (
	serverAuth      = "\x06\x08\x2b\x06\x01\x05\x05\x07\x03\x01"
	trustsServers   = "\x30\x0c\x30\x0a" + serverAuth
	rejectsServers  = "\x30\x0c\xa0\x0a" + serverAuth
	trustsMailOnly  = "\x30\x0c\x30\x0a\x06\x08\x2b\x06\x01\x05\x05\x07\x03\x04"
	hasOnlyAnAlias  = "\x30\x04\x0c\x02ca"
	curveParameters = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"
)

func TestPEMAsPeopleSaveIt(t *testing.T) {
	certificate, key := issue(t, "a")
	both := certificate + key
	want := x509.NewCertPool()
	want.AppendCertsFromPEM([]byte(certificate))
	for name, text := range map[string]string{
		"key first":        key + certificate,
		"byte order marks": "\uFEFF" + key + "\uFEFF" + certificate,
		"CRLF":             strings.ReplaceAll(both, "\n", "\r\n"),
		"UTF-16":           "\xff\xfe" + strings.Join(strings.Split(both, ""), "\x00") + "\x00",
		"indented":         "  " + strings.ReplaceAll(both, "\n", " \n\t"),
		"no last newline":  strings.TrimSpace(both),
		"text around":      "Bag Attributes\n  friendlyName: a\n" + certificate + "# key\n" + key + "end\n",
		"EC parameters":    curveParameters + both,
		"old label":        strings.ReplaceAll(both, " CERTIFICATE", " X509 CERTIFICATE"),
		"trusted":          trusted(certificate, trustsServers) + key,
		"alias":            trusted(certificate, hasOnlyAnAlias) + key,
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := credential.NewPair(inline(text), credential.PEM{}); err != nil {
				t.Error(err)
			}
			roots, err := credential.NewRoots(inline(text))
			if err != nil {
				t.Fatal(err)
			}
			if got, _ := roots.Current(); !got.Equal(want) {
				t.Error("the roots are not the certificate")
			}
		})
	}
}

func TestUnusablePEM(t *testing.T) {
	certificate, key := issue(t, "a")
	for text, want := range map[string]string{
		trusted(certificate, rejectsServers): "exclude TLS servers",
		trusted(certificate, trustsMailOnly): "exclude TLS servers",
		certificate + certificate[:100]:      "incomplete",
		key:                                  "want PEM blocks of CERTIFICATE",
	} {
		if _, err := credential.NewRoots(inline(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	encrypted := strings.ReplaceAll(key, "PRIVATE", "ENCRYPTED PRIVATE")
	if _, err := credential.NewPair(inline(certificate), inline(encrypted)); err == nil || !strings.Contains(err.Error(), "key: is encrypted") {
		t.Errorf("got %v for an encrypted key", err)
	}
}

func TestPairChangesOnlyToAValidOne(t *testing.T) {
	dir := t.TempDir()
	certificatePath, keyPath := filepath.Join(dir, "crt"), filepath.Join(dir, "key")
	oldCertificate, oldKey := issue(t, "old")
	newCertificate, newKey := issue(t, "new")
	checktest.Write(t, certificatePath, []byte(oldCertificate))
	checktest.Write(t, keyPath, []byte(oldKey))
	pair, err := credential.NewPair(credential.PEM{Path: certificatePath}, credential.PEM{Path: keyPath})
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		path, text, want string
		stale            bool
	}{
		{certificatePath, "", "old", true},
		{certificatePath, newCertificate, "old", true},
		{keyPath, newKey[:50], "old", true},
		{keyPath, newKey, "new", false},
		{keyPath, oldKey, "new", true},
	} {
		checktest.Write(t, step.path, []byte(step.text))
		got, stale := pair.Current()
		if name := got.Leaf.Subject.CommonName; name != step.want || (stale != nil) != step.stale {
			t.Errorf("step %d: got %s (%v), want %s", i, name, stale, step.want)
		}
		if again, _ := pair.Current(); again != got {
			t.Errorf("step %d: the pair changes without its files", i)
		}
	}
}

func TestSecretFile(t *testing.T) {
	file := credential.SecretFile{Field: "password_file", Path: filepath.Join(t.TempDir(), "password")}
	for text, want := range map[string]string{"s3cret\n": "s3cret", "\uFEFFs3cret\r\n": "s3cret", " s3 cret ": " s3 cret ", "\n": "", "s3cret\nmore": ""} {
		checktest.Write(t, file.Path, []byte(text))
		got, err := file.Or("inline")
		if got != want || (err != nil) != (want == "") || err != nil && strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzPEM(f *testing.F) {
	certificate, key := issue(f, "a")
	f.Add([]byte(certificate + key))
	f.Add([]byte(trusted(certificate, trustsServers)))
	f.Fuzz(func(t *testing.T, text []byte) {
		before := bytes.Clone(text)
		credential.NewRoots(credential.PEM{Text: text})
		credential.NewPair(credential.PEM{Text: text}, credential.PEM{})
		if !bytes.Equal(text, before) {
			t.Error("parsing has changed the text")
		}
	})
}

func TestACertificateInAnotherFormatIsNotBlamedOnItsKey(t *testing.T) {
	certificate, _ := issue(t, "a")
	block, _ := pem.Decode([]byte(certificate))
	_, err := credential.NewPair(credential.PEM{Text: block.Bytes}, credential.PEM{})
	if want := "certificate: want PEM blocks"; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
