package stdlib

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

const (
	userAgent    = "luavs"
	maxRedirects = 10
)

// redirect follows a redirect, or makes it the answer. A Unix socket serves one origin, so none leads away from it.
func (t transport) redirect(next *http.Request, via []*http.Request) error {
	leavesSocket := t.unix.isSet() && leftOrigin(next)
	if !t.follow || leavesSocket {
		return http.ErrUseLastResponse
	}
	return followRedirect(next, via)
}

// followRedirect prepares the next request of a redirect. Once redirects have left the origin of the
// first request (RFC 6454: scheme, host and port), no request has anything of what the script sent
// there, not even after a redirect back. A redirect that would repeat a body elsewhere is the answer.
func followRedirect(next *http.Request, via []*http.Request) error {
	switch {
	case len(via) > maxRedirects: // via includes the first request, which is no redirect
		return fmt.Errorf("stopped after %d redirects", maxRedirects)
	case !leftOrigin(next):
		return nil
	case next.ContentLength != 0:
		return http.ErrUseLastResponse
	}
	next.Header = http.Header{"User-Agent": {userAgent}}
	next.Host = ""
	return nil
}

// leftOrigin reports whether one of the redirects that led to a request led to another origin.
func leftOrigin(r *http.Request) bool {
	for ; r.Response != nil; r = r.Response.Request {
		if origin(r.URL) != origin(r.Response.Request.URL) {
			return true
		}
	}
	return false
}

// origin returns the scheme, host and port of a URL in a form that can be compared.
func origin(u *url.URL) string {
	port := u.Port()
	if port == "" {
		port = map[string]string{"http": "80", "https": "443"}[u.Scheme]
	}
	return u.Scheme + "://" + strings.ToLower(u.Hostname()) + " " + port
}

// A certificateGuard shows the client certificate of a script only to the origin that the script named.
type certificateGuard struct {
	named, others *http.Transport
}

// guardCertificate returns a transport like wire, whose certificate other origins do not see.
func guardCertificate(wire *http.Transport) http.RoundTripper {
	if len(wire.TLSClientConfig.Certificates) == 0 {
		return wire
	}
	others := wire.Clone()
	others.TLSClientConfig.Certificates = nil
	others.TLSClientConfig.GetClientCertificate = nil
	return certificateGuard{wire, others}
}

// RoundTrip implements [http.RoundTripper].
func (g certificateGuard) RoundTrip(r *http.Request) (*http.Response, error) {
	if leftOrigin(r) {
		return g.others.RoundTrip(r)
	}
	return g.named.RoundTrip(r)
}

// CloseIdleConnections is called by [http.Client.CloseIdleConnections].
func (g certificateGuard) CloseIdleConnections() {
	g.named.CloseIdleConnections()
	g.others.CloseIdleConnections()
}
