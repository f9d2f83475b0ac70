package api

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"syscall"
	"time"
)

// Remote says how to reach the API of a daemon.
type Remote struct {
	URL    string         // such as https://lb1.example.org:9756
	Secret string         // of a key
	Roots  *x509.CertPool // nil: those of the system
}

// remote is the connection of a [Client] to an API.
type remote struct {
	secret    string
	transport *http.Transport
}

const (
	connectTimeout = 10 * time.Second
	idleTimeout    = 30 * time.Second // shorter than the daemon's, so that no request meets a closing connection
)

// NewRemoteClient returns a client for an API. It sends the key only to that address, and without TLS only on
// loopback: it uses no proxy and follows no redirect.
func NewRemoteClient(r Remote) (*Client, error) {
	u, err := url.Parse(strings.TrimSuffix(r.URL, "/"))
	if err != nil || !isBaseURL(u) {
		return nil, errors.New("want a URL such as https://lb1.example.org:9756") // without the text, which may have a secret
	}
	dialer := &net.Dialer{Timeout: connectTimeout}
	if u.Scheme == "http" {
		if u.Hostname() != "localhost" && !isLoopback(u.Hostname()) {
			return nil, errClearText
		}
		dialer.Control = onlyLoopback // a resolver decides what localhost is
	}
	transport := &http.Transport{
		DialContext: dialer.DialContext, IdleConnTimeout: idleTimeout,
		TLSClientConfig: &tls.Config{RootCAs: r.Roots}, TLSHandshakeTimeout: connectTimeout,
	}
	return &Client{path: u.String(), timeout: clientTimeout, remote: &remote{r.Secret, transport}}, nil
}

// isBaseURL reports whether u names a web server, and perhaps a path, but nothing else.
func isBaseURL(u *url.URL) bool {
	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	hasExtras := u.User != nil || u.RawQuery != "" || u.Fragment != ""
	return isHTTP && u.Hostname() != "" && !hasExtras
}

var errClearText = errors.New("http:// would send the key in clear text; use https://, or an address on loopback")

func isLoopback(host string) bool {
	ip, _ := netip.ParseAddr(host)
	return ip.IsLoopback()
}

func onlyLoopback(_, address string, _ syscall.RawConn) error {
	if host, _, _ := net.SplitHostPort(address); !isLoopback(host) {
		return errClearText
	}
	return nil
}

// do sends a request with the key.
func (r *remote) do(req *http.Request, timeout time.Duration) (*http.Response, error) {
	req.Header.Set("Authorization", "Bearer "+r.secret)
	client := http.Client{
		Transport: r.transport, Timeout: timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return client.Do(req)
}

// explainRemote adds to an error of the connection to an API what to do about it.
func explainRemote(address string, err error) error {
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("cannot connect to the daemon at %s; check that `luavs run` is running with --api", address)
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return fmt.Errorf("daemon at %s: its certificate is from an unknown CA; set LUAVS_ROOTS to the file of that CA", address)
	}
	return fmt.Errorf("daemon at %s: %w", address, err)
}
