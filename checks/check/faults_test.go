package check

import (
	"errors"
	"net"
	"testing"
)

// With TLS 1.3, a server refuses a client's certificate only at the first read.
func TestAnAlertAfterTheHandshakeIsTheServersFault(t *testing.T) {
	cause, reason := Blame(&net.OpError{Op: "remote error", Err: errors.New("tls: certificate required")})
	if cause != TLS || reason != "TLS: remote error: certificate required" {
		t.Errorf("got %s: %s", cause, reason)
	}
}
