package etcd

import (
	"context"
	"errors"
	"time"
)

// A Lease keeps keys for as long as it is renewed. The zero Lease is none.
type Lease int64

// ErrExpired is the error of a lease that etcd no longer has.
var ErrExpired = errors.New("the lease has expired")

// Grant returns a new lease that lasts at least ttl, in whole seconds.
func (c *Client) Grant(ctx context.Context, ttl time.Duration) (Lease, error) {
	answer, err := c.call(ctx, "Lease/LeaseGrant", message{}.withNumber(1, int64(ttl/time.Second)))
	return Lease(answer.number(2)), c.failure("get a lease", err)
}

// Renew starts the time of a lease again. Its error may be [ErrExpired].
func (c *Client) Renew(ctx context.Context, l Lease) error {
	answer, err := c.call(ctx, "Lease/LeaseKeepAlive", message{}.withNumber(1, int64(l)))
	if err == nil && answer.number(3) <= 0 {
		err = ErrExpired
	}
	return c.failure("renew", err)
}

// Revoke ends a lease and deletes its keys. It is no error if it has ended already.
func (c *Client) Revoke(ctx context.Context, l Lease) error {
	_, err := c.call(ctx, "Lease/LeaseRevoke", message{}.withNumber(1, int64(l)))
	if hasCode(err, codeNotFound) {
		return nil
	}
	return c.failure("end a lease", err)
}
