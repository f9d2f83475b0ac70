package checks

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/httpcheck"
	"luavs/checks/tlsclient"
)

// grpcPath is the method of gRPC's health service
// (https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
const grpcPath = "/grpc.health.v1.Health/Check"

// GRPC holds the settings of a gRPC health check. The zero GRPC queries the health of
// the whole server, over HTTP/2 without TLS. Use [NewGRPC] to make a check of it.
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
	set  GRPC
	http *httpcheck.HTTPCheck // makes the call
}

// NewGRPC makes a check from its settings. The error lists every mistake, each on a
// line of its own that begins with the name of the setting in a policy.
func NewGRPC(set GRPC) (*GRPCCheck, error) {
	header := http.Header{}
	for name, values := range set.Header {
		header[http.CanonicalHeaderKey(name)] = slices.Clone(values)
	}
	own := set.mistakes(header)
	if !check.IsVisibleASCII(set.Authority) {
		set.Authority = "" // reported already
	}
	header.Set("Content-Type", "application/grpc")
	header.Set("Te", "trailers")
	call, err := httpcheck.NewHTTP(httpcheck.HTTP{
		Route: set.Route, Proxy: set.Proxy, TLS: set.TLS, TLSSettings: set.TLSSettings,
		Version: httpcheck.HTTP2, Method: http.MethodPost, Path: grpcPath, Host: set.Authority,
		Header: header, Auth: set.Auth, RequestBody: grpcRequest(set.Service),
	})
	if err = errors.Join(own, err); err != nil {
		return nil, err
	}
	return &GRPCCheck{set, call}, nil
}

// maxGRPCService is the largest length of the name of a service, in bytes.
const maxGRPCService = 1000

// mistakes joins what is wrong with the settings that HTTP does not have. GRPC itself
// sets some metadata.
func (set GRPC) mistakes(header http.Header) error {
	errs := []error{
		check.MistakeUnless(len(set.Service) <= maxGRPCService, "service: %d bytes, want at most %d", len(set.Service), maxGRPCService),
		check.MistakeUnless(check.IsVisibleASCII(set.Authority), "authority %q: want a name or an address, perhaps with :port", set.Authority),
	}
	for _, name := range slices.Sorted(maps.Keys(header)) {
		own := name == "Content-Type" || name == "Te" || strings.HasPrefix(name, "Grpc-")
		errs = append(errs, check.MistakeUnless(!own, "headers: %s: the check sets it itself", name))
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
	connect.AddRoute(id, c.set.Route)
	id.Field("proxy_protocol", string(c.set.Proxy))
	id.Field("service", c.set.Service)
	id.Field("authority", c.set.Authority)
	id.Headers(c.set.Header)
	id.Digest("auth", c.set.Auth.Identity())
	id.Flag("tls", c.set.TLS)
	tlsclient.AddSettings(id, c.set.TLSSettings)
	return id.String()
}

// The only fields of the messages of the health service.
const (
	grpcServiceField protowire.Number = 1 // of HealthCheckRequest
	grpcStatusField  protowire.Number = 1 // of HealthCheckResponse
)

// grpcRequest returns a HealthCheckRequest as a gRPC message: a byte for "not compressed",
// the length, the data.
func grpcRequest(service string) []byte {
	var message []byte
	if service != "" {
		message = protowire.AppendTag(message, grpcServiceField, protowire.BytesType)
		message = protowire.AppendString(message, service)
	}
	header := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message)))
	return append(header, message...)
}

// Asks returns the address that a check of a server connects to.
func (c *GRPCCheck) Asks(server netip.AddrPort) netip.AddrPort { return c.set.Route.Asks(server) }

// Simulate implements [check.Simulator].
func (c *GRPCCheck) Simulate(ctx context.Context, _ check.Target, a check.Reply) check.Result {
	r, err := a.Start(ctx)
	if err != nil {
		return r.Failed(err)
	}
	certificate := c.http.JudgeReply(r, check.Reply{Expires: a.Expires})
	return r.Result(cmp.Or(certificate, c.judgeName(r, cmp.Or(a.Text, "SERVING"))))
}
