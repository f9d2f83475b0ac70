package override

import (
	"encoding/json"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/ipvs"
)

// ReturnTime is how long a virtual server that was removed keeps its commands and its last decision. Tools that deploy
// files may delete one long before they write its successor.
const ReturnTime = 10 * time.Minute

// A Store holds the commands of all virtual servers. Any goroutine may use it.
type Store struct {
	// OnRunEnd is called, in any goroutine, when a virtual server needs [Service.SettleRuns]. Set it before
	// the store is used.
	OnRunEnd func(service string)
	// started is when this process created the store.
	started time.Time

	// records is nil if this director shares nothing.
	records atomic.Pointer[Records]

	// mu guards the remaining fields, and the commands of virtual servers that have a tombstone.
	mu         sync.Mutex
	services   map[string]*Service
	tombstones map[string]tombstone
	// saver saves the tombstones, and may be nil. The commands of a declared virtual server are saved with it instead.
	saver history.Saver
}

// A tombstone is what remains of a virtual server that was removed.
type tombstone struct {
	Since time.Time `json:"since"`

	// Remains has only the commands, the added and listed servers with their listed admin states, and the last decision.
	Remains model.SavedService `json:"remains"`
}

// NewStore returns a store without commands.
func NewStore() *Store {
	return &Store{
		OnRunEnd:   func(string) {},
		started:    time.Now(),
		services:   map[string]*Service{},
		tombstones: map[string]tombstone{},
	}
}

// UseSaver restores the tombstones that were saved, and deletes unreadable ones. Call it before any other method.
func (s *Store) UseSaver(k history.Saver) {
	s.saver = k
	now := time.Now()
	for key, text := range k.Recall() {
		var t tombstone
		if err := json.Unmarshal(text, &t); err != nil {
			k.Save(key, nil)
			continue
		}
		t.Since = restoredTime(t.Since, now)
		s.tombstones[key] = t
		s.restore(key, &t.Remains, now)
	}
}

// Share makes the store exchange its commands with other directors. Nil ends that, and the commands stay.
func (s *Store) Share(records Records) {
	if records == nil {
		s.records.Store(nil)
		return
	}
	s.records.Store(&records)
}

// Open returns the commands of a virtual server to the loop that now owns it. Its saved state may be nil. If the
// virtual server returns within [ReturnTime], remains has its added and listed servers and its last decision.
func (s *Store) Open(service ipvs.ServiceKey, saved *model.SavedService) (sc *Service, remains model.SavedService) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key, now := service.String(), time.Now()
	if _, hasTombstone := s.tombstones[key]; hasTombstone && saved != nil {
		// An earlier version has declared the virtual server since it was removed.
		s.forget(key)
	}
	s.collect(key, now)
	remains = s.tombstones[key].Remains
	s.deleteTombstone(key)
	if s.services[key] == nil {
		s.restore(key, saved, now)
	}
	return s.services[key], remains
}

// Close takes back the commands of a virtual server that has been removed. Its last state may be nil.
func (s *Store) Close(sc *Service, last *model.SavedService) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := tombstone{Since: time.Now(), Remains: model.SavedService{Commands: sc.Saved()}}
	if last != nil {
		t.Remains.Added, t.Remains.Decision = last.Added, last.Decision
		t.Remains.Servers = listedAdminStates(last.Servers)
	}
	s.setTombstone(sc.service, t)
}

// listedAdminStates returns only the admin states that came with the entries of added or discovered servers, which are
// no commands.
func listedAdminStates(servers []model.SavedServer) (takenOut []model.SavedServer) {
	for _, k := range servers {
		if k.AdminState == nil {
			continue
		}
		all := append(model.AdminStateSet{*k.AdminState}, k.OtherAdminStates...)
		if m := all.Of(model.OwnerSource); m.Kind != "" {
			takenOut = append(takenOut, model.SavedServer{Addr: k.Addr, AdminState: &m})
		}
	}
	return takenOut
}

// GC invalidates the commands whose virtual server has not returned in time.
func (s *Store) GC(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key := range s.tombstones {
		s.collect(key, now)
	}
}

// collect is GC for one virtual server. It keeps shared commands as idle records, so that they do not return as new.
func (s *Store) collect(key string, now time.Time) {
	t, hasTombstone := s.tombstones[key]
	if !hasTombstone || now.Sub(t.Since) < ReturnTime {
		return
	}
	sc := s.services[key]
	sc.Update(Servers{Find: func(netip.AddrPort) *server.Server { return nil }, areGone: true}, now)
	remains := model.SavedService{Commands: sc.Saved()}
	switch {
	case !sc.isShared:
		s.forget(key)
	case !remains.Same(&t.Remains):
		s.setTombstone(key, tombstone{Since: t.Since, Remains: remains})
	}
}

func (s *Store) restore(key string, saved *model.SavedService, now time.Time) {
	s.services[key] = &Service{store: s, service: key}
	s.services[key].restore(saved, now)
}

// setTombstone saves a tombstone, or forgets the virtual server if it has neither commands nor a decision.
func (s *Store) setTombstone(key string, t tombstone) {
	if len(t.Remains.Commands.Records) == 0 && t.Remains.Decision == nil {
		s.forget(key)
		return
	}
	s.tombstones[key] = t
	if s.saver != nil {
		s.saver.Save(key, t)
	}
}

func (s *Store) deleteTombstone(key string) {
	if _, hasTombstone := s.tombstones[key]; hasTombstone && s.saver != nil {
		s.saver.Save(key, nil)
	}
	delete(s.tombstones, key)
}

func (s *Store) forget(key string) {
	s.deleteTombstone(key)
	delete(s.services, key)
}
