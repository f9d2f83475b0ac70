package registrytest

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

const defaultWatchTime = 30 * time.Minute

// fakeCluster answers list and watch requests for any kind of object.
type fakeCluster struct {
	mu       sync.Mutex
	objects  map[string]Object // by path
	history  []event           // since the version oldest
	oldest   int
	version  int
	changed  chan struct{} // closed and replaced at each change
	accepted bool
}

type event struct {
	Type   string `json:"type"`
	Object Object `json:"object"`
	path   string
	before Object // nil if it is new
}

func newFakeCluster(t testing.TB, files certificates) (*fakeCluster, netip.AddrPort) {
	pair, err := tls.LoadX509KeyPair(files.cert, files.key)
	if err != nil {
		t.Fatal(err)
	}
	c := &fakeCluster{changed: make(chan struct{})}
	c.restartEmpty()
	server := httptest.NewUnstartedServer(c)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // the gate interrupts handshakes
	server.StartTLS()
	t.Cleanup(server.Close)
	return c, netip.MustParseAddrPort(server.Listener.Addr().String())
}

func (c *fakeCluster) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
	close(c.changed)
	c.changed = make(chan struct{})
}

func (c *fakeCluster) apply(path string, o Object) {
	c.change(func() {
		c.version++
		meta := maps.Clone(o["metadata"].(Object))
		meta["resourceVersion"] = strconv.Itoa(c.version)
		e := event{Type: "MODIFIED", Object: maps.Clone(o), path: path, before: c.objects[path]}
		e.Object["metadata"] = meta
		if c.objects[path] == nil {
			e.Type = "ADDED"
		}
		c.objects[path], c.history = e.Object, append(c.history, e)
	})
}

func (c *fakeCluster) acceptToken(accept bool) { c.change(func() { c.accepted = accept }) }

func (c *fakeCluster) restartEmpty() {
	c.change(func() { c.objects, c.history, c.oldest, c.version = map[string]Object{}, nil, 1, 1 })
}

func (c *fakeCluster) compact() {
	c.change(func() {
		c.version++
		c.history, c.oldest = nil, c.version
	})
}

// ServeHTTP implements [http.Handler].
func (c *fakeCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	accepted := c.accepted
	c.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	watch, _ := strconv.ParseBool(r.FormValue("watch"))
	switch {
	case bearer(r) != Token:
		refuse(w, http.StatusUnauthorized)
	case !accepted:
		refuse(w, http.StatusForbidden)
	case watch:
		c.watch(w, r)
	default:
		c.list(w, r)
	}
}

func failure(code int) Object {
	return Object{"kind": "Status", "status": "Failure", "code": code, "message": http.StatusText(code)}
}

func refuse(w http.ResponseWriter, code int) {
	w.WriteHeader(code)
	w.Write(encode(failure(code)))
}

// list sends a page. The fake keeps no snapshots, so any change makes the token of the next page expire.
func (c *fakeCluster) list(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	version, objects := strconv.Itoa(c.version), maps.Clone(c.objects)
	c.mu.Unlock()
	of, from, continued := strings.Cut(r.FormValue("continue"), ":")
	if continued && of != version {
		refuse(w, http.StatusGone)
		return
	}
	limit, _ := strconv.Atoi(r.FormValue("limit"))
	items, meta := []Object{}, Object{"resourceVersion": version}
	for _, at := range slices.Sorted(maps.Keys(objects)) {
		if path.Base(at) < from || !selects(r, at, objects[at]) {
			continue
		}
		if limit > 0 && len(items) == limit {
			meta["continue"] = version + ":" + path.Base(at)
			break
		}
		items = append(items, objects[at])
	}
	w.Write(encode(Object{"metadata": meta, "items": items}))
}

func (c *fakeCluster) watch(w http.ResponseWriter, r *http.Request) {
	seen, _ := strconv.Atoi(r.FormValue("resourceVersion"))
	seconds, _ := strconv.Atoi(r.FormValue("timeoutSeconds"))
	over := time.After(cmp.Or(time.Duration(seconds)*time.Second, defaultWatchTime))
	for {
		c.mu.Lock()
		history, oldest, changed := c.history, c.oldest, c.changed
		c.mu.Unlock()
		if seen < oldest {
			fmt.Fprintf(w, "%s\n", encode(event{Type: "ERROR", Object: failure(http.StatusGone)}))
			return
		}
		for ; seen-oldest < len(history); seen++ {
			e := history[seen-oldest]
			isSelected := selects(r, e.path, e.Object)
			if !isSelected {
				e.Type = "DELETED" // it has left the selection
			}
			hasLeft := !isSelected && e.before != nil && selects(r, e.path, e.before)
			if isSelected || hasLeft {
				fmt.Fprintf(w, "%s\n", encode(e))
			}
		}
		w.(http.Flusher).Flush()
		select {
		case <-changed:
		case <-over:
			return
		case <-r.Context().Done():
			return
		}
	}
}

// selects reports whether a request asks for an object. Of selectors, it knows LABEL=VALUE, !LABEL and metadata.name=NAME.
func selects(r *http.Request, at string, o Object) bool {
	if name, ok := strings.CutPrefix(r.FormValue("fieldSelector"), "metadata.name="); ok && name != path.Base(at) {
		return false
	}
	labels, _ := o["metadata"].(Object)["labels"].(Object)
	for term := range strings.SplitSeq(r.FormValue("labelSelector"), ",") {
		if label, value, ok := strings.Cut(term, "="); ok && labels[label] != value {
			return false
		}
		if label, ok := strings.CutPrefix(term, "!"); ok && labels[label] != nil {
			return false
		}
	}
	return path.Dir(at) == r.URL.Path
}
