package httpcheck

import (
	"context"
	"net/http"
	"net/netip"

	"luavs/checks/check"
	"luavs/checks/poller"
	"luavs/checks/tlsclient"
)

// An HTTPCheck sends an HTTP request and evaluates the response. It stores no cookies, uses no proxy from the
// environment, and starts no goroutine. Use [NewHTTP] to make one.
//
// Each run has a connection of its own. With Reuse, the check instead keeps at most one idle connection to each server,
// for at most [IdleLimit] or until [HTTPCheck.Close].
type HTTPCheck struct {
	settings HTTP
	bodyWant check.Want
	idle     idleConns

	// tls is nil unless the check uses HTTPS.
	tls *tlsclient.Client

	// template is nil unless the check is plain; see [HTTPCheck.isPlain].
	template *requestTemplate
}

// NewHTTP makes a check from its settings. The error lists every mistake, each on its own line, which begins with the
// name of the setting in a policy.
func NewHTTP(settings HTTP) (*HTTPCheck, error) {
	settings = settings.withDefaults()
	if err := settings.mistakes(); err != nil {
		return nil, err
	}
	c := &HTTPCheck{
		settings: settings,
		bodyWant: check.Want{Text: []byte(settings.BodyContains), Pattern: settings.BodyMatch},
		idle:     idleConns{enabled: settings.Reuse, conns: map[connKey]*idleConn{}},
	}
	if settings.TLS {
		c.tls = settings.tlsClient()
	}
	if c.isPlain() {
		c.template = c.newTemplate()
	}
	return c, nil
}

// Check implements [check.Check].
func (c *HTTPCheck) Check(ctx context.Context, t check.Target) check.Result {
	// A transcript shows the header of the response, which the session of a poller does not keep.
	if c.template != nil && check.TranscriptOf(ctx) == nil {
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

// Call sends the request and returns the response, which is not evaluated yet. If there is no error, the caller reads
// the body and then calls closeConn.
func (c *HTTPCheck) Call(r *check.Run, t check.Target) (response *http.Response, closeConn func(), err error) {
	req, err := c.firstRequest(t)
	if err != nil {
		return nil, nil, err
	}
	conn, response, err := c.send(r, t, req)
	if err != nil {
		return nil, nil, err
	}
	return response, conn.close, nil
}

// isPlain reports whether a [poller.Poller] can run the check: it sends one HTTP/1.1 request over a TCP connection of
// its own, and evaluates only the status and the body. Most checks are plain.
func (c *HTTPCheck) isPlain() bool {
	settings := &c.settings
	isDirect := !settings.TLS && settings.Proxy == "" && !settings.usesProxy()
	hasOneRequest := settings.Redirects == 0 && !settings.Reuse
	fitsTemplate := settings.Version == HTTP11 && !settings.Auth.hasFile()
	expectsHugeJSON := len(settings.JSON) > 0 && settings.BodyLimit > check.DefaultLimit
	needsLittleParsing := len(settings.HeaderWants) == 0 && !expectsHugeJSON
	ignoresLatency := settings.DegradedLatency == 0 && settings.MaxLatency == 0
	hasSimpleConditions := needsLittleParsing && ignoresLatency && settings.DegradedStatus.isEmpty()
	return isDirect && hasOneRequest && fitsTemplate && hasSimpleConditions
}

// Asks returns the address that a check of a server connects to.
func (c *HTTPCheck) Asks(server netip.AddrPort) netip.AddrPort { return c.settings.Route.Asks(server) }

// Simulate implements [check.Simulator].
func (c *HTTPCheck) Simulate(ctx context.Context, t check.Target, reply check.Reply) check.Result {
	r, err := reply.Connect(ctx)
	if err != nil {
		return r.Failed(err)
	}
	err = c.JudgeReply(r, reply)
	c.setURL(r.Response, c.Asks(t.Addr), c.settings.Path)
	return r.Result(err)
}
