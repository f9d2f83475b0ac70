package store

import (
	"log/slog"
	"maps"
	"sync"
)

// A MemoryDisk takes the place of the state directory in a simulation. A store on it saves and restores the same as on a
// real disk, but leaves the key of the process alone. The zero value is empty, and any goroutine may use it.
type MemoryDisk struct {
	mu      sync.Mutex
	written content
}

// Open returns a store with what the last one has written. The caller must call [Store.Run].
func (m *MemoryDisk) Open(log *slog.Logger) *Store {
	s := newStore("memory", log)
	s.memory = m
	s.desired = m.Copy().written
	s.loadServices()
	s.loadVersions()
	s.loadValues()
	return s
}

// Copy returns the disk as a power loss would leave it now.
func (m *MemoryDisk) Copy() *MemoryDisk {
	m.mu.Lock()
	defer m.mu.Unlock()
	written := content{}
	maps.Copy(written, m.written)
	return &MemoryDisk{written: written}
}

// update writes the changed entries of the desired content.
func (m *MemoryDisk) update(desired content, changed []entry) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.written == nil {
		m.written = maps.Clone(desired)
	}
	for _, e := range changed {
		delete(m.written, e)
		if text, exists := desired[e]; exists {
			m.written[e] = text
		}
	}
}
