package check

import (
	"errors"
	"fmt"
	"net/http"
	"os"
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
