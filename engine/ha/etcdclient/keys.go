package etcdclient

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"luavs/engine/ha/etcd"
)

const (
	keysPerPage  = 500
	maxListBytes = 256 << 20
)

// readFrom reads the range from a key to the end of the prefix.
func (c *Client) readFrom(ctx context.Context, key string, opts ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	opts = append(opts, clientv3.WithRange(clientv3.GetPrefixRangeEnd(c.config.Prefix)))
	var page *clientv3.GetResponse
	err := c.call(ctx, func(ctx context.Context) (err error) {
		page, err = c.etcd.Get(ctx, c.config.Prefix+key, opts...)
		return err
	})
	return page, err
}

func (c *Client) entry(kv *mvccpb.KeyValue) etcd.Entry {
	return etcd.Entry{
		Key:      strings.TrimPrefix(string(kv.GetKey()), c.config.Prefix),
		Value:    kv.GetValue(),
		Created:  kv.GetCreateRevision(),
		Revision: kv.GetModRevision(),
		Lease:    etcd.Lease(kv.GetLease()),
	}
}

// List returns all keys as they were at one revision.
func (c *Client) List(ctx context.Context) (all []etcd.Entry, revision int64, err error) {
	from := ""
	size := 0
	for size < maxListBytes {
		page, err := c.readFrom(ctx, from, clientv3.WithLimit(keysPerPage), clientv3.WithRev(revision))
		if err != nil {
			return nil, 0, c.failure("read", err)
		}
		for _, kv := range page.Kvs {
			e := c.entry(kv)
			all = append(all, e)
			// This is the least key after the last one.
			from = e.Key + "\x00"
		}
		revision = cmp.Or(revision, page.Header.GetRevision())
		if !page.More {
			return all, revision, nil
		}
		size += proto.Size((*etcdserverpb.RangeResponse)(page))
	}
	err = fmt.Errorf("more than %d MB below %s; choose a prefix of its own", maxListBytes>>20, c.config.Prefix)
	return nil, 0, c.failure("read", err)
}

// Write makes writes of different keys in one revision, and reports for each whether its condition held.
// After an error they may have been made or not.
func (c *Client) Write(ctx context.Context, writes []etcd.Write) (done []bool, revision int64, err error) {
	var operations []clientv3.Op
	for _, w := range writes {
		operations = append(operations, c.operation(w))
	}
	var response *clientv3.TxnResponse
	err = c.call(ctx, func(ctx context.Context) (err error) {
		response, err = c.etcd.Txn(ctx).Then(operations...).Commit()
		return err
	})
	if err == nil && len(response.Responses) != len(writes) {
		err = errNotEtcd
	}
	if err != nil {
		return nil, 0, c.failure("write", err)
	}
	for i, result := range response.Responses {
		done = append(done, writes[i].If == nil || result.GetResponseTxn().GetSucceeded())
	}
	return done, response.Header.GetRevision(), nil
}

// operation converts a write. One with a condition becomes a nested transaction, so that it fails alone.
func (c *Client) operation(w etcd.Write) clientv3.Op {
	key := c.config.Prefix + w.Key
	op := clientv3.OpDelete(key)
	if len(w.Value) > 0 {
		op = clientv3.OpPut(key, string(w.Value), clientv3.WithLease(clientv3.LeaseID(w.Lease)))
	}
	if w.If == nil {
		return op
	}
	sameRevision := clientv3.Compare(clientv3.ModRevision(key), "=", *w.If)
	return clientv3.OpTxn([]clientv3.Cmp{sameRevision}, []clientv3.Op{op}, nil)
}
