package checks

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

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
