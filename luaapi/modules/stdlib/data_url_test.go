package stdlib_test

import (
	"context"
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/modules/stdlib"
)

// inventory starts an HTTPS server, and returns its URL and its certificate.
func inventory(t *testing.T) (url, cert string) {
	t.Helper()
	cert, key := luatest.Certificate(t)
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, "[1]")
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL, cert
}

// declareDownload declares a download that trusts the certificates in the file roots.
func declareDownload(t *testing.T, b *luatest.Bench, url, roots string) (download func(context.Context) ([]byte, error)) {
	t.Helper()
	L := b.VM.State()
	L.SetGlobal("declare", L.NewFunction(func(L *lua.LState) int {
		download = stdlib.ReadDownload(b.Host, args.Optional(L, 1, "declare"), url)
		return 0
	}))
	b.Set("roots", roots)
	b.Must(t, `declare { roots = roots, server_name = "mail.example.org", timeout = "1m" }`)
	return download
}

func writeRoots(t *testing.T, path, cert string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(cert), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestADownloadUsesRenewedCertificates(t *testing.T) {
	url, cert := inventory(t)
	roots := filepath.Join(t.TempDir(), "roots.pem")
	old, _ := luatest.Certificate(t)
	writeRoots(t, roots, old)
	download := declareDownload(t, luatest.New(t), url, roots)
	if _, err := download(t.Context()); err == nil {
		t.Fatal("the server was trusted before the renewal")
	}

	writeRoots(t, roots, cert)

	if got, err := download(t.Context()); err != nil || string(got) != "[1]" {
		t.Errorf("after the renewal: got %q and %v, want the document", got, err)
	}
}

func TestADownloadAwaitsItsCertificatesAtAStart(t *testing.T) {
	url, cert := inventory(t)
	roots := filepath.Join(t.TempDir(), "roots.pem")
	b := luatest.New(t)
	files := settings.CredentialsExcusingAll()
	files.Bind(b.VM.State(), b.VM.Undo())

	download := declareDownload(t, b, url, roots)

	if _, err := download(t.Context()); err == nil || len(files.Problems()) != 1 {
		t.Fatalf("without the file: got the error %v and the problems %v, want one of each", err, files.Problems())
	}
	writeRoots(t, roots, cert)
	if got, err := download(t.Context()); err != nil || string(got) != "[1]" {
		t.Errorf("after the repair: got %q and %v, want the document", got, err)
	}
}
