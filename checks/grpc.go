package checks

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/httpcheck"
	"luavs/checks/tlsclient"
	"luavs/internal/textfmt"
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

// A gRPC message has a prefix of one byte that says whether it is compressed, and four bytes with its length.
const (
	grpcPrefixSize   = 5
	grpcUncompressed = 0
)

// The only fields of the messages of the health service.
const (
	grpcServiceField protowire.Number = 1 // of HealthCheckRequest
	grpcStatusField  protowire.Number = 1 // of HealthCheckResponse
)

// grpcRequest returns a body with a HealthCheckRequest.
func grpcRequest(service string) []byte {
	var message []byte
	if service != "" {
		message = protowire.AppendTag(message, grpcServiceField, protowire.BytesType)
		message = protowire.AppendString(message, service)
	}
	prefix := binary.BigEndian.AppendUint32([]byte{grpcUncompressed}, uint32(len(message)))
	return append(prefix, message...)
}

// grpcStatus returns the status in the only message in a body, or 0 if the message does not have it. It skips unknown
// fields.
func grpcStatus(body []byte) (status uint64, err error) {
	message, err := unwrapGRPCMessage(body)
	if err != nil {
		return 0, err
	}
	for len(message) > 0 {
		field, kind, tagSize := protowire.ConsumeTag(message)
		if tagSize < 0 {
			return 0, errors.New("invalid field number")
		}
		message = message[tagSize:]
		size := protowire.ConsumeFieldValue(field, kind, message)
		if size < 0 {
			return 0, fmt.Errorf("field %d: invalid value", field)
		}
		if field == grpcStatusField && kind == protowire.VarintType {
			status, _ = protowire.ConsumeVarint(message)
		}
		message = message[size:]
	}
	return status, nil
}

// unwrapGRPCMessage removes the prefix from a body, which must contain exactly one message.
func unwrapGRPCMessage(body []byte) ([]byte, error) {
	if len(body) < grpcPrefixSize {
		return nil, fmt.Errorf("%d bytes, want a message", len(body))
	}
	if body[0] != grpcUncompressed {
		return nil, errors.New("unexpected compressed message")
	}
	length := binary.BigEndian.Uint32(body[1:])
	message := body[grpcPrefixSize:]
	if int(length) != len(message) {
		return nil, fmt.Errorf("a message of %d bytes in %d", length, len(message))
	}
	return message, nil
}

// maxGRPCAnswer is the largest size of a response, in bytes. A usual one has seven.
const maxGRPCAnswer = 4 << 10

// judge evaluates a response: a message in the body, and the status of the call in the trailers. A call that ends
// without a message has its status in the header (https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md).
func (c *GRPCCheck) judge(r *check.Run, response *http.Response) error {
	if response.StatusCode != http.StatusOK {
		return check.Faultf(check.Status, "HTTP status %d, want 200", response.StatusCode)
	}
	if kind := response.Header.Get("Content-Type"); !strings.HasPrefix(kind, "application/grpc") {
		return check.Faultf(check.Protocol, "content-type %s, want application/grpc", textfmt.Quote(kind))
	}
	r.AddStep("status 200")
	body, err := io.ReadAll(io.LimitReader(response.Body, maxGRPCAnswer+1))
	if err != nil {
		return check.ProtocolFault(fmt.Sprintf("body after %d bytes", len(body)), err)
	}
	if len(body) > maxGRPCAnswer {
		return check.Faultf(check.Protocol, "body: more than %d bytes", maxGRPCAnswer)
	}
	trailer := response.Trailer
	if _, ok := response.Header["Grpc-Status"]; ok {
		trailer = response.Header
	}
	if err := c.judgeCall(trailer); err != nil {
		return err
	}
	return c.judgeMessage(r, body)
}

// grpcCodes are the names of the statuses of a call, by number
// (https://github.com/grpc/grpc/blob/master/doc/statuscodes.md).
var grpcCodes = []string{
	"OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS",
	"PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE",
	"UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED",
}

// judgeCall evaluates the status of the call.
func (c *GRPCCheck) judgeCall(trailer http.Header) error {
	status := trailer.Get("Grpc-Status")
	name := grpcCodeName(status)
	switch name {
	case "OK":
		return nil
	case "":
		return check.Faultf(check.Protocol, "missing or unknown grpc-status: %s", textfmt.Quote(status))
	case "NOT_FOUND":
		return c.unknownServiceFault(name)
	case "UNIMPLEMENTED":
		return check.Faultf(check.Status, "the server has no health service (UNIMPLEMENTED)")
	}
	return check.Faultf(check.Status, "the call failed with %s: %s", name, textfmt.Quote(grpcErrorText(trailer)))
}

// grpcCodeName returns the name of a status that is given in decimal, or "" if there is no such status.
func grpcCodeName(status string) string {
	for code, name := range grpcCodes {
		if strconv.Itoa(code) == status {
			return name
		}
	}
	return ""
}

// grpcErrorText returns the server's explanation of a failed call. It leaves invalid percent-encoding as it is.
func grpcErrorText(trailer http.Header) string {
	encoded := trailer.Get("Grpc-Message")
	text, err := url.PathUnescape(encoded)
	if err != nil {
		return encoded
	}
	return text
}

// grpcHealth are the names of HealthCheckResponse.ServingStatus, by number.
var grpcHealth = []string{"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"}

// grpcServing is the only health status that passes.
const grpcServing = "SERVING"

// judgeMessage evaluates the HealthCheckResponse in the body.
func (c *GRPCCheck) judgeMessage(r *check.Run, body []byte) error {
	status, err := grpcStatus(body)
	if err != nil {
		return check.Faultf(check.Protocol, "body: %v", err)
	}
	if status >= uint64(len(grpcHealth)) {
		return c.judgeHealth(r, fmt.Sprint("health ", status))
	}
	return c.judgeHealth(r, grpcHealth[status])
}

func (c *GRPCCheck) judgeHealth(r *check.Run, health string) error {
	switch health {
	case grpcServing:
		r.AddStep(grpcServing)
		return nil
	case "SERVICE_UNKNOWN":
		return c.unknownServiceFault(health)
	}
	return check.Faultf(check.Status, "%s, want %s", health, grpcServing)
}

func (c *GRPCCheck) unknownServiceFault(status string) error {
	service := textfmt.Quote(c.settings.Service)
	return check.Faultf(check.Status, "the server does not know service %s (%s)", service, status)
}
