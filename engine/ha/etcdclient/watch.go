package etcdclient

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"luavs/engine/ha/etcd"
)

// auditEvery is how often a silent watch is compared with the keys, and how long a change may take to arrive.
const auditEvery = 2 * time.Second

var errStalled = errors.New("changes no longer arrive")

// Watch passes all changes after a revision to changed, in order, and those of one revision together. It
// ends only with an error, which may be that of changed. It also ends if changes are made but do not arrive.
func (c *Client) Watch(ctx context.Context, after int64, changed func([]etcd.Entry) error) error {
	// received is the revision of the last change that has arrived.
	var received atomic.Int64
	receive := func(all []etcd.Entry) error {
		for _, e := range all {
			received.Store(e.Revision)
		}
		return changed(all)
	}
	running, ctx := errgroup.WithContext(ctx)
	running.Go(func() error {
		return c.callOnce(ctx, func(ctx context.Context) error { return c.watch(ctx, after, receive) })
	})
	running.Go(func() error { return c.audit(ctx, after, &received) })
	return c.failure("watch", running.Wait())
}

// watch uses the stream itself, because the library's Watcher would wait in silence for a dead member to
// return, and queues changes without a limit.
func (c *Client) watch(ctx context.Context, after int64, changed func([]etcd.Entry) error) error {
	stream, err := etcdserverpb.NewWatchClient(c.etcd.ActiveConnection()).Watch(ctx)
	if err != nil {
		return err
	}
	create := &etcdserverpb.WatchCreateRequest{
		Key:           []byte(c.config.Prefix),
		RangeEnd:      []byte(clientv3.GetPrefixRangeEnd(c.config.Prefix)),
		StartRevision: after + 1,
	}
	request := &etcdserverpb.WatchRequest_CreateRequest{CreateRequest: create}
	err = stream.Send(&etcdserverpb.WatchRequest{RequestUnion: request})
	// After EOF, Recv returns the cause.
	if err != nil && err != io.EOF {
		return err
	}
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if response.Canceled || response.CompactRevision != 0 {
			return errors.New(cmp.Or(response.CancelReason, "its history was compacted"))
		}
		var all []etcd.Entry
		for _, event := range response.Events {
			all = append(all, c.entry(event.Kv))
		}
		if err := changed(all); err != nil {
			return err
		}
	}
}

// audit returns an error once a watch is silent although keys have changed. A grpc-proxy sends all watches with
// the token of the first, and if etcd refuses that token, it drops them without telling its clients.
// All changes up to the revision complete are known.
func (c *Client) audit(ctx context.Context, complete int64, received *atomic.Int64) error {
	isOverdue := false
	for {
		select {
		case <-time.After(auditEvery):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if last := received.Load(); last > complete {
			complete = last
			isOverdue = false
			continue
		}
		if isOverdue {
			return errStalled
		}
		now, changed, err := c.changedSince(ctx, complete)
		if err != nil {
			return err
		}
		isOverdue = changed
		if !changed {
			complete = now
		}
	}
}

// changedSince returns the current revision, and whether a key was written or deleted after an earlier one.
func (c *Client) changedSince(ctx context.Context, revision int64) (now int64, changed bool, err error) {
	then, err := c.readFrom(ctx, "", clientv3.WithRev(revision), clientv3.WithCountOnly())
	if err != nil {
		return 0, false, err
	}
	if then.Header.GetRevision() == revision {
		return revision, false, nil
	}
	newer, err := c.readFrom(ctx, "",
		clientv3.WithMinModRev(revision+1), clientv3.WithKeysOnly(), clientv3.WithLimit(1))
	if err != nil {
		return 0, false, err
	}
	wasWritten := len(newer.Kvs) > 0
	// Count ignores the filter, so it is the number of all keys.
	wasDeleted := newer.Count != then.Count
	return newer.Header.GetRevision(), wasWritten || wasDeleted, nil
}
