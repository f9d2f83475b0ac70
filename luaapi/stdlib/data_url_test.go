package stdlib_test

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/scripttest"
	"luavs/luaapi/stdlib"
)

func TestADownloadUsesARenewedCertificate(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		pem.Encode(w, &pem.Block{Type: "CERTIFICATE", Bytes: r.TLS.PeerCertificates[0].Raw})
	}))
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	server.StartTLS()
	t.Cleanup(server.Close)

	path := filepath.Join(t.TempDir(), "client.pem")
	issue := func() string {
		cert, key := scripttest.Certificate(t)
		if err := os.WriteFile(path, []byte(cert+key), 0o600); err != nil {
			t.Fatal(err)
		}
		return cert
	}
	first := issue()

	b := scripttest.New(t)
	var download func(context.Context) ([]byte, error)
	b.VM.State().Register("follow", func(L *lua.LState) int {
		download = stdlib.ReadDownload(b.Host, args.Optional(L, 1, "follow"), server.URL)
		return 0
	})
	b.Set("path", path)
	b.Must(t, `follow { certificate = path, verify = false, timeout = "1m" }`)

	if got, err := download(t.Context()); string(got) != first {
		t.Fatalf("the server did not get the first certificate; error: %v", err)
	}
	renewed := issue()
	if got, err := download(t.Context()); string(got) != renewed {
		t.Errorf("the server did not get the renewed certificate; error: %v", err)
	}
}
