package tlsclient_test

import (
	"crypto/tls"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
)

func TestAClientThatAwaitsItsFilesBlamesNoServerAndRecovers(t *testing.T) {
	dir := t.TempDir()
	set := tlsclient.TLSSettings{Files: tlsclient.Files{RootCAs: filepath.Join(dir, "late.crt")}, AwaitsFiles: true}
	client, err := tlsclient.Open(set)
	if err != nil {
		t.Fatal(err)
	}

	run := check.Start(t.Context())
	_, err = client.Handshake(run, nil, netip.IPv6Loopback())
	if got := run.Result(err).Outcome; got != check.Unknown {
		t.Errorf("the outcome of a check is %v, want unknown", got)
	}
	if client.Config().VerifyConnection(tls.ConnectionState{}) == nil {
		t.Error("a client without its roots accepts a server")
	}

	template := checktest.CertificateFor("a", time.Now(), time.Now().Add(time.Hour))
	issued := checktest.NewAuthority(t).Issue(t, dir, "issued", template, true)
	if err := os.Rename(issued+".crt", set.Files.RootCAs); err != nil {
		t.Fatal(err)
	}
	if config := client.Config(); config.RootCAs == nil || config.InsecureSkipVerify {
		t.Error("the client does not verify servers with the roots that have arrived")
	}
}

// Checks with the same identity share their runs, so one would be judged with the files of the other.
func TestAwaitedFilesTellChecksApart(t *testing.T) {
	seen := map[string]bool{}
	for _, files := range []tlsclient.Files{
		{}, {RootCAs: "/a"}, {RootCAs: "/b"}, {Certificate: "/a"}, {Certificate: "/a", Key: "/a"},
	} {
		var id check.Identity
		tlsclient.AddSettings(&id, tlsclient.TLSSettings{Files: files, AwaitsFiles: true})
		if seen[id.String()] {
			t.Errorf("%+v have the identity %q, as other files do", files, id.String())
		}
		seen[id.String()] = true
	}
}

func TestFilesWithTheSameContentTellChecksApart(t *testing.T) {
	seen := map[string]bool{}
	text := []byte("equal")
	for _, files := range []tlsclient.Files{{}, {RootCAs: "/a"}, {RootCAs: "/b"}, {Certificate: "/a"}, {Key: "/a"}} {
		var id check.Identity
		tlsclient.AddSettings(&id, tlsclient.TLSSettings{Files: files, RootCAs: text, Certificate: text, Key: text})
		if seen[id.String()] {
			t.Errorf("%+v have the identity %q, as other files do", files, id.String())
		}
		seen[id.String()] = true
	}
}
