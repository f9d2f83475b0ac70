package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
)

// An Entry is a key with its value, or the deletion of a key.
type Entry struct {
	Key      string
	Value    []byte // empty: it was deleted
	Created  int64  // the revision of the cluster when it was created
	Revision int64  // when it was last changed
	Lease    Lease
}

// A Write sets or deletes a key.
type Write struct {
	Key   string
	Value []byte // empty deletes it
	Lease Lease

	// If is the [Entry.Revision] that the key must have, or 0 if it must not exist. Nil: any.
	If *int64
}

// Limits of one call of [Client.Write], within the defaults of etcd.
const (
	MaxWrites = 100
	MaxBytes  = 1 << 20
)

const (
	pageSize = 500       // keys
	maxList  = 256 << 20 // bytes
)

// keysFrom returns the range from a key to the end of the prefix.
func (c *Client) keysFrom(key string) message {
	return message{}.with(1, []byte(c.config.Prefix+key)).with(2, []byte(strings.TrimSuffix(c.config.Prefix, "/")+"0"))
}

func (c *Client) entry(kv message) Entry {
	return Entry{
		Key:     strings.TrimPrefix(string(kv.get(1)), c.config.Prefix),
		Created: kv.number(2), Revision: kv.number(3), Value: kv.get(5), Lease: Lease(kv.number(6)),
	}
}

// List returns all keys as they were at one revision.
func (c *Client) List(ctx context.Context) (all []Entry, revision int64, err error) {
	for from, size := "", 0; size < maxList; {
		page, err := c.call(ctx, "KV/Range", c.keysFrom(from).withNumber(3, pageSize).withNumber(4, revision))
		if err != nil {
			return nil, 0, c.failure("read", err)
		}
		for kv := range page.all(2) {
			e := c.entry(kv)
			all, from = append(all, e), e.Key+"\x00"
		}
		if revision, size = cmp.Or(revision, page.revision()), size+len(page); page.number(3) == 0 {
			return all, revision, nil
		}
	}
	return nil, 0, c.failure("read", fmt.Errorf("more than %d MB below %s; choose a prefix of its own", maxList>>20, c.config.Prefix))
}

// Watch passes all changes after a revision to changed, in order, and those of one revision together. It
// ends only with an error, which may be that of changed.
func (c *Client) Watch(ctx context.Context, after int64, changed func([]Entry) error) error {
	err := c.stream(ctx, "Watch/Watch", message{}.with(1, c.keysFrom("").withNumber(3, after+1)), func(m message) error {
		if m.number(4) != 0 {
			return errors.New(cmp.Or(string(m.get(6)), "its history was compacted"))
		}
		var all []Entry
		for event := range m.all(11) {
			all = append(all, c.entry(event.get(2)))
		}
		return changed(all)
	})
	return c.failure("watch", cmp.Or(err, io.EOF))
}

// Write makes writes of different keys in one revision, and reports for each whether its condition held.
// After an error they may have been made or not.
func (c *Client) Write(ctx context.Context, writes []Write) (done []bool, revision int64, err error) {
	var request message
	for _, w := range writes {
		request = request.with(2, c.operation(w))
	}
	answer, err := c.call(ctx, "KV/Txn", request)
	for result := range answer.all(3) {
		inner := result.get(4)
		done = append(done, inner == nil || inner.number(2) != 0)
	}
	if err == nil && len(done) != len(writes) {
		err = errNotEtcd
	}
	return done, answer.revision(), c.failure("write", err)
}

func (c *Client) operation(w Write) message {
	key := []byte(c.config.Prefix + w.Key)
	op := message{}.with(3, message{}.with(1, key))
	if len(w.Value) > 0 {
		op = message{}.with(2, message{}.with(1, key).with(2, w.Value).withNumber(3, int64(w.Lease)))
	}
	if w.If == nil {
		return op
	}
	sameRevision := message{}.withNumber(2, 2).with(3, key).withNumber(6, *w.If)
	return message{}.with(4, message{}.with(1, sameRevision).with(2, op)) // a transaction of its own, which fails alone
}
