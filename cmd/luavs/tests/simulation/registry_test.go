package simulation

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// A registry is a Consul that checks the servers too.
type registry struct {
	isAway bool
	lag    time.Duration // It reports a change of health this much later.

	// slandered is a server that it calls critical whatever its health, and omitted one that it does not list.
	slandered, omitted server

	// onlyListed is the only server that has registered again after a loss of data, if there was one.
	onlyListed server

	// isEmpty is true while it lists nothing, as it does for a token without permissions.
	isEmpty bool

	critical [spare]bool
	index    int
	body     string
	changed  chan struct{} // It is closed and replaced when the response changes.
}

func (r *registry) omits(n server) bool {
	isForgotten := r.onlyListed != 0 && n != r.onlyListed
	return isForgotten || n == r.omitted
}

func (r *registry) recover() { r.isAway, r.slandered, r.omitted, r.onlyListed = false, 0, 0, 0 }

// consulWait is how long source.consul lets Consul hold a query if nothing changes.
const consulWait = 30 * time.Second

// updateRegistry lets the registry notice what has happened to the servers.
func (w *world) updateRegistry() {
	r := &w.registry
	var instances []string
	for _, n := range listedServers[:min(len(listedServers), len(w.site.addrs))] {
		if c, since := w.conditionOf(n); time.Since(since) >= r.lag {
			r.critical[n] = c != healthy && c != full
		}
		status := "passing"
		if r.critical[n] || n == r.slandered {
			status = "critical"
		}
		tier := 0
		if w.site.has(listedTier) && n == canary {
			tier = 1
		}
		if !r.omits(n) && !r.isEmpty {
			instances = append(instances, fmt.Sprintf(`{"Node": {"Node": "%v", "Address": "%v"}, "Checks": [{"Status": %q}],
				"Service": {"ID": "pool", "Service": "pool", "Port": 80, "Weights": {"Passing": %d}, "Tags": ["tier=%d", "canary=%t"]}}`,
				n, w.site.addr(n).Addr(), status, defaultWeight, tier, n == canary))
		}
	}
	body := "[" + strings.Join(instances, ",") + "]"
	if r.isAway {
		body = ""
	}
	if body != r.body {
		r.body = body
		r.index++
		close(r.changed)
		r.changed = make(chan struct{})
	}
}

// serveRegistry responds to a query, which blocks if the director has the present list.
func (d *director) serveRegistry(response http.ResponseWriter, request *http.Request) {
	w := d.world
	var r registry
	w.locked(func() { r = w.registry })
	if request.URL.Query().Get("index") == strconv.Itoa(r.index) {
		select {
		case <-r.changed:
		case <-time.After(consulWait):
		case <-request.Context().Done():
			return
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if w.registry.body == "" {
		http.Error(response, "No cluster leader", http.StatusInternalServerError)
		return
	}
	d.lastList = w.registry
	response.Header().Set("X-Consul-Index", strconv.Itoa(w.registry.index))
	fmt.Fprint(response, w.registry.body)
}

// isCalledCritical reports whether the registry has something against a healthy server now.
func (r *registry) isCalledCritical(n server) bool { return n == r.slandered && !r.isAway }

// blink omits a server for a moment.
func (w *world) blink(n server) {
	var before server
	w.locked(func() { before = w.registry.omitted })
	for _, omitted := range []server{n, before} {
		w.locked(func() { w.registry.omitted = omitted })
		w.pass(slack)
	}
}

func (d *director) wasToldCritical(n server) bool {
	if n == spare {
		return false
	}
	return d.lastList.critical[n] || d.lastList.slandered == n
}
