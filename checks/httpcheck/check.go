package httpcheck

import (
	"context"
	"net/http"
	"net/netip"
	"regexp"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/checks/tlsclient"
	"luavs/checks/transcript"
)

// HTTP holds the settings of an HTTP check. The zero HTTP requests "/" over plain
// HTTP/1.1 and accepts the status codes 200 to 299. Use [NewHTTP] to make a check of
// it.
type HTTP struct {
	connect.Route                       // where to connect
	Proxy         connect.ProxyProtocol // the PROXY header, sent first

	Through   netip.AddrPort // an HTTP proxy to connect through; the zero AddrPort for none
	ProxyFor  string         // the server is an HTTP proxy itself: request from this host, perhaps with :port
	ProxyAuth Auth           // for the proxy

	TLS                   bool // HTTPS
	tlsclient.TLSSettings      // for HTTPS; Host if ServerName is empty, what Version needs if ALPN is

	Version     HTTPVersion // HTTP/1.1 if empty, unless ALPN lets the server choose
	Method      string      // GET if empty
	Path        string      // with the query, as it goes over the wire; "/" if empty
	AnyPath     bool        // Path need not start with a slash
	Host        string      // the Host header; the address and port of the server if empty
	Header      http.Header // more headers; User-Agent replaces the default, which is luavs
	Auth        Auth        // the Authorization header
	RequestBody []byte      // sent with a Content-Length
	Redirects   int         // how many are followed, on the same server only
	Reuse       bool        // keep the connection for the next run

	Status         StatusSet      // accepted; 200-299 if empty
	DegradedStatus StatusSet      // accepted too, as Degraded
	HeaderWants    []HeaderWant   // what the headers of the response must be
	BodyContains   string         // the body must contain this text
	BodyMatch      *regexp.Regexp // the body must match this
	JSON           []JSONWant     // what the body must say as JSON
	BodyLimit      int            // bytes of the body that are read; 0 is DefaultLimit
	PartialBody    bool           // the body is judged as far as it has arrived, even if it ends early or never

	DegradedLatency time.Duration // a slower run is Degraded; 0 for no limit
	MaxLatency      time.Duration // a slower run is a Fail; 0 for no limit
}

// An HTTPVersion is a version of HTTP.
type HTTPVersion string

// The versions.
const (
	HTTP10 HTTPVersion = "1.0"
	HTTP11 HTTPVersion = "1.1"
	HTTP2  HTTPVersion = "2" // with TLS by ALPN "h2", without by prior knowledge (RFC 9113, 3.3)
)

// An HTTPCheck sends one HTTP request over a connection of its own and judges the
// response. It stores no cookies and uses no proxy from the environment. Use [NewHTTP].
//
// It does not use [http.Transport], which starts goroutines for each connection that
// outlive the request; httpConn says what else speaks against it.
//
// With Reuse it keeps at most one idle connection to each server, for at most
// [IdleLimit]; Close closes them.
type HTTPCheck struct {
	set      HTTP
	want     check.Want        // what the body has to contain
	tls      *tlsclient.Client // nil for plain HTTP
	idle     idleConns
	template *requestTemplate // nil unless plain
}

// Check implements [Check].
func (c *HTTPCheck) Check(ctx context.Context, t check.Target) check.Result {
	if c.template != nil && transcript.From(ctx) == nil { // the poller does not keep the header of a response
		return poller.PollOnce(ctx, c, t)
	}
	r := check.Start(ctx)
	return r.Result(c.run(r, t))
}

// Close closes the idle connections. Later runs keep none.
func (c *HTTPCheck) Close() error {
	c.idle.close()
	return nil
}

// Call sends the request and returns the response, which is not judged yet. If there is
// no error, the caller reads the body and then calls closeConn.
func (c *HTTPCheck) Call(r *check.Run, t check.Target) (response *http.Response, closeConn func(), err error) {
	q, err := c.firstRequest(t)
	if err != nil {
		return nil, nil, err
	}
	conn, response, err := c.send(r, t, q)
	if err != nil {
		return nil, nil, err
	}
	return response, conn.close, nil
}

// run sends the request, follows redirects and judges the final response.
func (c *HTTPCheck) run(r *check.Run, t check.Target) error {
	began := time.Now()
	q, err := c.firstRequest(t)
	if err != nil {
		return err
	}
	for left := c.set.Redirects; q != nil; left-- {
		if q, err = c.runOne(r, t, q, left); err != nil {
			return err
		}
	}
	return c.judgeLatency(r, time.Since(began))
}

// runOne sends one request. If the response is a redirect to follow it returns the next
// request, otherwise it judges the response.
func (c *HTTPCheck) runOne(r *check.Run, t check.Target, q *request, left int) (*request, error) {
	conn, response, err := c.send(r, t, q)
	if err != nil {
		return nil, err
	}
	next, err := c.nextRequest(q, response, left)
	if next != nil || err != nil {
		conn.close()
		return next, err
	}
	whole, err := c.judge(r, response)
	if err != nil && transcript.From(r.Context) != nil {
		c.showBody(r, conn, response)
	}
	if err != nil || !whole || !conn.canBeReused(response) || !c.idle.put(conn) {
		conn.close()
	}
	return nil, err
}

// send sends a request and returns the header of the response. It uses an idle
// connection if there is one. The server may close that at any time; then send repeats
// the request on a new connection.
func (c *HTTPCheck) send(r *check.Run, t check.Target, q *request) (*connection, *http.Response, error) {
	if conn := c.idle.take(r, keyOf(c.set.Route, t), c.tls); conn != nil {
		response, err := c.sendReused(r, conn, q)
		if err == nil || !conn.wasClosedByServer(err) {
			return conn, response, err
		}
		r.Steps = nil
	}
	conn, err := c.connect(r, t)
	if err != nil {
		return nil, nil, err
	}
	response, err := exchange(r, conn, q)
	return conn, response, err
}

// sendReused sends a request on a connection of an earlier run. The certificate may
// have come too close to its expiry since then.
func (c *HTTPCheck) sendReused(r *check.Run, conn *connection, q *request) (*http.Response, error) {
	if c.tls != nil {
		if err := c.tls.JudgeExpiry(r, conn.expires); err != nil {
			conn.close()
			return nil, err
		}
	}
	return exchange(r, conn, q)
}

// exchange sends a request, and closes the connection if there is no response.
func exchange(r *check.Run, conn *connection, q *request) (*http.Response, error) {
	shown := transcript.From(r.Context)
	shown.Request(q.method, q.authority, q.path, q.header, int64(len(q.body)))
	response, err := conn.http.exchange(r, q)
	if err != nil {
		conn.close()
		return nil, err
	}
	shown.Response(response)
	return response, nil
}

// isPlain reports whether a [poller.Poller] can run the check: it sends one HTTP/1.1
// request over a TCP connection of its own, and judges only the status and the text of
// the body. Most checks are plain.
func (c *HTTPCheck) isPlain() bool {
	set := c.set
	return !set.TLS && set.Proxy == "" && !set.Through.IsValid() && set.ProxyFor == "" &&
		set.Version == HTTP11 && set.Redirects == 0 && !set.Reuse && !set.Auth.hasFile() &&
		set.DegradedStatus == (StatusSet{}) && len(set.HeaderWants) == 0 && len(set.JSON) == 0 &&
		set.DegradedLatency == 0 && set.MaxLatency == 0
}

// Asks returns the address that a check of a server connects to.
func (c *HTTPCheck) Asks(server netip.AddrPort) netip.AddrPort { return c.set.Route.Asks(server) }

// Simulate implements [check.Simulator].
func (c *HTTPCheck) Simulate(ctx context.Context, _ check.Target, a check.Reply) check.Result {
	r, err := a.Start(ctx)
	if err != nil {
		return r.Failed(err)
	}
	return r.Result(c.JudgeReply(r, a))
}
