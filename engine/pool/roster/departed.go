package roster

import (
	"encoding/json"
	"net/netip"
	"sync"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/ipvs"
)

// This file remembers who a server was, for the events that follow its removal, such as the end of its drain. Those can
// come after a restart, in another policy, or when its virtual server is gone too.

// DepartedRetention is how long an identity is kept after it was added or renewed. That covers the delay with which the
// problems of a server are resolved, also after a restart.
const DepartedRetention = 2 * time.Minute

// An Identity is what every event says about its server. It is saved, so its JSON names must not change.
type Identity struct {
	Service ipvs.ServiceKey `json:"service"`
	Addr    netip.AddrPort  `json:"addr"`
	Name    string          `json:"name,omitempty"`
	Origin  string          `json:"origin,omitempty"`
	Tags    model.Tags      `json:"tags,omitempty"`
}

type key struct {
	service ipvs.ServiceKey
	addr    netip.AddrPort
}

func (k key) String() string { return k.service.String() + " " + k.addr.String() }

type departedEntry struct {
	Identity
	renewed time.Time
}

// A Departed has the last server that has left each address of a virtual server. Any goroutine may use it. The zero
// Register is empty, and saves nothing.
type Departed struct {
	saver history.Saver

	mu      sync.Mutex
	entries map[key]*departedEntry
}

// UseSaver makes the register save its identities, and restores those of the previous process. Call it first.
func (r *Departed) UseSaver(saver history.Saver) {
	for _, text := range saver.Recall() {
		var id Identity
		if err := json.Unmarshal(text, &id); err == nil {
			r.Add(id)
		}
	}
	r.saver = saver
}

// Add records that a server has left.
func (r *Departed) Add(id Identity) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.entries == nil {
		r.entries = map[key]*departedEntry{}
	}
	k := key{id.Service, id.Addr}
	r.entries[k] = &departedEntry{id, time.Now()}
	if r.saver != nil {
		r.saver.Save(k.String(), id)
	}
}

// Find returns the server that has left an address. If none is known, the result has only the service and the address.
func (r *Departed) Find(service ipvs.ServiceKey, addr netip.AddrPort) (id Identity, isKnown bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.entries[key{service, addr}]; e != nil {
		return e.Identity, true
	}
	return Identity{Service: service, Addr: addr}, false
}

// Renew restarts the retention of the identity at an address, if there is one.
func (r *Departed) Renew(service ipvs.ServiceKey, addr netip.AddrPort) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e := r.entries[key{service, addr}]; e != nil {
		e.renewed = time.Now()
	}
}

// IsEmpty reports whether there is nothing to renew or to expire.
func (r *Departed) IsEmpty() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.entries) == 0
}

// Expire forgets the identities whose retention is over. It renews those of services that are waiting for a policy,
// because their drains have yet to continue.
func (r *Departed) Expire(isWaiting func(ipvs.ServiceKey) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for k, e := range r.entries {
		if isWaiting(k.service) {
			e.renewed = time.Now()
		}
		if time.Since(e.renewed) < DepartedRetention {
			continue
		}
		delete(r.entries, k)
		if r.saver != nil {
			r.saver.Save(k.String(), nil)
		}
	}
	if len(r.entries) == 0 {
		// A map never shrinks, so it is released after a large removal.
		r.entries = nil
	}
}
