package check

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
)

// timeoutReason describes a timeout whose length is not known.
const timeoutReason = "no answer in time"

// A fault is an error with its cause and its complete reason.
type fault struct {
	cause  Cause
	reason string

	// httpStatus is set if the cause is the status of an HTTP response, and httpPath is the path that was requested.
	httpStatus int
	httpPath   string
}

// HTTPStatusFault returns the error for an HTTP status that a check of a path does not accept.
func HTTPStatusFault(path string, status int, want fmt.Stringer) error {
	reason := fmt.Sprintf("status %d, want %v", status, want)
	return &fault{cause: Status, reason: reason, httpStatus: status, httpPath: path}
}

// redirectsFrontPage reports whether the fault is a redirect at "/", as to the login page of a new release.
func (f *fault) redirectsFrontPage() bool {
	isRedirect := f.httpStatus >= http.StatusMultipleChoices && f.httpStatus < http.StatusBadRequest
	return isRedirect && f.httpPath == "/"
}

// Error implements error.
func (f *fault) Error() string { return f.reason }

// Faultf returns an error that gives a result its cause and its reason. With the cause [Local] the result is Unknown,
// otherwise a fail.
func Faultf(cause Cause, format string, args ...any) error {
	return &fault{cause: cause, reason: fmt.Sprintf(format, args...)}
}

// Blame returns the cause of an error of a connection, and its text without addresses and names of system calls. The
// cause is [Local] if the server is not to blame.
func Blame(err error) (Cause, string) {
	if f, ok := errors.AsType[*fault](err); ok {
		return f.cause, f.reason
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return Timeout, timeoutReason
	}
	if IsTLSError(err) {
		return TLS, "TLS: " + trimTLS(err)
	}
	return classify(err)
}

// BlameTLS is [Blame] for an error of a TLS handshake.
func BlameTLS(err error) (Cause, string) { return Blame(TLSFault(err)) }

// IsConnectionError reports whether err comes from the connection, not from the data that was received.
func IsConnectionError(err error) bool {
	var errno syscall.Errno
	return errors.As(err, &errno) || errors.Is(err, os.ErrDeadlineExceeded)
}

// IsTLSError reports whether err is an alert or a broken record (RFC 8446, 6). With TLS 1.3 a server refuses a client
// only after the handshake.
func IsTLSError(err error) bool {
	if _, isBrokenRecord := errors.AsType[tls.RecordHeaderError](err); isBrokenRecord {
		return true
	}
	opError, ok := errors.AsType[*net.OpError](err)
	if !ok {
		return false
	}
	// Package tls reports the alerts that it receives and sends as these two operations.
	return opError.Op == "remote error" || opError.Op == "local error"
}

// IsEOF reports whether err means that the server closed the connection.
func IsEOF(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// ProtocolFault turns an error from reading a response into a fault with the cause [Protocol] or [TLS]. Errors of the
// connection stay as they are. The place names the part that was being read, such as "header".
func ProtocolFault(place string, err error) error {
	switch {
	case IsConnectionError(err):
		return err
	case IsTLSError(err):
		return Faultf(TLS, "TLS: %s", trimTLS(err))
	case IsEOF(err):
		return Faultf(Protocol, "%s: the server closed before its end", place)
	}
	return Faultf(Protocol, "%s: %v", place, err)
}

// TLSFault is [ProtocolFault] for an error of a TLS handshake.
func TLSFault(err error) error {
	var cert *tls.CertificateVerificationError
	switch {
	case IsConnectionError(err):
		return err
	case errors.As(err, &cert):
		return Faultf(TLS, "certificate: %v%s", cert.Err, certificateAdvice(cert.Err))
	case IsEOF(err):
		return Faultf(TLS, "TLS handshake: the server closed")
	}
	return Faultf(TLS, "TLS handshake: %s", trimTLS(err))
}

// certificateAdvice says how to make a certificate acceptable. An incomplete chain comes first, because roots would
// hide that fault from the check, but not from clients.
func certificateAdvice(err error) string {
	wrongName, isWrongName := errors.AsType[x509.HostnameError](err)
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return "; the server may lack its intermediate certificate; if its CA is private, set roots"
	case isWrongName && !hasAlternativeName(wrongName.Certificate):
		return "; no server_name can match it, so give it a subjectAltName, or set roots and verify_name = false"
	case isWrongName:
		return "; set server_name to a name in the certificate"
	}
	return ""
}

// hasAlternativeName reports whether any name can match a certificate. Go ignores its Common Name.
func hasAlternativeName(c *x509.Certificate) bool { return len(c.DNSNames)+len(c.IPAddresses) > 0 }

// trimTLS returns the text of err without the prefix of package tls, which a reason would repeat.
func trimTLS(err error) string { return strings.Replace(err.Error(), "tls: ", "", 1) }
