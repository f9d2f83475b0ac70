package checks

import (
	"net/http"
	"net/netip"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"luavs/checks/check"
	"luavs/checks/httpcheck"
	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// frameSize is the largest HTTP/2 frame that every client accepts, in bytes.
const frameSize = 16384

// buildGRPC builds a real gRPC server.
func buildGRPC(t testing.TB) string {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "grpcserver")
	build := exec.Command("go", "build", "-o", binary, ".")
	build.Dir = "testdata/grpcserver"
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building the server of testdata/grpcserver: %v\n%s", err, out)
	}
	return binary
}

// grpcServer runs the real server.
func grpcServer(t testing.TB, binary string, args ...string) netip.AddrPort {
	t.Helper()
	s := servertest.New(t, servertest.Root) // may read the TLS files
	s.Start("golang-go", binary+" ADDR "+strings.Join(args, " "), s.Listening)
	return s.Addr
}

func TestExtendedGRPCHealth(t *testing.T) {
	servertest.Extended(t)
	servertest.Installed(t, "nginx")
	ca := checktest.NewAuthority(t)
	template := checktest.CertificateFor("127.0.0.1", ca.Cert.NotBefore, ca.Cert.NotAfter)
	path := ca.Issue(t, t.TempDir(), "server", template, false)
	binary := buildGRPC(t)
	plain := grpcServer(t, binary)
	secure := grpcServer(t, binary, path+".crt", path+".key")
	bare := grpcServer(t, binary, "bare")
	overTLS := tlsclient.TLSSettings{RootCAs: ca.Certificate()}
	tests := []struct {
		name     string
		addr     netip.AddrPort
		settings GRPC
		want     check.Result
	}{
		{"the whole server", plain, GRPC{}, checktest.Passing("SERVING")},
		{
			"a service",
			plain,
			GRPC{Service: "shop", Auth: httpcheck.Auth{Bearer: "x"}, Header: http.Header{"x-probe": {"1"}}},
			checktest.Passing("SERVING"),
		},
		{
			"a service that does not serve",
			plain,
			GRPC{Service: "shop.Orders"},
			checktest.Fail(check.Status, "NOT_SERVING, want SERVING"),
		},
		{
			"a service in an unknown state",
			plain,
			GRPC{Service: "shop.Stock"},
			checktest.Fail(check.Status, "UNKNOWN, want SERVING"),
		},
		{
			"a service that was removed",
			plain,
			GRPC{Service: "shop.Old"},
			checktest.Fail(check.Status, `the server does not know service "shop.Old" (SERVICE_UNKNOWN)`),
		},
		{
			"a service that does not exist",
			plain,
			GRPC{Service: "bank"},
			checktest.Fail(check.Status, `the server does not know service "bank" (NOT_FOUND)`),
		},
		{
			"a server without the health service",
			bare,
			GRPC{},
			checktest.Fail(check.Status, "the server has no health service (UNIMPLEMENTED)"),
		},
		{"over TLS", secure, GRPC{TLS: true, TLSSettings: overTLS, Service: "shop"}, checktest.Passing("SERVING")},
		{
			"over TLS, with an untrusted certificate",
			secure,
			GRPC{TLS: true},
			checktest.Fail(check.TLS, "certificate: x509: certificate signed by unknown authority"),
		},
		{"without TLS to a TLS server", secure, GRPC{}, checktest.Fail(check.Protocol, "")},
		{"with TLS to a server without", plain, GRPC{TLS: true}, checktest.Fail(check.TLS, "TLS handshake: ")},
		{
			"an HTTP server",
			checktest.Nginx(t, checktest.NginxSites),
			GRPC{},
			checktest.Fail(check.Protocol, "header: HTTP/2: the server answers in HTTP/1"),
		},
		{
			"an HTTP/2 server",
			checktest.Echo(t, nil),
			GRPC{},
			checktest.Fail(check.Protocol, `content-type "application/octet-stream", want application/grpc`),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newGRPC(t, tt.settings)
			checktest.LeavesNothing(t, func() {
				got := ask(t, c, tt.addr)
				if tt.want.Reason == "" {
					got.Reason = ""
				}
				checktest.ExpectBut(t, got, tt.want)
			})
		})
	}
}

func TestGRPCResponses(t *testing.T) {
	const serving = "\x00\x00\x00\x00\x02\x08\x01"
	answer := func(body string, trailer ...string) string {
		return checktest.Frames(func(f *http2.Framer, h checktest.HeaderWriter) {
			h(1, false, ":status", "200", "content-type", "application/grpc+proto")
			for part := range slices.Chunk([]byte(body), frameSize) {
				f.WriteData(1, false, part)
			}
			if trailer != nil {
				h(1, true, trailer...)
			}
		})
	}
	header := func(fields ...string) string {
		return checktest.Frames(func(_ *http2.Framer, h checktest.HeaderWriter) { h(1, true, fields...) })
	}
	tests := []struct {
		name   string
		answer string
		want   check.Result
	}{
		{"SERVING", answer(serving, "grpc-status", "0"), checktest.Passing("SERVING")},
		{
			"a message with unknown fields",
			answer("\x00\x00\x00\x00\x16\x10\x96\x01\x19abcdefgh\x25abcd\x2a\x01x\x08\x01", "grpc-status", "0"),
			checktest.Passing("SERVING"),
		},
		{
			"no trailers",
			answer(serving),
			checktest.Fail(check.Timeout, "no answer within 400ms (connected, request sent, status 200)"),
		},
		{
			"trailers without the status",
			answer(serving, "x", "y"),
			checktest.Fail(check.Protocol, `missing or unknown grpc-status: ""`),
		},
		{
			"an unknown status",
			answer(serving, "grpc-status", "99"),
			checktest.Fail(check.Protocol, `missing or unknown grpc-status: "99"`),
		},
		{
			"a status in the header",
			header(":status", "200", "content-type", "application/grpc", "grpc-status", "14", "grpc-message",
				"no%20more"),
			checktest.Fail(check.Status, `the call failed with UNAVAILABLE: "no more"`),
		},
		{
			"a proxy without a server",
			header(":status", "502"),
			checktest.Fail(check.Status, "HTTP status 502, want 200"),
		},
		{"no message", answer("", "grpc-status", "0"), checktest.Fail(check.Protocol, "body: 0 bytes, want a message")},
		{
			"an empty message is UNKNOWN",
			answer("\x00\x00\x00\x00\x00", "grpc-status", "0"),
			checktest.Fail(check.Status, "UNKNOWN, want SERVING"),
		},
		{
			"an unknown health",
			answer("\x00\x00\x00\x00\x02\x08\x07", "grpc-status", "0"),
			checktest.Fail(check.Status, "health 7, want SERVING"),
		},
		{
			"half a message",
			answer("\x00\x00\x00\x00\x05\x08\x01", "grpc-status", "0"),
			checktest.Fail(check.Protocol, "body: a message of 5 bytes in 2"),
		},
		{
			"two messages",
			answer(serving+serving, "grpc-status", "0"),
			checktest.Fail(check.Protocol, "body: a message of 2 bytes in 9"),
		},
		{
			"a compressed message",
			answer("\x01\x00\x00\x00\x02\x08\x01", "grpc-status", "0"),
			checktest.Fail(check.Protocol, "body: unexpected compressed message"),
		},
		{
			"a malformed field",
			answer("\x00\x00\x00\x00\x02\x12\x05", "grpc-status", "0"),
			checktest.Fail(check.Protocol, "body: field 2: invalid value"),
		},
		{
			"an endless body",
			answer(strings.Repeat("x", 1<<16)),
			checktest.Fail(check.Protocol, "body: more than 4096 bytes"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, checktest.Answers(tt.answer, checktest.Hold))
			c := newGRPC(t, GRPC{})

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

func TestGRPCMistakes(t *testing.T) {
	_, err := NewGRPC(GRPC{
		Service: strings.Repeat("x", 1001), Header: http.Header{"te": {"x"}, "grpc-timeout": {"1S"}},
		TLSSettings: unverified, Authority: "a b",
	})
	for _, want := range []string{
		"service: 1001 bytes, want at most 1000",
		"headers: Te: the check sets it itself",
		"headers: Grpc-Timeout: the check sets it itself",
		"TLS: the settings verify=false need TLS", `authority "a b": want a name or an address`,
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want it to contain %s", err, want)
		}
	}
}

func TestGRPCIdentity(t *testing.T) {
	c := newGRPC(t, GRPC{
		Service:     "shop",
		TLS:         true,
		Auth:        httpcheck.Auth{Bearer: "secret"},
		TLSSettings: tlsclient.TLSSettings{WarnBefore: time.Hour},
	})

	got := c.String()

	expectMatch(t, "identity", got, `^grpc service=shop auth=hidden:\S+ tls warn_before=1h0m0s$`)
	if strings.Contains(got, "secret") {
		t.Errorf("got %s, want the token hidden", got)
	}
}

func FuzzGRPCMessage(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x00\x02\x08\x01"))
	f.Add([]byte("\x00\x00\x00\x00\x0b\x12\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"))
	f.Add(grpcRequest("shop"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := grpcStatus(data); err == nil && len(data) < grpcPrefixSize {
			t.Errorf("%q is accepted, want an error for its missing prefix", data)
		}
	})
}
