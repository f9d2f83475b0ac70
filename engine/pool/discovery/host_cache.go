package discovery

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"luavs/engine/model"
)

// maxKnownHosts is how many names are remembered. Beyond it, those that were used longest ago are forgotten.
const maxKnownHosts = 4 * model.MaxMembers

// knownHosts belongs to the process and not to a source, so that a reload while the name server is down removes
// no server.
var knownHosts = hostCache{hosts: map[hostKey]host{}}

// A host is what is known about a name.
type host struct {
	// addrs are from the last answer, and err is from the last lookup. After a failure, a host can have both.
	addrs []netip.Addr
	err   error

	expires time.Time
	usedAt  time.Time
}

// isAnswer reports whether the last lookup has found the addresses, or that there are none.
func (h host) isAnswer() bool { return h.err == nil || errors.Is(h.err, errNoAddress) }

// problem describes a failed lookup.
func (h host) problem() error {
	if len(h.addrs) > 0 {
		return fmt.Errorf("%w; keeping its last addresses", h.err)
	}
	return h.err
}

type hostKey struct {
	Names
	name string
}

// A hostCache remembers the results of lookups, also after they expire. Any goroutine may use it.
type hostCache struct {
	mu    sync.Mutex
	hosts map[hostKey]host
}

// get returns those of the names that are known.
func (c *hostCache) get(n Names, names []string) map[string]host {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	found := map[string]host{}
	for _, name := range names {
		key := hostKey{n, name}
		if h, isKnown := c.hosts[key]; isKnown {
			h.usedAt = now
			c.hosts[key] = h
			found[name] = h
		}
	}
	return found
}

// put remembers a result. Only an answer replaces the addresses; a failure keeps them.
func (c *hostCache) put(n Names, name string, h host) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := hostKey{n, name}
	if !h.isAnswer() {
		h.addrs = c.hosts[key].addrs
	}
	h.usedAt = time.Now()
	c.hosts[key] = h
	if len(c.hosts) > maxKnownHosts {
		c.forgetOldest(model.MaxMembers)
	}
}

func (c *hostCache) forgetOldest(count int) {
	byLastUse := func(a, b hostKey) int { return c.hosts[a].usedAt.Compare(c.hosts[b].usedAt) }
	keys := slices.SortedFunc(maps.Keys(c.hosts), byLastUse)
	for _, key := range keys[:count] {
		delete(c.hosts, key)
	}
}
