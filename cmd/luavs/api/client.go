package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// maxReply limits a reply, in bytes: a status of 100,000 servers fits.
const maxReply = 256 << 20

const (
	clientTimeout = 2 * requestTimeout

	// A request that exceeds the rate of its key has done nothing, so it is sent again.
	maxAttempts = 4
	retryAfter  = time.Second
)

// Client sends requests to a daemon, on its unix socket or through its API.
type Client struct {
	path    string        // of the socket, or the URL of the API
	remote  *remote       // nil for a socket
	timeout time.Duration // of each request; zero: none
}

// NewClient returns a client for the socket at path. It connects for each request. Members of a group that
// may send a part of the requests need not name another path: see [ListenGroup].
func NewClient(path string) *Client { return &Client{path: path, timeout: clientTimeout} }

// Status returns the status of all policies.
func (c *Client) Status(ctx context.Context) (status.Status, error) {
	return c.StatusOf(ctx, summary.Query{})
}

// Reload makes the daemon load all policies again. The error has the mistakes of those that it
// did not activate.
func (c *Client) Reload(ctx context.Context) error {
	_, err := c.RequestReload(ctx, false)
	return err
}

// RequestReload is like [Client.Reload], and also returns the unchanged policies whose reload waits for their running
// work. With now, the daemon cancels that work instead.
func (c *Client) RequestReload(ctx context.Context, now bool) (postponed []string, err error) {
	path := "/v1/reload"
	if now {
		path += "?now=true"
	}
	var reply reloadReply
	if err := c.exchange(ctx, http.MethodPost, path, nil, &reply); err != nil {
		return nil, err
	}
	if len(reply.Errors) > 0 {
		return reply.Postponed, errors.New(strings.Join(reply.Errors, "\n"))
	}
	return reply.Postponed, nil
}

// exchange sends a request with body as JSON, or without one if body is nil, and decodes the
// reply.
func (c *Client) exchange(ctx context.Context, method, path string, body, reply any) error {
	var sent []byte
	if body != nil {
		var err error
		sent, err = json.Marshal(body)
		if err != nil {
			return err
		}
	}
	return c.send(ctx, method, path, sent, func(r io.Reader) error { return json.NewDecoder(r).Decode(reply) })
}

// send sends a request. It calls read with the body of the reply.
func (c *Client) send(ctx context.Context, method, path string, body []byte, read func(io.Reader) error) error {
	res, err := c.do(ctx, method, path, body)
	for attempt := 1; err == nil && res.StatusCode == http.StatusTooManyRequests && attempt < maxAttempts; attempt++ {
		res.Body.Close()
		select {
		case <-ctx.Done():
		case <-time.After(retryAfter):
		}
		res, err = c.do(ctx, method, path, body)
	}
	if err != nil {
		return c.explain(err)
	}
	defer res.Body.Close()
	reply := io.LimitReader(res.Body, maxReply)
	if res.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(reply, 4<<10))
		return c.refusal(res, strings.TrimSpace(string(text)))
	}
	if err := read(reply); err != nil {
		return fmt.Errorf("daemon at %s: invalid reply: %w", c.path, err)
	}
	return nil
}

// do sends a request once.
func (c *Client) do(ctx context.Context, method, path string, body []byte) (*http.Response, error) {
	base := "http://luavs"
	if c.remote != nil {
		base = c.path
	}
	req, err := http.NewRequestWithContext(ctx, method, base+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if c.remote != nil {
		return c.remote.do(req, c.timeout)
	}
	client := dialing(c.socketFor(req.URL.Path))
	client.Timeout = c.timeout
	return client.Do(req)
}

// refusal returns the error for a response other than 200. The daemon's own explanation comes first.
func (c *Client) refusal(res *http.Response, explanation string) error {
	if strings.HasPrefix(res.Header.Get("Content-Type"), "text/html") { // the daemon's errors are plain text
		return fmt.Errorf("%s from a proxy or another web server at %s; check that it reaches the address of --api, and that `luavs run` is running", res.Status, c.path)
	}
	if res.StatusCode == http.StatusConflict && res.Header.Get("Retry-After") != "" {
		return typedRefusal{explanation, model.ErrKeepForNow}
	}
	switch res.StatusCode {
	case http.StatusBadRequest, http.StatusConflict:
		return errors.New(explanation)
	case http.StatusLocked:
		return typedRefusal{explanation, override.ErrAnotherRoll}
	case http.StatusNotFound:
		if c.remote != nil {
			return fmt.Errorf("%s does not know this request; check that it is the address of --api, and the version of the daemon", c.path)
		}
		return fmt.Errorf("the daemon at %s is older than this command; restart it", c.path)
	}
	return fmt.Errorf("%s (%s from the daemon at %s)", explanation, res.Status, c.path)
}

// A typedRefusal is the daemon's explanation of a refusal, with the error that the response stands for.
type typedRefusal struct {
	explanation string
	kind        error
}

func (e typedRefusal) Error() string { return e.explanation }
func (e typedRefusal) Unwrap() error { return e.kind }

// noDaemon is the error for a socket on which nothing listens. It keeps the system's error for [errors.Is], but does
// not show it.
type noDaemon struct {
	socket string
	cause  error
}

func (e noDaemon) Error() string {
	return fmt.Sprintf("cannot connect to the daemon at %s; check that `luavs run` is running with the same --listen", e.socket)
}

func (e noDaemon) Unwrap() error { return e.cause }

// dialing returns a client that sends every request to a unix socket.
func dialing(socket string) *http.Client {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", socket)
	}
	return &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
}

// explain adds to an error of the connection what to do about it.
func (c *Client) explain(err error) error {
	switch {
	case c.remote != nil && !errors.Is(err, io.EOF):
		return explainRemote(c.path, err)
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		return noDaemon{socket: c.path, cause: err}
	case errors.Is(err, io.EOF):
		return fmt.Errorf("the daemon at %s closed the connection without a result; check that it is still running, and see `luavs events`", c.path)
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("the daemon at %s did not respond in time: %w", c.path, context.DeadlineExceeded)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("daemon at %s: permission denied; run this as root or as the user luavs runs as", c.path)
	}
	return fmt.Errorf("daemon at %s: %w", c.path, err)
}
