package etcd

import (
	"fmt"
	"strings"
)

// withAdvice adds what to do to the error of a first call. It goes by the text, because neither etcd's codes
// nor the errors of net/http tell these cases apart.
func (c *Client) withAdvice(err error) error {
	if err == nil {
		return nil
	}
	has := func(text string) bool { return strings.Contains(err.Error(), text) }
	wasClosed := has("EOF") || has("reset by peer") || has("broken pipe") || has("http2:") || has("TLS handshake")
	var advice string
	switch {
	case has("authentication is not enabled"):
		advice = "run etcdctl auth enable, or remove user and password"
	case has("user name is empty"):
		advice = "set user and password, or a certificate"
	case hasCode(err, codePermissionDenied):
		advice = "let the role of the user read and write the prefix " + c.config.Prefix
	case strings.HasSuffix(c.endpoint, ":2380"):
		advice = "port 2380 is usually for the members of etcd, and 2379 for clients"
	case wasClosed && strings.HasPrefix(c.endpoint, "https:"):
		advice = "see whether etcd has TLS at this port, and accepts this director's certificate"
	case wasClosed:
		advice = "if etcd has TLS at this port, write https://"
	default:
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}
