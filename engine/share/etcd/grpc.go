package etcd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// maxMessage bounds an answer, in bytes.
const maxMessage = 64 << 20

// A refusal is an error that etcd has sent.
type refusal struct{ code, text string }

func (r *refusal) Error() string { return r.text }

// Status codes of gRPC.
const (
	codeNotFound         = "5"
	codePermissionDenied = "7"
	codeUnauthenticated  = "16"
)

func hasCode(err error, code string) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && r.code == code
}

var errNotEtcd = errors.New("the answer is not that of etcd")

// call sends a request and returns its answer. It logs in again if its token has expired.
func (c *Client) call(ctx context.Context, method string, request message) (answer message, err error) {
	keep := func(m message) error { answer = m; return nil }
	err = c.stream(ctx, method, request, keep)
	if hasCode(err, codeUnauthenticated) && method != loginMethod {
		if err = c.login(ctx); err == nil {
			err = c.stream(ctx, method, request, keep)
		}
	}
	if err == nil && answer == nil {
		err = errNotEtcd
	}
	return answer, err
}

// stream sends a request and passes each answer to receive, until etcd ends the call or one of them fails.
func (c *Client) stream(ctx context.Context, method string, request message, receive func(message) error) error {
	frame := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(request))), request...)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.endpoint+"/etcdserverpb."+method, bytes.NewReader(frame))
	if err != nil {
		return err
	}
	// Without hasleader, a member that has lost its cluster would keep a watch open and report nothing.
	req.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}, "Hasleader": {"true"}}
	if token := c.token.Load(); token != nil && method != loginMethod {
		req.Header.Set("Token", *token)
	}
	res, err := c.conn.RoundTrip(req)
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	defer res.Body.Close()
	if !strings.HasPrefix(res.Header.Get("Content-Type"), "application/grpc") {
		return errNotEtcd
	}
	if err := readMessages(res.Body, receive); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return statusOf(res)
}

func readMessages(r io.Reader, receive func(message) error) error {
	for head := make([]byte, 5); ; {
		if _, err := io.ReadFull(r, head); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		size := int64(binary.BigEndian.Uint32(head[1:]))
		if size > maxMessage {
			return fmt.Errorf("an answer has %d bytes, want at most %d", size, maxMessage)
		}
		m, err := io.ReadAll(io.LimitReader(r, size))
		if err != nil || head[0] != 0 || int64(len(m)) < size || !message(m).isValid() {
			return cmp.Or(err, errNotEtcd)
		}
		if err := receive(m); err != nil {
			return err
		}
	}
}

func statusOf(res *http.Response) error {
	get := func(name string) string { return cmp.Or(res.Trailer.Get(name), res.Header.Get(name)) }
	code := get("Grpc-Status")
	if code == "0" {
		return nil
	}
	text, _ := url.PathUnescape(get("Grpc-Message")) // without one, the code is shown
	return &refusal{code, cmp.Or(strings.TrimPrefix(text, "etcdserver: "), "gRPC status "+code)}
}
