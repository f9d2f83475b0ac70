package registrytest

import (
	"cmp"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

const consulDefaultWait = 5 * time.Minute

// fakeConsul answers blocking queries for the catalog's services and for their health.
type fakeConsul struct {
	mu       sync.Mutex
	services map[string]map[string]Server // by service and name
	index    int
	changed  chan struct{} // closed and replaced at each change
	accepted bool
}

func newFakeConsul(t testing.TB) (*fakeConsul, netip.AddrPort) {
	c := &fakeConsul{changed: make(chan struct{})}
	c.restartEmpty()
	mux := http.NewServeMux()
	mux.Handle("GET /v1/health/service/{name}", c.blocking(c.health, "[]"))
	mux.Handle("GET /v1/catalog/services", c.blocking(c.catalog, "{}"))
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return c, netip.MustParseAddrPort(server.Listener.Addr().String())
}

func (c *fakeConsul) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
	c.index++
	close(c.changed)
	c.changed = make(chan struct{})
}

func (c *fakeConsul) register(service string, s Server) {
	c.change(func() {
		if c.services[service] == nil {
			c.services[service] = map[string]Server{}
		}
		c.services[service][s.Name] = s
	})
}

func (c *fakeConsul) deregister(service, name string) {
	c.change(func() { delete(c.services[service], name) })
}

func (c *fakeConsul) acceptToken(accept bool) { c.change(func() { c.accepted = accept }) }

func (c *fakeConsul) restartEmpty() {
	c.change(func() { c.services, c.index = map[string]map[string]Server{}, 0 })
}

func (c *fakeConsul) compact() {}

// blocking returns the handler of a query. Clients without a token get the empty reply, and no error.
func (c *fakeConsul) blocking(reply func(*http.Request) []byte, empty string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		token := cmp.Or(r.Header.Get("X-Consul-Token"), bearer(r))
		if !c.refuses(token) {
			c.awaitChange(r)
		}
		if c.refuses(token) {
			http.Error(w, "ACL not found", http.StatusForbidden)
			return
		}
		c.mu.Lock()
		index, body := c.index, reply(r)
		c.mu.Unlock()
		if token == "" {
			body = []byte(empty)
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("X-Consul-Index", strconv.Itoa(index))
		w.Write(body)
	}
}

func (c *fakeConsul) refuses(token string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	isValid := token == Token && c.accepted
	return token != "" && !isValid
}

// awaitChange waits until the index is above that of a query. One from before a restart misses changes.
func (c *fakeConsul) awaitChange(r *http.Request) {
	seen, _ := strconv.Atoi(r.FormValue("index"))
	wait, _ := time.ParseDuration(r.FormValue("wait"))
	over := time.After(cmp.Or(wait, consulDefaultWait))
	for {
		c.mu.Lock()
		index, changed := c.index, c.changed
		c.mu.Unlock()
		if index > seen {
			return
		}
		select {
		case <-changed:
		case <-over:
			return
		case <-r.Context().Done():
			return
		}
	}
}

func (c *fakeConsul) health(r *http.Request) []byte {
	service, entries := r.PathValue("name"), []Object{}
	for _, name := range slices.Sorted(maps.Keys(c.services[service])) {
		s := c.services[service][name]
		lacks := func(tag string) bool { return !slices.Contains(s.Tags, tag) }
		if slices.ContainsFunc(r.URL.Query()["tag"], lacks) {
			continue
		}
		entries = append(entries, Object{
			"Node":    Object{"Node": consulNode(service, name), "Address": s.Addr.Addr(), "Datacenter": "dc1"},
			"Service": consulService(service, s), "Checks": consulChecks(service, s),
		})
	}
	return encode(entries)
}

func (c *fakeConsul) catalog(*http.Request) []byte {
	tags := map[string][]string{"consul": {}}
	for service, servers := range c.services {
		for _, s := range servers {
			all := append(append([]string{}, tags[service]...), s.Tags...)
			slices.Sort(all)
			tags[service] = slices.Compact(all)
		}
	}
	return encode(tags)
}

func bearer(r *http.Request) string {
	return strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
}
