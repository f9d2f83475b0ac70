package simulate

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"luavs/ipvs"
)

// A rotationHistory knows when each server has entered and left the rotation that clients get, in which it is while it has
// a weight above 0. The zero value is ready to use, from any goroutine.
type rotationHistory struct {
	mu sync.Mutex

	// servers has only those that were in rotation at some time.
	servers map[place]rotationRecord
}

type rotationRecord struct {
	firstEntered time.Time
	lastLeft     time.Time // It is zero if the server has never left.
	isInRotation bool
}

// An entry is the first time that a server was in rotation.
type entry struct {
	addr netip.AddrPort
	at   time.Time
}

// note records whether a change has put a server in rotation, or has taken it out.
func (h *rotationHistory) note(c ipvs.Change) (hasLeft bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	server := place{c.Service.ServiceKey, c.Destination.Addr}
	record, hasEntered := h.servers[server]
	givesClients := c.Op != ipvs.DelDestination && c.Destination.Weight > 0
	switch {
	case givesClients == record.isInRotation:
		return false
	case !givesClients:
		record.lastLeft = time.Now()
	case !hasEntered:
		record.firstEntered = time.Now()
	}
	record.isInRotation = givesClients
	if h.servers == nil {
		h.servers = map[place]rotationRecord{}
	}
	h.servers[server] = record
	return !givesClients
}

// hasEntered reports whether a server was in rotation at some time.
func (h *rotationHistory) hasEntered(server place) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, isKnown := h.servers[server]
	return isKnown
}

// entriesInto returns the entries of a service, sorted by address.
func (h *rotationHistory) entriesInto(key ipvs.ServiceKey) (all []entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for server, record := range h.servers {
		if server.service == key {
			all = append(all, entry{server.addr, record.firstEntered})
		}
	}
	slices.SortFunc(all, func(a, b entry) int { return a.addr.Compare(b.addr) })
	return all
}

// departures returns when each server has last left the rotation, even if it has returned since.
func (h *rotationHistory) departures() map[place]time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	all := map[place]time.Time{}
	for server, record := range h.servers {
		if !record.lastLeft.IsZero() {
			all[server] = record.lastLeft
		}
	}
	return all
}
