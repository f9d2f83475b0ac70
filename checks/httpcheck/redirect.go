package httpcheck

import (
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"luavs/checks/check"
	"luavs/internal/secret"
	"luavs/internal/textfmt"
)

// MaxRedirects is the largest number of redirects that a check can follow.
const MaxRedirects = 10

// nextRequest returns the request that a redirect leads to (RFC 9110, 15.4), or nil if the response is not a redirect
// or redirects are not followed. The run may follow redirectsLeft more.
//
// The request goes to the same address and port, whatever the redirect names, so a server cannot direct a check to
// another server. A redirect to another scheme, name or port is an error.
func (c *HTTPCheck) nextRequest(req *request, response *http.Response, redirectsLeft int) (*request, error) {
	location := response.Header.Get("Location")
	if c.settings.Redirects == 0 || location == "" || !isRedirect(response.StatusCode) {
		return nil, nil
	}
	code := response.StatusCode
	if redirectsLeft == 0 {
		return nil, check.Faultf(check.Status, "status %d: more than %d redirects, the last one to %s",
			code, c.settings.Redirects, textfmt.Quote(secret.Location(location)))
	}
	path, isSameServer := req.resolveLocation(location)
	if !isSameServer {
		return nil, check.Faultf(check.Status, "status %d: a redirect to %s, which is not this server",
			code, textfmt.Quote(secret.Location(location)))
	}
	next := *req
	next.path = path
	if changesToGet(code, req.method) {
		next.method = http.MethodGet
		next.body = nil
	}
	return &next, nil
}

// changesToGet reports whether a redirect turns a request into a GET without a body, as it does in browsers.
func changesToGet(code int, method string) bool {
	switch code {
	case http.StatusMovedPermanently, http.StatusFound:
		return method == http.MethodPost
	case http.StatusSeeOther:
		return method != http.MethodHead
	}
	return false
}

func isRedirect(code int) bool {
	switch code {
	case http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther,
		http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
		return true
	}
	return false
}

// resolveLocation returns the path of a Location header, which may be relative. It reports false if it leads to another
// server.
func (req *request) resolveLocation(location string) (path string, isSameServer bool) {
	base, err := url.Parse(req.scheme + "://" + req.authority + req.path)
	if err != nil {
		return "", false
	}
	to, err := base.Parse(location)
	if err != nil {
		return "", false
	}
	// A server such as nginx names the port on which it listens, instead of that in the Host header.
	listener := net.JoinHostPort(base.Hostname(), strconv.Itoa(int(req.serverPort)))
	namesListener := req.serverPort != 0 && sameHost(req.scheme, to.Host, listener)
	isSameHost := namesListener || sameHost(req.scheme, to.Host, req.authority)
	isSameOrigin := to.Scheme == req.scheme && isSameHost
	if !isSameOrigin || to.User != nil {
		return "", false
	}
	path = to.RequestURI()
	return path, strings.HasPrefix(path, "/") && check.IsVisibleASCII(path)
}

// sameHost reports whether two authorities of a scheme are the same.
func sameHost(scheme, a, b string) bool {
	defaultPort := ":" + strconv.Itoa(int(defaultPorts[scheme]))
	return strings.EqualFold(strings.TrimSuffix(a, defaultPort), strings.TrimSuffix(b, defaultPort))
}
