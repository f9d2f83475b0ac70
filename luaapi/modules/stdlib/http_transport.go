package stdlib

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/go-resty/resty/v2"
	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/tlsclient"
	"luavs/internal/dns"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/vm"
)

// Requests with the same settings share a client. A redirect to another origin gets no credentials.

const (
	// maxTransports bounds the connection pools, because a script may use a new
	// server_name for each request.
	maxTransports = 32
	maxHeader     = 64 << 10
)

// A transport has the settings that requests must have in common to share connections.
type transport struct {
	tls    tlsclient.TLSSettings
	route  connect.Route
	proxy  *url.URL // nil for none
	unix   unixSocket
	follow bool

	// alwaysConnects gives each request a connection of its own.
	alwaysConnects bool
}

// mustConnect reports whether the running task needs a new connection for each request.
func mustConnect(L *lua.LState) bool { return host.IsOfBuiltInCheck(vm.Context(L)) }

// readTransport reads how to connect, apart from the TLS settings, which the caller has read.
func readTransport(h *host.Host, f *args.Fields, trust tlsclient.TLSSettings) transport {
	t := transport{tls: trust, route: settings.ReadOutgoing(f), proxy: settings.ReadProxy(f), follow: f.Bool("follow", false)}
	settings.NoteSettings(f, t.route.Mistakes())
	t.unix = readSocketOption(h, f)
	t.alwaysConnects = mustConnect(f.State())
	return t
}

// A transportKey is a [Transport] in a form that can be compared.
type transportKey struct {
	serverName, proxy, socket string

	credentials                tlsclient.Credentials // so that renewed ones get new connections
	minVersion                 uint16
	insecure, skipName, follow bool
	alwaysConnects             bool
	route                      connect.Route
}

func (t transport) compare(credentials tlsclient.Credentials) transportKey {
	key := transportKey{
		serverName: t.tls.ServerName, credentials: credentials, minVersion: t.tls.MinVersion,
		insecure: t.tls.InsecureSkipVerify, skipName: t.tls.SkipName, follow: t.follow, route: t.route, socket: t.unix.path,
		alwaysConnects: t.alwaysConnects,
	}
	if t.proxy != nil {
		key.proxy = t.proxy.String()
	}
	return key
}

// httpClients has the HTTP clients of one VM, one for each [Transport], so that requests
// reuse connections. Idle connections close by themselves, even if the policy has
// ended. It is safe for concurrent use.
type httpClients struct {
	mocks *host.Mocks
	mu    sync.Mutex
	all   map[transportKey]*resty.Client
}

func newHTTPClients(w *host.Mocks) *httpClients {
	return &httpClients{mocks: w, all: map[transportKey]*resty.Client{}}
}

// client returns the client for a transport. Its error lists all mistakes in the settings,
// one a line, as checks do.
func (c *httpClients) client(t transport, certificates *tlsclient.Cache) (*resty.Client, error) {
	secure, err := certificates.Client(t.tls)
	if err != nil {
		return nil, err
	}
	return c.current(t, secure), nil
}

// current returns the client for a transport, with the certificates that secure has now.
func (c *httpClients) current(t transport, secure *tlsclient.Client) *resty.Client {
	credentials := secure.Credentials()
	c.mu.Lock()
	defer c.mu.Unlock()
	key := t.compare(credentials)
	if client := c.all[key]; client != nil {
		return client
	}
	client := newHTTPClient(t, secure.ConfigWith(credentials))
	if c.mocks != nil {
		client.SetTransport(t.simulated(c.mocks))
	}
	if len(c.all) >= maxTransports {
		c.drop()
	}
	c.all[key] = client
	return client
}

// simulated returns a transport that passes requests to a world, with the settings that a mock depends on.
func (t transport) simulated(w *host.Mocks) http.RoundTripper {
	wire := w.HTTP
	if t.tls.InsecureSkipVerify {
		wire = host.Unverified{Next: wire}
	}
	if t.unix.isSet() {
		wire = host.ThroughSocket{Path: t.unix.path, Next: wire}
	}
	return wire
}

// drop removes all clients. Running requests continue.
func (c *httpClients) drop() {
	for key, client := range c.all {
		client.GetClient().CloseIdleConnections()
		delete(c.all, key)
	}
}

// newHTTPClient returns a client without automatic behaviour: no cookies, no proxy from
// the environment, no retries and no decompression.
func newHTTPClient(t transport, config *tls.Config) *resty.Client {
	wire := t.newWire()
	wire.TLSClientConfig = config
	wire.DisableCompression = true
	wire.MaxIdleConnsPerHost = 4
	return resty.NewWithClient(&http.Client{Transport: spaceEscaper{transcribingTransport{guardCertificate(wire)}}}).
		SetAllowGetMethodPayload(true).
		SetDisableWarn(true).
		SetHeader("User-Agent", userAgent).
		SetRedirectPolicy(resty.RedirectPolicyFunc(t.redirect))
}

// newWire returns a transport that connects to the network, or only to the Unix socket.
func (t transport) newWire() *http.Transport {
	if !t.unix.isSet() {
		wire := tlsclient.NewHTTPTransport(dns.Dialer{Base: *t.route.Dialer()}.DialContext, t.proxy)
		wire.DisableKeepAlives = t.alwaysConnects
		return wire
	}
	wire := tlsclient.NewHTTPTransport(t.unix.dialHTTP, nil)
	// A kept connection could lead to a socket that is no longer at the path, and a new one costs little.
	wire.DisableKeepAlives = true
	return wire
}

// A spaceEscaper escapes the spaces in a query, which net/http would send as they are, in an invalid request line.
type spaceEscaper struct{ transcribingTransport }

// RoundTrip implements [http.RoundTripper].
func (e spaceEscaper) RoundTrip(request *http.Request) (*http.Response, error) {
	if strings.Contains(request.URL.RawQuery, " ") {
		request = request.Clone(request.Context())
		request.URL.RawQuery = strings.ReplaceAll(request.URL.RawQuery, " ", "%20")
	}
	return e.transcribingTransport.RoundTrip(request)
}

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

// A transcribingTransport shows each request and response to luavs try --verbose, including those of redirects.
type transcribingTransport struct{ next http.RoundTripper }

func (t transcribingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	shown := check.TranscriptOf(r.Context())
	if shown == nil {
		return t.next.RoundTrip(r)
	}
	shown.Request(r.Method, cmp.Or(r.Host, r.URL.Host), r.URL.RequestURI(), r.Header, r.ContentLength)
	response, err := t.next.RoundTrip(r)
	if err == nil {
		shown.Response(response)
	}
	return response, err
}

// CloseIdleConnections lets [http.Client.CloseIdleConnections] reach the transport below.
func (t transcribingTransport) CloseIdleConnections() {
	(&http.Client{Transport: t.next}).CloseIdleConnections()
}
