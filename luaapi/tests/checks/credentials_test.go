package checks_test

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// A secretVolume is a directory with the credentials of a client: tls.crt, tls.key, ca.crt and secret. It replaces them
// as Kubernetes does. Each file is a symbolic link through "..data", which points to the directory of one version.
type secretVolume struct {
	t   *testing.T
	dir string
}

func newSecretVolume(t *testing.T) *secretVolume {
	volume := &secretVolume{t: t, dir: t.TempDir()}
	for _, name := range []string{"tls.crt", "tls.key", "ca.crt", "secret"} {
		volume.must(os.Symlink("..data/"+name, volume.path(name)))
	}
	return volume
}

func (v *secretVolume) path(name string) string { return filepath.Join(v.dir, name) }

func (v *secretVolume) must(err error) {
	v.t.Helper()
	if err != nil {
		v.t.Fatal(err)
	}
}

// publish atomically replaces all files. The name of the version is also the name in the certificate and the secret.
func (v *secretVolume) publish(version string, ca *checktest.Authority) {
	dir := v.path(version)
	v.must(os.Mkdir(dir, 0o700))
	issueCertificate(v.t, ca, dir, version)
	checktest.Write(v.t, filepath.Join(dir, "ca.crt"), ca.Certificate())
	checktest.Write(v.t, filepath.Join(dir, "secret"), []byte(version+"\n"))

	v.must(os.Symlink(version, v.path("..new")))
	v.must(os.Rename(v.path("..new"), v.path("..data")))
}

// issueCertificate writes a currently valid certificate for name, and its key, to tls.crt and tls.key in dir.
func issueCertificate(t *testing.T, ca *checktest.Authority, dir, name string) {
	const selfSigned = false
	template := checktest.CertificateFor(name, time.Now().Add(-time.Hour), time.Now().Add(time.Hour))
	ca.Issue(t, dir, "tls", template, selfSigned)
}

// clientCredentials are what a client presented: the name in its certificate, and its password or bearer token.
type clientCredentials struct{ certificateName, secret string }

// A credentialServer is a TLS server that records the credentials of its last client.
type credentialServer struct {
	config atomic.Pointer[tls.Config]
	last   atomic.Pointer[clientCredentials]
}

// renewCertificate gives the server a certificate from ca. The name in it does not match the server's address, so
// clients need verify_name = false.
func (s *credentialServer) renewCertificate(t *testing.T, ca *checktest.Authority) {
	dir := t.TempDir()
	issueCertificate(t, ca, dir, "other.example")
	certificate, err := tls.LoadX509KeyPair(filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"))
	if err != nil {
		t.Fatal(err)
	}
	s.config.Store(&tls.Config{Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequireAnyClientCert})
}

// listenerConfig returns a configuration that uses the latest certificate for each connection.
func (s *credentialServer) listenerConfig() *tls.Config {
	return &tls.Config{
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.config.Load(), nil },
	}
}

func (s *credentialServer) record(state tls.ConnectionState, secret string) {
	s.last.Store(&clientCredentials{certificateName: state.PeerCertificates[0].Subject.CommonName, secret: secret})
}

// servePOP3 starts a POP3 server that accepts every command, and returns its address.
func (s *credentialServer) servePOP3(t *testing.T) netip.AddrPort {
	return checktest.ServeTLS(t, s.listenerConfig(), func(conn *tls.Conn) {
		io.WriteString(conn, "+OK\r\n")
		commands := bufio.NewScanner(conn)
		for commands.Scan() {
			if password, ok := strings.CutPrefix(commands.Text(), "PASS "); ok {
				s.record(conn.ConnectionState(), password)
			}
			io.WriteString(conn, "+OK\r\n")
		}
	})
}

// serveHTTPS starts an HTTPS server and returns its address. It responds with a list of servers, which satisfies both
// a check and a discovery source.
func (s *credentialServer) serveHTTPS(t *testing.T) netip.AddrPort {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, secret, isBasicAuth := r.BasicAuth()
		if !isBasicAuth {
			secret = strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		}
		s.record(*r.TLS, secret)
		io.WriteString(w, `["192.168.0.2"]`)
	}))
	server.TLS = s.listenerConfig()
	server.StartTLS()
	t.Cleanup(server.Close)
	return netip.MustParseAddrPort(server.Listener.Addr().String())
}

// loadClient loads a virtual server with the given field, which is either a discovery source or a check. The returned
// function polls the source once, or runs the check once against addr.
func loadClient(t *testing.T, field string, addr netip.AddrPort) (request func() error) {
	src := `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", ` + field + ` }`
	service := policytest.Load(t, "policy.lua", src, policy.Options{}).Config().Services[0]

	if len(service.Sources) > 0 {
		return func() error {
			_, err := service.Sources[0].Source.List(t.Context())
			return err
		}
	}
	return func() error {
		result := runCheck(t, service.Servers[0].Checks[0], addr.String())
		if result.Outcome != check.Pass {
			return errors.New(describeResult(result))
		}
		return nil
	}
}

// Certificates, keys, CAs and secrets are rotated while the daemon runs, and must take effect without a reload.
func TestEveryClientRereadsItsCredentialsWhenTheyChange(t *testing.T) {
	// The test replaces TLS with these fields, DIR with the directory of the volume, and URL with that of the server.
	const tlsFields = `roots = "DIR/ca.crt", verify_name = false, certificate = "DIR/tls.crt", key = "DIR/tls.key",
		timeout = "1m"`
	tests := []struct {
		name, field string
		serve       func(*credentialServer, *testing.T) netip.AddrPort
	}{
		{
			name:  "check.https with a token",
			field: `check = check.https { TLS, reuse = true, bearer_file = "DIR/secret" }`,
			serve: (*credentialServer).serveHTTPS,
		},
		{
			name:  "check.https with a password",
			field: `check = check.https { TLS, auth = { user = "u", password_file = "DIR/secret" } }`,
			serve: (*credentialServer).serveHTTPS,
		},
		{
			name:  "check.pop3",
			field: `check = check.pop3 { TLS, tls = "implicit", user = "u", password_file = "DIR/secret" }`,
			serve: (*credentialServer).servePOP3,
		},
		{
			name: "http.get",
			field: `check = check.lua { timeout = "1m", function()
				try(http.get("URL", { TLS, bearer_file = "DIR/secret" }))
				return true
			end }`,
			serve: (*credentialServer).serveHTTPS,
		},
		{
			name:  "source.http",
			field: `servers_from = source.http { TLS, url = "URL", bearer_file = "DIR/secret" }`,
			serve: (*credentialServer).serveHTTPS,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			firstCA := checktest.NewAuthority(t)
			volume := newSecretVolume(t)
			volume.publish("first", firstCA)
			server := &credentialServer{}
			server.renewCertificate(t, firstCA)
			addr := tt.serve(server, t)

			field := strings.ReplaceAll(tt.field, "TLS", tlsFields)
			field = strings.NewReplacer("DIR", volume.dir, "URL", "https://"+addr.String()).Replace(field)
			request := loadClient(t, field, addr)
			expectRequestUses := func(version string) {
				t.Helper()
				server.last.Store(&clientCredentials{})
				if err := request(); err != nil {
					t.Fatalf("got the error %v, want a request with the %s credentials", err, version)
				}
				want := clientCredentials{certificateName: version, secret: version}
				if got := *server.last.Load(); got != want {
					t.Fatalf("the server got %+v, want %+v", got, want)
				}
			}
			expectRequestUses("first")

			// Both sides move to a new CA.
			secondCA := checktest.NewAuthority(t)
			server.renewCertificate(t, secondCA)
			volume.publish("second", secondCA)
			expectRequestUses("second")

			// If the key does not match the certificate, the client keeps the last pair that did.
			volume.must(os.Rename(volume.path("first/tls.key"), volume.path("second/tls.key")))
			expectRequestUses("second")

			// Only the client moves to a new CA, and must stop trusting the one that signed the server's certificate.
			volume.publish("third", checktest.NewAuthority(t))
			err := request()
			policytest.ExpectContains(t, "with a third CA", fmt.Sprint(err), "unknown authority")
		})
	}
}

// passwordFileField writes a password to a new file, and returns the field of a check that refers to the file.
func passwordFileField(t *testing.T, password string) string {
	path := filepath.Join(t.TempDir(), "password")
	checktest.Write(t, path, []byte(password+"\n"))
	return fmt.Sprintf("password_file = %q", path)
}

func TestSecretFilesNeedPermission(t *testing.T) {
	declarations := []string{
		`check.http { bearer_file = "/etc/token" }`,
		`check.grpc { auth = { user = "u", password_file = "/etc/token" } }`,
		`check.mysql { user = "u", password_file = "/etc/token" }`,
		`check.radius { secret_file = "/etc/token" }`,
		`source.http { url = "http://127.0.0.1/", bearer_file = "/etc/token" }`,
		`notify.mail { to = "a@example.org", user = "u", password_file = "/etc/token" }`,
		`notify.webhook { url = "http://127.0.0.1/", bearer_file = "/etc/token" }`,
		`share { etcd = "https://127.0.0.1", user = "u", password_file = "/etc/token" }`,
	}
	for _, src := range declarations {
		policytest.ExpectLoadError(t, src, policy.Options{}, "--allow-files=/etc")
	}
}

// A secret file that has become empty is a fault of the director, so it must not take the server down.
func TestACheckWithAnEmptySecretFileHasAnUnknownResult(t *testing.T) {
	checkFormats := []string{
		`check.http { bearer_file = %q }`,
		`check.postgresql { password_file = %q }`,
		`check.redis { password_file = %q }`,
	}
	for _, format := range checkFormats {
		path := filepath.Join(t.TempDir(), "secret")
		checktest.Write(t, path, []byte("s3cret"))
		decl := policytest.LoadCheck(t, closedPort, fmt.Sprintf(format, path))

		checktest.Write(t, path, []byte(""))
		result := runCheck(t, decl, closedPort)

		if result.Outcome != check.Unknown {
			t.Errorf("%s: got the outcome %v, want unknown", format, result.Outcome)
		}
		policytest.ExpectContains(t, "the reason of "+format, result.Reason, "on one line")
	}
}
