package etcd

import (
	"context"
	"errors"
	"io"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// A Lease keeps keys for as long as it is renewed. The zero Lease is none.
type Lease int64

// ErrExpired is the error of a lease that etcd no longer has.
var ErrExpired = errors.New("the lease has expired")

// Grant returns a new lease that lasts at least ttl, in whole seconds.
func (c *Client) Grant(ctx context.Context, ttl time.Duration) (Lease, error) {
	var response *clientv3.LeaseGrantResponse
	err := c.call(ctx, func(ctx context.Context) (err error) {
		response, err = c.etcd.Grant(ctx, int64(ttl/time.Second))
		return err
	})
	if err != nil {
		return 0, c.failure("get a lease", err)
	}
	return Lease(response.ID), nil
}

// Renew starts the time of a lease again. Its error may be [ErrExpired].
func (c *Client) Renew(ctx context.Context, l Lease) error {
	err := c.call(ctx, func(ctx context.Context) error { return c.renew(ctx, l) })
	return c.failure("renew", err)
}

// renew uses the stream itself, because the library's KeepAliveOnce would retry a member that is dead or has
// no leader, and use up the time in which another member can still save the lease.
func (c *Client) renew(ctx context.Context, l Lease) error {
	stream, err := etcdserverpb.NewLeaseClient(c.etcd.ActiveConnection()).LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	err = stream.Send(&etcdserverpb.LeaseKeepAliveRequest{ID: int64(l)})
	// After EOF, Recv returns the cause.
	if err != nil && err != io.EOF {
		return err
	}
	response, err := stream.Recv()
	if err != nil {
		return err
	}
	// The stream is closed only now, or a grpc-proxy would not respond. Its end is awaited, because the metrics
	// of etcd count a canceled stream as a failed request.
	stream.CloseSend()
	stream.Recv()
	if response.TTL <= 0 {
		return ErrExpired
	}
	return nil
}

// Revoke ends a lease and deletes its keys. It is no error if it has ended already.
func (c *Client) Revoke(ctx context.Context, l Lease) error {
	err := c.call(ctx, func(ctx context.Context) error {
		_, err := c.etcd.Revoke(ctx, clientv3.LeaseID(l))
		return err
	})
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return nil
	}
	return c.failure("end a lease", err)
}
