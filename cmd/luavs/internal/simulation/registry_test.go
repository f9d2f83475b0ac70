//go:build !race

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

	critical [spare]bool
	index    int
	body     string
	changed  chan struct{} // It is closed and replaced when the response changes.
}

// consulWait is how long Consul holds a query if nothing changes.
const consulWait = time.Minute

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
		if n != r.omitted {
			instances = append(instances, fmt.Sprintf(`{"Node": {"Node": "%v", "Address": "%v"}, "Checks": [{"Status": %q}],
				"Service": {"ID": "pool", "Service": "pool", "Port": 80, "Weights": {"Passing": %d}}}`, n, w.site.addr(n).Addr(), status, defaultWeight))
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

// isOffered reports whether a director has heard of a server from the registry, which has nothing against it now.
func (d *director) isOffered(n server) bool {
	r := d.world.registry
	hasHeard := d.lastList.index > 0 && d.lastList.omitted != n
	isCalledCritical := n == r.slandered && !r.isAway
	return hasHeard && !isCalledCritical && n != r.omitted
}
