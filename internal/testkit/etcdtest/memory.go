package etcdtest

import (
	"cmp"
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcd"
)

// Memory is a simulated etcd.
type Memory struct {
	mu      sync.Mutex
	changed chan struct{}
	keys    map[string]etcd.Entry
	history [][]etcd.Entry // by revision, from 1
	leases  map[etcd.Lease]*lease
	granted etcd.Lease
	cut     map[string]bool
	stopped bool
	traffic Traffic
	random  *rand.Rand

	restores int
}

// Traffic is what was written to a [Memory].
type Traffic struct{ Calls, Keys, Bytes int }

type lease struct {
	ttl   time.Duration
	timer *time.Timer
}

// NewMemory returns an empty etcd.
func NewMemory() *Memory {
	return &Memory{
		changed: make(chan struct{}), keys: map[string]etcd.Entry{}, leases: map[etcd.Lease]*lease{}, cut: map[string]bool{},
		random: rand.New(rand.NewPCG(1, 2)),
	}
}

func (m *Memory) change(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
	m.wake()
}

func (m *Memory) wake() {
	close(m.changed)
	m.changed = make(chan struct{})
}

// Cut makes the calls of a director hang, or ends that.
func (m *Memory) Cut(director string, cut bool) { m.change(func() { m.cut[director] = cut }) }

// Stop makes all calls hang, or ends that. As in etcd, the leases then start again.
func (m *Memory) Stop(stopped bool) {
	m.change(func() {
		m.stopped = stopped
		for _, l := range m.leases {
			l.timer.Stop()
			if !stopped {
				l.timer.Reset(l.ttl)
			}
		}
	})
}

// Empty deletes all keys.
func (m *Memory) Empty() { m.change(func() { m.deleteIf(func(etcd.Entry) bool { return true }) }) }

// Snapshot returns a function that brings back the present keys and revision, and breaks all watches. Keys
// with a lease are left out.
func (m *Memory) Snapshot() (restore func()) {
	var keys map[string]etcd.Entry
	var history [][]etcd.Entry
	m.change(func() { keys, history = maps.Clone(m.keys), slices.Clone(m.history) })
	maps.DeleteFunc(keys, func(_ string, e etcd.Entry) bool { return e.Lease != 0 })
	return func() {
		m.change(func() {
			m.keys, m.history = maps.Clone(keys), slices.Clone(history)
			m.restores++
		})
	}
}

// Advance raises the revision, as the writes of another program do.
func (m *Memory) Advance(revisions int) {
	m.change(func() { m.history = append(m.history, make([][]etcd.Entry, revisions)...) })
}

// Traffic returns what was written since the last call, and the bytes that are stored.
func (m *Memory) Traffic() (t Traffic, stored int) {
	m.change(func() {
		t, m.traffic = m.traffic, Traffic{}
		for key, e := range m.keys {
			stored += len(key) + len(e.Value)
		}
	})
	return t, stored
}

func (m *Memory) deleteIf(so func(etcd.Entry) bool) {
	var writes []etcd.Write
	for _, key := range slices.Sorted(maps.Keys(m.keys)) {
		if so(m.keys[key]) {
			writes = append(writes, etcd.Write{Key: key})
		}
	}
	m.write(writes)
}

func (m *Memory) write(writes []etcd.Write) (done []bool) {
	var changes []etcd.Entry
	for i, w := range writes {
		old, exists := m.keys[w.Key]
		e := etcd.Entry{Key: w.Key, Revision: m.revision() + 1}
		done = append(done, w.If == nil || *w.If == old.Revision)
		deletesNothing := !exists && len(w.Value) == 0
		if !done[i] || deletesNothing {
			continue
		}
		delete(m.keys, w.Key)
		if len(w.Value) > 0 {
			e.Value, e.Lease, e.Created = w.Value, w.Lease, cmp.Or(old.Created, e.Revision)
			m.keys[w.Key] = e
		}
		changes = append(changes, e)
	}
	if changes != nil {
		m.history = append(m.history, changes)
		m.wake()
	}
	return done
}

func (m *Memory) revision() int64 { return int64(len(m.history)) }

func (m *Memory) revoke(id etcd.Lease) {
	delete(m.leases, id)
	m.deleteIf(func(e etcd.Entry) bool { return e.Lease == id })
}

// Dialer returns [cluster.Options.Dial] for a director.
func (m *Memory) Dialer(director string) func(context.Context, cluster.Connection) (cluster.Store, error) {
	return func(ctx context.Context, _ cluster.Connection) (cluster.Store, error) {
		c := client{Memory: m, director: director}
		m.change(func() { c.restored = m.restores })
		return c, c.call(ctx, func() error { return nil })
	}
}
