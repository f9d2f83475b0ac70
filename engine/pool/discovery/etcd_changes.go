package discovery

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"luavs/engine/ha/etcd"
)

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
