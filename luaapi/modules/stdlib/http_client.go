package stdlib

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"time"

	"github.com/go-resty/resty/v2"

	"luavs/checks/check"
	"luavs/checks/httpcheck"
	"luavs/checks/tlsclient"
	"luavs/internal/dns"
	"luavs/luaapi/bind/host"
)

// maxCheckConnAge is the age from which a health check replaces a kept connection. A server may go on responding on an
// old connection while it refuses every new client.
const maxCheckConnAge = 30 * time.Second

// maxLookupAge is the time after which any other request resolves the host name of a kept connection again.
const maxLookupAge = 10 * time.Second

// An httpResponse is a complete response.
type httpResponse struct {
	status int
	url    string
	header http.Header
	body   []byte

	becameGet bool // by a redirect
}

// do sends a request and reads the response.
func (r *httpRequest) do(ctx context.Context) (httpResponse, error) {
	// The deadline of a check usually comes first, and the request then needs no context of its own.
	deadline, hasDeadline := ctx.Deadline()
	if !hasDeadline || time.Until(deadline) > r.timeout {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, r.timeout)
		defer cancel()
	}
	raw, err := r.send(ctx)
	if err != nil {
		return httpResponse{}, err
	}
	defer raw.Body.Close()
	if raw.StatusCode == http.StatusSwitchingProtocols {
		// What follows is no body but another protocol, which may never end.
		raw.Body = http.NoBody
	}
	body, err := io.ReadAll(io.LimitReader(raw.Body, int64(r.maxBody)+1))
	if err != nil {
		return httpResponse{}, r.reason(err)
	}
	if len(body) > r.maxBody {
		return httpResponse{}, &host.Failure{Cause: check.Body, Reason: fmt.Sprintf("the body is larger than max_body, which is %d bytes", r.maxBody)}
	}
	return httpResponse{raw.StatusCode, raw.Request.URL.Redacted(), raw.Header, body, raw.Request.Method != r.method}, nil
}

// send sends a request and waits for the header of the response. The caller must close the body.
func (r *httpRequest) send(ctx context.Context) (*http.Response, error) {
	host.SetProgress(ctx, func() string { return "no complete answer of " + r.host() + r.lookup.note() })
	auth, err := r.auth.Current()
	if err != nil {
		return nil, &host.Failure{Cause: check.Local, Reason: err.Error()}
	}
	ctx = r.watch(tlsclient.ForRequest(ctx))
	for {
		r.gotClosedConn = false
		res, err := r.prepare(ctx, auth).Execute(r.method, r.url)
		if err == nil {
			return res.RawResponse, nil
		}
		// Package net/http takes another connection by itself only if the whole request fits into its buffer.
		if !r.gotClosedConn {
			return nil, r.reason(err)
		}
	}
}

// watch returns a context in which the request reports its lookup, and tells a health check whether the server has
// accepted the connection. All hooks are in one trace, because httptrace would combine two by reflection.
func (r *httpRequest) watch(ctx context.Context) context.Context {
	hooks := r.lookup.hooks()
	hooks.GetConn = func(string) {
		r.gotClosedConn = false
		host.SetContact(ctx, check.NoContact)
	}
	hooks.TLSHandshakeStart = func() { host.SetContact(ctx, check.Accepted) }
	hooks.GotConn = func(got httptrace.GotConnInfo) {
		r.gotClosedConn = !claimOrClose(ctx, got)
		// The dial cannot do this, because checks and other tasks share their connections.
		keepAlive(ctx, got.Conn)
		r.lookup.end()
		host.SetContact(ctx, check.Accepted)
	}
	return httptrace.WithClientTrace(ctx, hooks)
}

// claimOrClose reports whether the request of ctx can use the connection that it has got. If not, that is closed.
func claimOrClose(ctx context.Context, got httptrace.GotConnInfo) bool {
	age, isOpen := tlsclient.Claim(got.Conn)
	if !isOpen || !got.Reused {
		return isOpen
	}
	if isOutdated(ctx, got.Conn, age) {
		got.Conn.Close()
		return false
	}
	return true
}

// isOutdated reports whether the request of ctx must replace a kept connection. Outside a check, age alone is no reason,
// so that polls outlast a failure of DNS, and stay with one replica.
func isOutdated(ctx context.Context, conn net.Conn, age time.Duration) bool {
	_, isOfCheck := host.CheckDeadline(ctx)
	if isOfCheck {
		return age >= maxCheckConnAge
	}
	return tlsclient.HasMoved(ctx, conn, dns.Dialer{}, maxLookupAge)
}

// host returns the host in the request's URL.
func (r *httpRequest) host() string { return hostOfURL(r.url) }

func hostOfURL(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return "an invalid URL"
	}
	return u.Host
}

// prepare returns the request. Its body has a Content-Length, also if it is empty: some servers do not
// understand chunks. Resty does not read the body of the response: we do, with a limit and without
// decoding it.
func (r *httpRequest) prepare(ctx context.Context, auth httpcheck.Auth) *resty.Request {
	req := r.client.R().SetContext(ctx).SetDoNotParseResponse(true).SetContentLength(true)
	if r.contentType != "" {
		req.SetHeader("Content-Type", r.contentType)
	}
	req.SetHeaders(r.headers).SetQueryParamsFromValues(r.query)
	if len(r.body) > 0 {
		req.SetBody(r.body)
	}
	if value := auth.HeaderValue(); value != "" {
		req.SetHeader("Authorization", value)
	}
	return req
}

// reason returns why a request failed, in one line, with its cause.
func (r *httpRequest) reason(err error) error {
	var outer *url.Error
	if errors.As(err, &outer) {
		err = outer.Err
	}
	if host.IsConnectionLost(err) {
		// The cause stays a timeout, because the server may have carried out the request.
		return &host.Failure{Cause: check.Timeout, Reason: fmt.Sprintf("%s does not respond: %v", r.host(), err)}
	}
	if errors.Is(err, context.DeadlineExceeded) || host.IsTimeout(err) {
		return &host.Failure{Cause: check.Timeout, Reason: fmt.Sprintf("no complete answer within %v%s", r.timeout, r.lookup.note())}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("%s closed the connection without a complete response: %w", r.host(), err)
	}
	return &host.Failure{Cause: httpCause(err), Reason: err.Error()}
}

// httpCause returns the cause of a failed request. Most errors of crypto/tls have no type, only the prefix "tls: ".
func httpCause(err error) check.Cause {
	var name *net.DNSError
	var conn *net.OpError
	switch {
	case strings.Contains(err.Error(), "tls: ") && !isOfUnixSocket(err):
		return check.TLS
	case errors.As(err, &name):
		return check.Unreachable
	case errors.As(err, &conn) && !isProxyResponse(conn):
		cause, _ := check.Blame(err)
		return cause
	}
	return check.Protocol
}

// These are the operations under which package net/http reports a failure to set up a connection through a proxy.
const (
	socksHandshake = "socks connect"
	proxyHandshake = "proxyconnect"
)

// isProxyResponse reports whether a proxy has accepted the connection, and has then refused the request or hung up. Such
// an error has no errno, so [check.Blame] would take it for a fault of the director.
func isProxyResponse(err *net.OpError) bool {
	switch err.Op {
	case socksHandshake:
		return !check.IsConnectionError(err)
	case proxyHandshake:
		return check.IsEOF(err)
	}
	return false
}
