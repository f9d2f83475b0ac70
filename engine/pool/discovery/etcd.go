package discovery

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcd"
	"luavs/engine/ha/etcdclient"
	"luavs/engine/model"
)

// Each key below a prefix stands for at most one server. The keys are read once and then watched, and a burst of changes
// makes one list.

// maxEtcdValue limits the value of a key, in bytes.
const maxEtcdValue = 64 << 10

// A Decoder returns the server that a key stands for, or nil if it stands for none. The key lacks the prefix.
type Decoder func(ctx context.Context, key string, value []byte) (*Entry, error)

// Etcd lists a server for each key below a prefix, and watches them. It is a [model.Watcher].
type Etcd struct {
	Connection cluster.Connection

	// Timeout limits the time to connect and read all keys.
	Timeout time.Duration

	// Decode may be nil. A value is then an entry of a JSON list or an address, or is empty if the key is the address.
	Decode Decoder

	Names Names
}

// List implements [model.Source].
func (e *Etcd) List(ctx context.Context) (model.Listing, error) {
	store, keys, _, err := e.read(ctx)
	if err != nil {
		return model.Listing{}, err
	}
	defer store.Close()
	servers := etcdServers{}
	if err := e.apply(ctx, servers, keys); err != nil {
		return model.Listing{}, err
	}
	return e.listing(ctx, servers)
}

// Watch implements [model.Watcher]. Each run reads all keys anew, so it does not matter whether etcd has been
// compacted, restored or emptied since the last.
func (e *Etcd) Watch(ctx context.Context, publish func(model.Listing, error)) error {
	store, keys, revision, err := e.read(ctx)
	if err != nil {
		return err
	}
	defer store.Close()
	changes := newEtcdChanges(keys)
	running, ctx := errgroup.WithContext(ctx)
	running.Go(func() error { return store.Watch(ctx, revision, changes.add) })
	running.Go(func() error { return e.follow(ctx, changes, publish) })
	return running.Wait()
}

// read connects, and returns all keys as they were at one revision.
func (e *Etcd) read(ctx context.Context) (store cluster.Store, keys []etcd.Entry, revision int64, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, e.Timeout, fmt.Errorf("no answer within %v", e.Timeout))
	defer cancel()
	store, err = etcdclient.Dial(ctx, e.Connection)
	if err != nil {
		return nil, nil, 0, err
	}
	keys, revision, err = store.List(ctx)
	if err != nil {
		store.Close()
		return nil, nil, 0, err
	}
	return store, keys, revision, nil
}

// follow publishes the list at once, after changes, and when the addresses of its host names expire.
func (e *Etcd) follow(ctx context.Context, changes *etcdChanges, publish func(model.Listing, error)) error {
	servers := etcdServers{}
	for {
		keys := changes.take()
		if err := e.apply(ctx, servers, keys); err != nil {
			return err
		}
		listing, err := e.listing(ctx, servers)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		publish(listing, err)
		var expired <-chan time.Time
		if listing.TTL > 0 || err != nil {
			expired = time.After(max(listing.TTL, time.Second))
		}
		select {
		case <-changes.arrived:
		case <-expired:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// etcdServers has the result of decoding each key, unless it stands for no server.
type etcdServers map[string]decoded

type decoded struct {
	entry *Entry
	err   error
}

// apply decodes keys that have changed. It removes them all first, so that the limit of servers does not depend on
// their order.
func (e *Etcd) apply(ctx context.Context, servers etcdServers, keys []etcd.Entry) error {
	for _, k := range keys {
		delete(servers, k.Key)
	}
	for _, k := range keys {
		if wasDeleted(k) {
			continue
		}
		entry, err := e.decode(ctx, k.Key, k.Value)
		if ctx.Err() != nil {
			// An interrupted decoder says nothing about the key.
			return context.Cause(ctx)
		}
		if entry != nil || err != nil {
			servers[k.Key] = decoded{entry, err}
		}
		if len(servers) > model.MaxMembers {
			return errTooManyEntries
		}
	}
	return nil
}

func (e *Etcd) decode(ctx context.Context, key string, value []byte) (*Entry, error) {
	if len(value) > maxEtcdValue {
		return nil, fmt.Errorf("larger than %d bytes", maxEtcdValue)
	}
	if e.Decode != nil {
		return e.Decode(ctx, key, value)
	}
	value = bytes.TrimSpace(value)
	var item any = cmp.Or(string(value), key)
	if bytes.HasPrefix(value, []byte("{")) || bytes.HasPrefix(value, []byte(`"`)) {
		var err error
		item, err = decodeJSON(value)
		if err != nil {
			return nil, err
		}
	}
	entry, err := parseItem(item)
	return &entry, err
}

func (e *Etcd) listing(ctx context.Context, servers etcdServers) (model.Listing, error) {
	entries := Entries{Names: e.Names}
	for _, key := range slices.Sorted(maps.Keys(servers)) {
		d := servers[key]
		if d.err != nil {
			entries.Skip(fmt.Sprintf("key %.100q", key), d.err)
			continue
		}
		entry := *d.entry
		entry.Name = cmp.Or(entry.Name, key)
		entries.List = append(entries.List, entry)
	}
	return entries.resolve(ctx)
}

// maxWaitingBytes limits the changes that arrive while a list is made.
const maxWaitingBytes = 64 << 20

// etcdChanges holds the latest change of each key until it is taken, so that a burst makes one list, and a slow
// decoder or name server does not hold up the watch.
type etcdChanges struct {
	arrived chan struct{}

	mu      sync.Mutex
	waiting map[string]etcd.Entry

	// bytes counts what add has received since the last take.
	bytes int
}

func newEtcdChanges(keys []etcd.Entry) *etcdChanges {
	c := &etcdChanges{arrived: make(chan struct{}, 1), waiting: map[string]etcd.Entry{}}
	for _, k := range keys {
		c.waiting[k.Key] = k
	}
	return c
}

func (c *etcdChanges) add(keys []etcd.Entry) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, k := range keys {
		c.waiting[k.Key] = k
		c.bytes += len(k.Key) + len(k.Value)
		select {
		case c.arrived <- struct{}{}:
		default:
		}
	}
	if c.bytes > maxWaitingBytes {
		return fmt.Errorf("more than %d MB of changes are waiting; choose a prefix that has only servers",
			maxWaitingBytes>>20)
	}
	return nil
}

func (c *etcdChanges) take() []etcd.Entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	keys := slices.Collect(maps.Values(c.waiting))
	clear(c.waiting)
	c.bytes = 0
	return keys
}

// wasDeleted tells a deletion from a key with an empty value.
func wasDeleted(k etcd.Entry) bool { return k.Created == 0 }
