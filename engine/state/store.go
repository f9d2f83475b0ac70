package state

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"time"

	"luavs/engine"
	"luavs/ipvs"
)

const (
	// minPause is the shortest pause between two writes.
	minPause = 50 * time.Millisecond

	// pauseFactor is how much longer than a write the pause after it is at least. So writing takes
	// at most a fifth of the time of a processor, however much changes.
	pauseFactor = 4

	// retryEvery is the pause after a failed write.
	retryEvery = 5 * time.Second
)

// Store saves state in a directory, or only in memory. Its methods may be called from any goroutine.
type Store struct {
	dir  string // empty: only in memory
	log  *slog.Logger
	lock *os.File

	// Only the goroutine of Run uses these, once it runs.
	disk          *file
	desired       content // what the file should contain
	needsRewrite  bool    // the file is damaged or missing: write a new one
	unsavedKey    []byte  // a new key, until it is on the disk
	noticeUnsaved bool    // see [Store.writeNotice]

	// These do not change after Open.
	damage    damage
	newLosses []string

	wake     chan struct{}
	flushNow chan struct{} // a Sync waits for the next write

	mu      sync.Mutex
	old     map[ipvs.ServiceKey]*engine.Kept
	pending map[entry]any // values for the next write; nil deletes the entry
	waiting []chan error  // calls of Sync
	problem string
	writes  uint64   // that have succeeded
	losses  []string // not yet acknowledged; only Open and Run change them
	ended   bool
	values  map[string]*Values

	oldVersions  map[string]Version // for RecallVersions
	versionSizes map[string]int     // bytes of the saved versions, by policy
}

// An entry is the bucket and the key of a value in the file.
type entry struct{ bucket, key string }

// Volatile returns a store that keeps everything in memory only. The caller need not call
// [Store.Run].
func Volatile() *Store {
	return &Store{values: map[string]*Values{}}
}

// Lasts reports whether the store survives the process.
func (s *Store) Lasts() bool { return s.dir != "" }

// String returns the directory, or "none".
func (s *Store) String() string {
	if s.dir == "" {
		return "none"
	}
	return s.dir
}

// Keep saves the state of a service in place of the older one. Nil deletes it, because LuaVS no
// longer owns the service. Keep implements [engine.Keeper].
func (s *Store) Keep(key ipvs.ServiceKey, k *engine.Kept) {
	if k == nil {
		s.put(entry{services, key.String()}, nil)
		return
	}
	s.put(entry{services, key.String()}, k)
}

// Recall returns the services that the state file had when the store was opened, or nil if it had
// none. A second call returns nil. Recall implements [engine.Keeper].
func (s *Store) Recall() map[ipvs.ServiceKey]*engine.Kept {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.old
	s.old = nil
	return old
}

// Problem returns why the last write failed, or an empty string if it succeeded.
func (s *Store) Problem() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.problem
}

// Writes returns how often all changes were written.
func (s *Store) Writes() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writes
}

// put adds a value to the next write.
func (s *Store) put(e entry, v any) {
	if s.dir == "" {
		return
	}
	s.mu.Lock()
	s.pending[e] = v
	s.mu.Unlock()
	s.wakeUp()
}

// wakeUp makes Run write.
func (s *Store) wakeUp() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Sync writes all changes at once, and waits until they are on the disk. If that fails, or the last
// write has failed, it returns the error and does not wait for a retry. Sync implements
// [engine.Keeper].
func (s *Store) Sync(ctx context.Context) error {
	if s.dir == "" {
		return nil
	}
	done := make(chan error, 1)
	if err := s.notify(done); err != nil {
		return err
	}
	s.wakeUp()
	select {
	case s.flushNow <- struct{}{}:
	default:
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// notify makes the next write send its error to done. It returns an error if there is no next write,
// or if the last one has failed.
func (s *Store) notify(done chan error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.ended:
		return os.ErrClosed
	case s.problem != "":
		return errors.New("state: " + s.problem)
	}
	s.waiting = append(s.waiting, done)
	return nil
}
