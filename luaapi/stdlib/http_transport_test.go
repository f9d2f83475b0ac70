package stdlib

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"syscall"
	"testing"

	"luavs/checks"
	"luavs/checks/tlsclient"
)

func TestHTTPTransportsAreBounded(t *testing.T) {
	clients := newHTTPClients(nil)
	for i := range 3 * maxTransports {
		clients.client(transport{tls: checks.TLSSettings{ServerName: fmt.Sprint(i)}}, &tlsclient.Cache{})
		if n := len(clients.all); n > maxTransports {
			t.Fatalf("%d transports, want at most %d", n, maxTransports)
		}
	}
}

func TestHTTPTakesNoProxyFromTheEnvironment(t *testing.T) {
	t.Setenv("http_proxy", "http://127.0.0.1:1")
	t.Setenv("HTTP_PROXY", "http://127.0.0.1:1")
	client := newHTTPClient(transport{}, &tls.Config{})
	if client.GetClient().Transport.(transcribingTransport).next.(*http.Transport).Proxy != nil {
		t.Error("the transport asks the environment for a proxy")
	}
}

func TestCausesOfFailedRequests(t *testing.T) {
	for want, err := range map[checks.Cause]error{
		checks.Unreachable: &net.OpError{Op: "dial", Err: &net.DNSError{Err: "no such host", Name: "x"}},
		checks.Refused:     &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED},
		checks.TLS:         &net.OpError{Op: "remote error", Err: errors.New("tls: bad certificate")},
		checks.Local:       &net.OpError{Op: "dial", Err: syscall.EMFILE},
		checks.Protocol:    io.ErrUnexpectedEOF,
	} {
		if got := httpCause(err); got != want {
			t.Errorf("%v: %s, want %s", err, got, want)
		}
	}
}
