package check_test

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"luavs/checks/check"
)

// With TLS 1.3, a server refuses a client's certificate only at the first read.
func TestAnAlertAfterTheHandshakeIsTheServersFault(t *testing.T) {
	cause, reason := check.Blame(&net.OpError{Op: "remote error", Err: errors.New("tls: certificate required")})

	expect(t, "cause", cause, check.TLS)
	expect(t, "reason", reason, "TLS: remote error: certificate required")
}

// blame returns the cause and the reason of an error in one string.
func blame(err error) string {
	cause, reason := check.Blame(err)
	return fmt.Sprintf("%s: %s", cause, reason)
}

func TestErrorsWhileReadingAResponse(t *testing.T) {
	broken := errors.New("broken")
	for _, tt := range []struct {
		err  error
		want string
	}{
		{syscall.ECONNRESET, "refused: connection reset by peer"},
		{os.ErrDeadlineExceeded, "timeout: no answer in time"},
		{io.EOF, "protocol: body: the server closed before its end"},
		{io.ErrUnexpectedEOF, "protocol: body: the server closed before its end"},
		{tls.RecordHeaderError{Msg: "broken"}, "tls: TLS: broken"},
		{&net.OpError{Op: "local error", Err: broken}, "tls: TLS: local error: broken"},
		{&net.OpError{Op: "read", Err: broken}, "protocol: body: read: broken"},
	} {
		fault := check.ProtocolFault("body", tt.err)

		expect(t, tt.err.Error(), blame(fault), tt.want)
	}
}

func TestErrorsOfAHandshake(t *testing.T) {
	invalid := func(err error) error { return &tls.CertificateVerificationError{Err: err} }
	wrongName := x509.HostnameError{Certificate: &x509.Certificate{DNSNames: []string{"web2"}}, Host: "web1"}
	onlyCommonName := x509.HostnameError{Certificate: &x509.Certificate{Subject: pkix.Name{CommonName: "web1"}}, Host: "web1"}
	for _, tt := range []struct {
		err    error
		cause  check.Cause
		suffix string
	}{
		{syscall.ECONNRESET, check.Refused, "connection reset by peer"},
		{io.EOF, check.TLS, "TLS handshake: the server closed"},
		{errors.New("tls: no cipher"), check.TLS, "TLS handshake: no cipher"},
		{invalid(errors.New("expired")), check.TLS, "certificate: expired"},
		{invalid(x509.UnknownAuthorityError{}), check.TLS, "; the server may lack its intermediate certificate; if its CA is private, set roots"},
		{invalid(wrongName), check.TLS, "; set server_name to a name in the certificate"},
		{invalid(onlyCommonName), check.TLS, "give it a subjectAltName, or set roots and verify_name = false"},
	} {
		cause, reason := check.BlameTLS(tt.err)

		if cause != tt.cause || !strings.HasSuffix(reason, tt.suffix) {
			t.Errorf("%v: got %s and %q, want %s and the ending %q", tt.err, cause, reason, tt.cause, tt.suffix)
		}
	}
}
