package etcdclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/url"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/grpclog"
	"google.golang.org/grpc/metadata"

	"luavs/checks/credential"
	"luavs/engine/ha/cluster"
	"luavs/internal/dns"
)

// Config says how to reach a cluster.
type Config struct {
	// Endpoints has at least one URL such as "https://10.0.0.5:2379".
	Endpoints []string
	TLS       *tls.Config

	// User is empty if etcd needs no login, or takes the name from the certificate.
	User, Password string

	// Prefix is that of all keys. It ends with "/".
	Prefix string

	// PasswordFile takes the place of Password. It is read for each login.
	PasswordFile credential.SecretFile
}

// A Client is a connection to one member. Any goroutine may use it. Its keys lack the prefix.
type Client struct {
	config   Config
	endpoint string
	etcd     *clientv3.Client
	token    atomic.Pointer[string]
}

// dialStagger is how long a member has the lead over the next one.
const dialStagger = 200 * time.Millisecond

// Dial is [cluster.Options.Dial] for a real etcd.
func Dial(ctx context.Context, c cluster.Connection) (cluster.Store, error) {
	config, err := c.TLS.Config()
	if err != nil {
		return nil, err
	}
	// Health checks allow old cipher suites and renegotiation, but HTTP/2 does not.
	config.CipherSuites = nil
	config.Renegotiation = tls.RenegotiateNever
	return dialFirst(ctx, Config{
		Endpoints:    c.Endpoints,
		TLS:          config,
		User:         c.User,
		Password:     c.Password,
		PasswordFile: c.PasswordFile,
		Prefix:       c.Prefix,
	})
}

// dialFirst returns a client of the first member that is part of a working cluster and lets the user read. Its
// error says what went wrong with each.
func dialFirst(ctx context.Context, config Config) (*Client, error) {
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
			if err := c.connect(ctx); err != nil {
				errs[i] = c.withAdvice(c.failure("connect", err))
				return
			}
			isFirst := first.CompareAndSwap(nil, c)
			if isFirst {
				stop()
			} else {
				c.Close()
			}
		})
	}
	dialing.Wait()
	if first.Load() == nil {
		return nil, errors.Join(errs...)
	}
	return first.Load(), nil
}

// connect opens the connection, and closes it again unless the user can read through it.
func (c *Client) connect(ctx context.Context) (err error) {
	c.etcd, err = newConnection(c.endpoint, c.config.TLS)
	if err != nil {
		return err
	}
	if err := c.checkAccess(ctx); err != nil {
		c.Close()
		return err
	}
	return nil
}

func (c *Client) checkAccess(ctx context.Context) error {
	if err := c.login(ctx); err != nil {
		return err
	}
	_, err := c.readFrom(ctx, "", clientv3.WithLimit(1))
	return err
}

// login gets a token. The library is not given the password: it would log in again for every renewal of a
// lease, which costs etcd a bcrypt hash, and it would not report an etcd that has authentication disabled.
func (c *Client) login(ctx context.Context) error {
	if c.config.User == "" {
		return nil
	}
	password, err := c.config.PasswordFile.Or(c.config.Password)
	if err != nil {
		return err
	}
	response, err := c.etcd.Authenticate(clientv3.WithRequireLeader(ctx), c.config.User, password)
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	c.token.Store(&response.Token)
	return nil
}

// call makes a request. If the token is no longer valid, it logs in and makes the request once more.
func (c *Client) call(ctx context.Context, request func(context.Context) error) error {
	err := c.callOnce(ctx, request)
	if !errors.Is(err, rpctypes.ErrInvalidAuthToken) && !errors.Is(err, rpctypes.ErrAuthOldRevision) {
		return err
	}
	if err := c.login(ctx); err != nil {
		return err
	}
	return c.callOnce(ctx, request)
}

// callOnce makes a request with the current token, and then closes any stream that the request has opened.
func (c *Client) callOnce(ctx context.Context, request func(context.Context) error) error {
	// Unless a leader is required, a member that has lost its cluster keeps a watch open and reports nothing.
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	if token := c.token.Load(); token != nil {
		ctx = metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, *token)
	}
	if err := request(ctx); err != nil {
		return cmp.Or(context.Cause(ctx), rpctypes.Error(err))
	}
	return nil
}

// Close ends the connection and all calls.
func (c *Client) Close() error { return c.etcd.Close() }

const (
	defaultPort = "2379"

	maxMessage = 64 << 20 // bytes of a response
	maxHeader  = 64 << 10

	pingAfter   = 10 * time.Second // above the 5 s that etcd wants between pings
	pingTimeout = 15 * time.Second
)

// gRPC has one log for the whole process, which can be set safely only now. It would write to stderr, in a
// format of its own, about failures that the calls return anyway.
func init() {
	if os.Getenv("GRPC_GO_LOG_SEVERITY_LEVEL") == "" {
		grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, io.Discard))
	}
}

// newConnection returns etcd's client for one endpoint. It connects with its first call.
func newConnection(endpoint string, security *tls.Config) (*clientv3.Client, error) {
	u, err := url.Parse(endpoint)
	if err != nil {
		return nil, err
	}
	if u.Scheme != "http" && u.Scheme != "https" {
		return nil, errors.New("want http:// or https://")
	}
	u.Host = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), defaultPort))
	options := []grpc.DialOption{
		grpc.WithContextDialer(dialDirectly),
		grpc.WithChainUnaryInterceptor(failFast),
		grpc.WithMaxHeaderListSize(maxHeader),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxMessage)), // for the streams
	}
	if security != nil && security.ServerName != "" {
		options = append(options, grpc.WithAuthority(security.ServerName)) // gRPC verifies this name
	}
	return clientv3.New(clientv3.Config{
		Endpoints:            []string{u.String()},
		TLS:                  security,
		DialOptions:          options,
		DialKeepAliveTime:    pingAfter,
		DialKeepAliveTimeout: pingTimeout,
		MaxCallRecvMsgSize:   maxMessage,
		MaxUnaryRetries:      1, // it counts the first attempt
		Logger:               zap.NewNop(),
	})
}

// dialDirectly replaces the dialer of gRPC, which would go through HTTPS_PROXY.
func dialDirectly(ctx context.Context, address string) (net.Conn, error) {
	conn, err := dns.Dialer{}.DialContext(ctx, "tcp", address)
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return nil, cmp.Or(errors.Unwrap(op.Err), op.Err) // op repeats the address
	}
	return conn, err
}

// failFast makes a call return the reason why the member cannot be reached, instead of waiting for it.
func failFast(ctx context.Context, method string, request, response any, conn *grpc.ClientConn,
	invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	return invoke(ctx, method, request, response, conn, append(options, grpc.WaitForReady(false))...)
}
