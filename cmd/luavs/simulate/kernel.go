package simulate

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"luavs/cmd/luavs/daemon"
	"luavs/ipvs"
)

// A kernel is the simulated one of a director, which a story can watch and break.
type kernel struct {
	*ipvs.Memory
	director *director
	rejects  atomic.Bool

	// mu guards accepted, which counts the connections of t:connect.
	mu       sync.Mutex
	accepted map[place]uint64
}

func newKernel(d *director) *kernel {
	k := &kernel{Memory: ipvs.NewMemory(), director: d, accepted: map[place]uint64{}}
	daemon.PrepareSimulation(k.Memory) // Memory does not fail.
	return k
}

// reset forgets the table, the connections and the sync daemons, as a reboot does.
func (k *kernel) reset() {
	k.Flush()
	k.StopDaemon(ipvs.Master) // It need not run.
	k.StopDaemon(ipvs.Backup)
}

// Flush also loses the connections.
func (k *kernel) Flush() error {
	err := k.Memory.Flush()
	k.forget(func(place) bool { return true })
	return err
}

// Apply looks at the table after each single change, if clients get that table.
func (k *kernel) Apply(changes []ipvs.Change) []error {
	clients := &k.director.clients
	return ipvs.ApplyEach(changes, func(c ipvs.Change) error {
		if k.rejects.Load() {
			return fmt.Errorf("%v: rejection simulated by the test", c)
		}
		key := c.Service.ServiceKey
		if !k.director.getsClients(key) {
			return k.change(c)
		}
		name, watched := clients.mustNotBeEmpty(key)
		served := watched && k.serves(key)
		err := k.change(c)
		if err == nil {
			k.noteRotation(c)
		}
		if served && !k.serves(key) {
			k.noteEmpty(name, c.String())
		}
		return err
	})
}

// change makes one change, whoever asks for it.
func (k *kernel) change(c ipvs.Change) error {
	err := errors.Join(k.Memory.Apply([]ipvs.Change{c})...)
	isDeletion := c.Op == ipvs.DelService || c.Op == ipvs.DelDestination
	if err == nil && isDeletion {
		k.forget(func(p place) bool {
			coversServer := c.Op == ipvs.DelService || p.addr == c.Destination.Addr
			return p.service == c.Service.ServiceKey && coversServer
		})
	}
	return err
}

// forget drops the connections and the counters of deleted destinations.
func (k *kernel) forget(isDeleted func(place) bool) {
	k.mu.Lock()
	maps.DeleteFunc(k.accepted, func(p place, _ uint64) bool { return isDeleted(p) })
	k.mu.Unlock()
	k.director.clients.forget(k.director, isDeleted)
}

func (k *kernel) noteRotation(c ipvs.Change) {
	if hasLeft := k.director.clients.rotation.note(c); hasLeft && k.director.pair != nil {
		k.director.observer.noteDeparture(place{c.Service.ServiceKey, c.Destination.Addr})
	}
}

func (k *kernel) noteEmpty(service, cause string) {
	d := k.director
	d.fault(fmt.Sprintf("t:never_empty: %s had no server in rotation after %v: %s", service, d.played(), cause))
}

// noteTakeover looks at the table that clients get from now on.
func (k *kernel) noteTakeover() {
	for _, entry := range k.table() {
		if !k.director.getsClients(entry.ServiceKey) {
			continue
		}
		for _, d := range entry.Destinations {
			k.director.clients.rotation.note(ipvs.Change{Op: ipvs.SetDestination, Service: entry.Service, Destination: d.Destination})
		}
		name, isWatched := k.director.clients.mustNotBeEmpty(entry.ServiceKey)
		if isWatched && !k.serves(entry.ServiceKey) {
			k.noteEmpty(name, k.director.name+" has taken over")
		}
	}
}

// addActive changes the number of active connections of a destination, and reports whether the table has that.
func (k *kernel) addActive(to place, n int) bool {
	for _, d := range k.destinations(to.service) {
		if d.Addr == to.addr {
			return k.SetConnections(to.service, to.addr, uint32(max(0, int(d.Active)+n)), d.Inactive) == nil
		}
	}
	return false
}

func (k *kernel) destinations(key ipvs.ServiceKey) []ipvs.DestinationEntry {
	all, _ := k.Destinations(key) // A missing service has none.
	return all
}

func (k *kernel) serves(key ipvs.ServiceKey) bool {
	return slices.ContainsFunc(k.destinations(key), func(d ipvs.DestinationEntry) bool { return d.Weight > 0 })
}

// table is [kernel.Table] without the error, because memory does not fail.
func (k *kernel) table(keys ...ipvs.ServiceKey) ipvs.Table {
	table, _ := k.Table(keys...)
	return table
}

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
