package etcdtest

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"luavs/engine/ha/etcd"
)

// A client is the connection of one director to a Memory.
type client struct {
	*Memory
	director string
	restored int // how often etcd had been restored when it connected
}

var (
	errNotYet    = errors.New("wait for a change")
	errRestarted = errors.New("etcd has restarted")
)

// travel takes the time of one way to etcd. It is random, so answers and watches overtake each other.
func (c client) travel() {
	const longest = 3 * time.Millisecond
	c.mu.Lock()
	way := time.Duration(c.random.Int64N(int64(longest)))
	c.mu.Unlock()
	time.Sleep(way)
}

// call runs f once etcd can be reached.
func (c client) call(ctx context.Context, f func() error) error {
	defer c.travel()
	for c.travel(); ctx.Err() == nil; {
		err := errNotYet
		c.mu.Lock()
		if !c.stopped && !c.cut[c.director] {
			err = errRestarted
			if c.restored == c.restores {
				err = f()
			}
		}
		changed := c.changed
		c.mu.Unlock()
		if err != errNotYet {
			return err
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

func (c client) Close() error { return nil }

func (c client) List(ctx context.Context) (all []etcd.Entry, revision int64, err error) {
	err = c.call(ctx, func() error {
		all, revision = slices.SortedFunc(maps.Values(c.keys), func(a, b etcd.Entry) int { return cmp.Compare(a.Key, b.Key) }), c.revision()
		return nil
	})
	return all, revision, err
}

func (c client) Watch(ctx context.Context, after int64, changed func([]etcd.Entry) error) error {
	for {
		var news []etcd.Entry
		err := c.call(ctx, func() error {
			news = slices.Concat(c.history[after:]...)
			after = c.revision()
			if news == nil {
				return errNotYet
			}
			return nil
		})
		if err != nil {
			return err
		}
		if err := changed(news); err != nil {
			return err
		}
	}
}

func (c client) Write(ctx context.Context, writes []etcd.Write) (done []bool, revision int64, err error) {
	err = c.call(ctx, func() error {
		size := 0
		for _, w := range writes {
			size += len(w.Key) + len(w.Value)
			if w.Lease != 0 && c.leases[w.Lease] == nil {
				return errors.New("requested lease not found")
			}
		}
		if len(writes) > etcd.MaxWrites || size > etcd.MaxBytes {
			return errors.New("request is too large")
		}
		c.traffic = Traffic{c.traffic.Calls + 1, c.traffic.Keys + len(writes), c.traffic.Bytes + size}
		done, revision = c.write(writes), c.revision()
		return nil
	})
	return done, revision, err
}

func (c client) Grant(ctx context.Context, ttl time.Duration) (id etcd.Lease, err error) {
	err = c.call(ctx, func() error {
		c.granted++
		own := c.granted
		id, c.leases[own] = own, &lease{ttl, time.AfterFunc(ttl, func() { c.change(func() { c.revoke(own) }) })}
		return nil
	})
	return id, err
}

func (c client) Renew(ctx context.Context, id etcd.Lease) error {
	return c.call(ctx, func() error {
		if l := c.leases[id]; l == nil || !l.timer.Reset(l.ttl) {
			return etcd.ErrExpired
		}
		return nil
	})
}

func (c client) Revoke(ctx context.Context, id etcd.Lease) error {
	return c.call(ctx, func() error { c.revoke(id); return nil })
}
