package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"
)

// Config says how to reach a cluster.
type Config struct {
	Endpoints      []string // such as "https://10.0.0.5:2379"; at least one
	TLS            *tls.Config
	User, Password string // empty: none, or the name in the certificate
	Prefix         string // of all keys; it ends with "/"
}

// A Client is a connection to one member. Any goroutine may use it. Its keys lack the prefix.
type Client struct {
	config   Config
	endpoint string
	conn     *http.ClientConn
	token    atomic.Pointer[string]
}

const (
	// dialStagger is how long a member has the lead over the next one.
	dialStagger = 200 * time.Millisecond

	// pingAfter is above the 5 s that etcd wants between pings.
	pingAfter = 10 * time.Second
)

// Dial returns a client of the first member that is part of a working cluster and lets the user read. Its
// error says what went wrong with each.
func Dial(ctx context.Context, config Config) (*Client, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var first atomic.Pointer[Client]
	var dialing sync.WaitGroup
	errs := make([]error, len(config.Endpoints))
	for i, endpoint := range config.Endpoints {
		dialing.Go(func() {
			select {
			case <-time.After(time.Duration(i) * dialStagger):
			case <-ctx.Done():
			}
			c := &Client{config: config, endpoint: endpoint}
			if errs[i] = c.withAdvice(c.failure("connect", c.connect(ctx))); errs[i] == nil && first.CompareAndSwap(nil, c) {
				stop()
			} else if c.conn != nil {
				c.Close()
			}
		})
	}
	if dialing.Wait(); first.Load() == nil {
		return nil, errors.Join(errs...)
	}
	return first.Load(), nil
}

func (c *Client) connect(ctx context.Context) error {
	u, err := url.Parse(c.endpoint)
	if err != nil {
		return err
	}
	t := &http.Transport{
		TLSClientConfig: c.config.TLS.Clone(), Protocols: new(http.Protocols), MaxResponseHeaderBytes: 64 << 10,
		HTTP2: &http.HTTP2Config{SendPingTimeout: pingAfter},
	}
	t.Protocols.SetHTTP2(true)
	t.Protocols.SetUnencryptedHTTP2(true)
	if c.conn, err = t.NewClientConn(ctx, u.Scheme, net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "2379"))); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	if err := c.login(ctx); err != nil {
		return err
	}
	_, err = c.call(ctx, "KV/Range", c.keysFrom("").withNumber(3, 1))
	return err
}

const loginMethod = "Auth/Authenticate"

func (c *Client) login(ctx context.Context) error {
	if c.config.User == "" {
		return nil
	}
	answer, err := c.call(ctx, loginMethod, message{}.with(1, []byte(c.config.User)).with(2, []byte(c.config.Password)))
	if err == nil {
		c.token.Store(new(string(answer.get(2))))
	}
	return err
}

// Close ends the connection and all calls.
func (c *Client) Close() error { return c.conn.Close() }

func (c *Client) failure(attempt string, err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = cmp.Or(errors.Unwrap(op.Err), op.Err) // it repeats the address
	}
	if err == nil {
		return nil
	}
	return fmt.Errorf("etcd %s: %s: %w", c.endpoint, attempt, err)
}
