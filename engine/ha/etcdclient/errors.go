package etcdclient

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var errNotEtcd = errors.New("the response is not from etcd")

// failure says where and in which attempt an error has occurred. It returns nil for nil.
func (c *Client) failure(attempt string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("etcd %s: %s: %w", c.endpoint, attempt, plainError{err})
}

// A plainError prints its cause without the phrases that gRPC and etcd wrap around it.
type plainError struct{ cause error }

// connectionError matches the text that is all that gRPC keeps of a failure to connect.
var connectionError = regexp.MustCompile(`connection error: desc = "(?:transport: )?(?:Error while dialing: )?(.*)"$`)

func (e plainError) Unwrap() error { return e.cause }

func (e plainError) Error() string {
	text := rpctypes.ErrorDesc(e.cause)
	if match := connectionError.FindStringSubmatch(text); match != nil {
		return strings.Replace(match[1], "authentication handshake", "TLS handshake", 1)
	}
	if status.Code(e.cause) == codes.Unimplemented || strings.Contains(text, "content-type") {
		return errNotEtcd.Error()
	}
	return strings.TrimPrefix(text, "etcdserver: ")
}

// signsOfClosing are in the errors of a connection that the other side has closed, or on which it speaks another
// protocol. gRPC keeps only the text of those.
var signsOfClosing = []string{"EOF", "reset by peer", "broken pipe", "server preface", "like a TLS handshake"}

// withAdvice adds what to do to a failure to connect.
func (c *Client) withAdvice(err error) error {
	wasClosed := slices.ContainsFunc(signsOfClosing, func(sign string) bool {
		return strings.Contains(err.Error(), sign)
	})
	var advice string
	switch {
	case errors.Is(err, rpctypes.ErrAuthNotEnabled):
		advice = "run etcdctl auth enable, or remove user and password"
	case errors.Is(err, rpctypes.ErrUserEmpty):
		advice = "set user and password, or a certificate"
	case errors.Is(err, rpctypes.ErrPermissionDenied):
		advice = "let the role of the user read and write the prefix " + c.config.Prefix +
			" (a source only needs to read it)"
	case strings.HasSuffix(c.endpoint, ":2380"):
		advice = "port 2380 is usually for the members of etcd, and 2379 for clients"
	case wasClosed && strings.HasPrefix(c.endpoint, "https:"):
		advice = "check that etcd uses TLS on this port, and accepts this director's certificate"
	case wasClosed:
		advice = "if etcd uses TLS on this port, write https://"
	default:
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}
