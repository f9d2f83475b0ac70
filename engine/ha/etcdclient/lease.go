package etcdclient

import (
	"context"
	"errors"
	"io"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"luavs/engine/ha/etcd"
)

// Grant returns a new lease that lasts at least ttl, in whole seconds.
func (c *Client) Grant(ctx context.Context, ttl time.Duration) (etcd.Lease, error) {
	var response *clientv3.LeaseGrantResponse
	err := c.call(ctx, func(ctx context.Context) (err error) {
		response, err = c.etcd.Grant(ctx, int64(ttl/time.Second))
		return err
	})
	if err != nil {
		return 0, c.failure("get a lease", err)
	}
	return etcd.Lease(response.ID), nil
}

// Renew starts the time of a lease again. Its error may be [ErrExpired].
func (c *Client) Renew(ctx context.Context, l etcd.Lease) error {
	err := c.call(ctx, func(ctx context.Context) error { return c.renew(ctx, l) })
	return c.failure("renew", err)
}

// renew uses the stream itself, because the library's KeepAliveOnce would retry a member that is dead or has
// no leader, and use up the time in which another member can still save the lease.
func (c *Client) renew(ctx context.Context, l etcd.Lease) error {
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
		return etcd.ErrExpired
	}
	return nil
}

// Revoke ends a lease and deletes its keys. It is no error if it has ended already.
func (c *Client) Revoke(ctx context.Context, l etcd.Lease) error {
	err := c.call(ctx, func(ctx context.Context) error {
		_, err := c.etcd.Revoke(ctx, clientv3.LeaseID(l))
		return err
	})
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return nil
	}
	return c.failure("end a lease", err)
}
