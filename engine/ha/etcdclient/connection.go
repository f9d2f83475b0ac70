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
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/grpclog"

	"luavs/internal/dns"
)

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
