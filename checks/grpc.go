package checks

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/httpcheck"
	"luavs/checks/tlsclient"
)

// grpcPath is the method of gRPC's health service (https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
const grpcPath = "/grpc.health.v1.Health/Check"

// GRPC holds the settings of a gRPC health check. The zero GRPC queries the health of the whole server, over HTTP/2
// without TLS. Use [NewGRPC] to make a check of it.
type GRPC struct {
	connect.Route                               // where to connect
	Proxy                 connect.ProxyProtocol // the PROXY header, sent first
	TLS                   bool                  // use TLS
	tlsclient.TLSSettings                       // for TLS; ALPN is "h2"

	Service   string         // the name of the service; empty for the whole server
	Authority string         // the name of the server; its address if empty
	Header    http.Header    // metadata
	Auth      httpcheck.Auth // the authorization metadata
}

// A GRPCCheck passes when a service of the server is SERVING. Use [NewGRPC].
type GRPCCheck struct {
	settings GRPC
	http     *httpcheck.HTTPCheck // makes the call
}

// NewGRPC makes a check from its settings. The error lists every mistake, each on a line of its own that begins with
// the name of the setting in a policy.
func NewGRPC(settings GRPC) (*GRPCCheck, error) {
	grpcErr := settings.mistakes()
	call, httpErr := httpcheck.NewHTTP(settings.httpSettings())
	if err := errors.Join(grpcErr, httpErr); err != nil {
		return nil, err
	}
	return &GRPCCheck{settings: settings, http: call}, nil
}

// httpSettings describes the call as an HTTP request.
func (settings GRPC) httpSettings() httpcheck.HTTP {
	header := settings.metadata()
	header.Set("Content-Type", "application/grpc")
	header.Set("Te", "trailers")
	request := httpcheck.HTTP{
		Route:       settings.Route,
		Proxy:       settings.Proxy,
		TLS:         settings.TLS,
		TLSSettings: settings.TLSSettings,
		Version:     httpcheck.HTTP2,
		Method:      http.MethodPost,
		Path:        grpcPath,
		Header:      header,
		Auth:        settings.Auth,
		RequestBody: grpcRequest(settings.Service),
	}
	// An invalid authority must not be reported a second time, as an invalid host.
	if check.IsVisibleASCII(settings.Authority) {
		request.Host = settings.Authority
	}
	return request
}

// metadata returns a copy of Header with canonical names.
func (settings GRPC) metadata() http.Header {
	header := http.Header{}
	for name, values := range settings.Header {
		header[http.CanonicalHeaderKey(name)] = slices.Clone(values)
	}
	return header
}

// maxGRPCService is the largest length of the name of a service, in bytes.
const maxGRPCService = 1000

// mistakes joins the errors in the settings that the HTTP check does not find.
func (settings GRPC) mistakes() error {
	errs := []error{
		check.MistakeUnless(len(settings.Service) <= maxGRPCService, "service",
			"%d bytes, want at most %d", len(settings.Service), maxGRPCService),
		check.BadValueUnless(check.IsVisibleASCII(settings.Authority), "authority", settings.Authority,
			"want a name or an address, perhaps with :port"),
	}
	for _, name := range slices.Sorted(maps.Keys(settings.metadata())) {
		isReserved := name == "Content-Type" || name == "Te" || strings.HasPrefix(name, "Grpc-")
		if isReserved {
			errs = append(errs, check.Mistakef("headers", "%s: the check sets it itself", name))
		}
	}
	return errors.Join(errs...)
}

// Check implements [Check].
func (c *GRPCCheck) Check(ctx context.Context, t check.Target) check.Result {
	r := check.Start(ctx)
	return r.Result(c.run(r, t))
}

func (c *GRPCCheck) run(r *check.Run, t check.Target) error {
	response, closeConn, err := c.http.Call(r, t)
	if err != nil {
		return err
	}
	defer closeConn()
	return c.judge(r, response)
}

// String returns the identity of the check.
func (c *GRPCCheck) String() string { return c.describe(new(check.Identity)) }

// Label returns the identity in the form for people; see [check.Identity.IsLabel].
func (c *GRPCCheck) Label() string { return c.describe(&check.Identity{IsLabel: true}) }

func (c *GRPCCheck) describe(id *check.Identity) string {
	id.Word("grpc")
	connect.AddRoute(id, c.settings.Route)
	id.Field("proxy_protocol", string(c.settings.Proxy))
	id.Field("service", c.settings.Service)
	id.Field("authority", c.settings.Authority)
	id.Headers(c.settings.Header)
	id.Digest("auth", c.settings.Auth.Identity())
	id.Flag("tls", c.settings.TLS)
	tlsclient.AddSettings(id, c.settings.TLSSettings)
	return id.String()
}

// Asks returns the address that a check of a server connects to.
func (c *GRPCCheck) Asks(server netip.AddrPort) netip.AddrPort { return c.settings.Route.Asks(server) }

// Simulate implements [check.Simulator].
func (c *GRPCCheck) Simulate(ctx context.Context, _ check.Target, reply check.Reply) check.Result {
	r, err := reply.Connect(ctx)
	if err != nil {
		return r.Failed(err)
	}
	if err := c.http.JudgeReply(r, check.Reply{Expires: reply.Expires}); err != nil {
		return r.Failed(err)
	}
	health := cmp.Or(reply.Text, grpcServing)
	return r.Result(c.judgeHealth(r, health))
}
