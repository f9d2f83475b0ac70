package tlsclient_test

import (
	"strings"
	"testing"
	"time"

	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
)

// declaredFiles returns a cache that follows a valid certificate and key.
func declaredFiles(t *testing.T) (*tlsclient.Cache, tlsclient.Files) {
	template := checktest.CertificateFor("a", time.Now(), time.Now().Add(time.Hour))
	path := checktest.NewAuthority(t).Issue(t, t.TempDir(), "own", template, false)
	files := tlsclient.Files{Certificate: path + ".crt", Key: path + ".key"}
	cache := &tlsclient.Cache{}
	cache.Declare(tlsclient.TLSSettings{Files: files})
	return cache, files
}

func TestADeclaredCertificateIsListedByItsPath(t *testing.T) {
	cache, files := declaredFiles(t)
	if got := cache.OwnCertificates(); got[files.Certificate] == nil {
		t.Errorf("got %v, want %s", got, files.Certificate)
	}
}

func TestADamagedKeyIsReportedWithItsCertificate(t *testing.T) {
	cache, files := declaredFiles(t)

	checktest.Write(t, files.Key, []byte("damaged"))

	want := files.Certificate + " and " + files.Key
	if got := cache.Stale(); len(got) != 1 || !strings.HasPrefix(got[0], want) {
		t.Errorf("got %q, want one problem of %s", got, want)
	}
}
