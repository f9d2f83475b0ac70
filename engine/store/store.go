package store

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

const (
	// minPause is the shortest pause between two writes.
	minPause = 50 * time.Millisecond

	// The pause after a write is at least pauseFactor times as long as the write. Writing therefore takes at most a
	// fifth of a CPU core, however much changes.
	pauseFactor = 4

	// retryInterval is the pause after a failed write.
	retryInterval = 5 * time.Second
)

// A Store saves state in a directory, or only in memory. Its methods may be called from any goroutine.
type Store struct {
	// dir is empty if the store is only in memory.
	dir  string
	log  *slog.Logger
	lock *os.File

	// memory takes the place of the directory in a simulation, and is nil otherwise.
	memory *MemoryDisk

	// refusal says why nothing may be written to the directory. It is usually nil; see [Store.IsReadOnly].
	refusal error

	// damage and newLosses say which saved state Open could not use. They do not change afterwards.
	damage    damage
	newLosses []string

	// wake tells Run that there are changes, and flushNow that a call of Sync waits, so that Run skips its pause.
	wake, flushNow chan struct{}

	writerState

	// desired is what the file should contain. Only Open and Run change it, so they may read it without desiredMu.
	desiredMu sync.Mutex
	desired   content

	// mu guards the fields below.
	mu sync.Mutex

	// servicesAtOpen and versionsAtOpen have what Open found, until Recall and RecallVersions hand it out.
	servicesAtOpen map[ipvs.ServiceKey]*model.SavedService
	versionsAtOpen map[string]Version

	// pending has the values for the next write. A nil value deletes its entry.
	pending map[entry]any

	// waiting has a channel for each call of Sync that waits for the next write.
	waiting []chan error

	// problem says why the last write failed, or is empty. writes counts the successful writes.
	problem string
	writes  uint64

	// losses describes each loss of saved state that no operator has acknowledged yet; see [Store.Loss]. Only Open and
	// Run change it, so they may read it without the lock.
	losses []string

	closed bool

	// values and versionSizes are indexed by policy. The sizes are those of the saved versions, in bytes.
	values       map[string]*Values
	versionSizes map[string]int

	// versionsTotal is the sum of versionSizes.
	versionsTotal int
}

// writerState is the part of a Store that only Open and then the goroutine of Run use, so it needs no lock.
type writerState struct {
	disk *file

	// needsRewrite is true if the file is damaged or missing, so that the next write must create a new one.
	needsRewrite bool

	// isStopping is true during the final write, which is not retried.
	isStopping bool

	// key is the encryption key in use, which is written again if its file is deleted with the state file.
	key []byte

	// isKeyUnsaved is true for a newly generated key, until it is on the disk.
	isKeyUnsaved bool

	// noticeUnsaved is true if the file that lists the losses could not be written. An operator acknowledges losses by
	// deleting that file, and a file that was never written must not be mistaken for a deleted one.
	noticeUnsaved bool
}

// An entry is the bucket and the key of a value in the file.
type entry struct{ bucket, key string }

// Volatile returns a store that keeps everything in memory only. The caller need not call
// [Store.Run].
func Volatile() *Store {
	return &Store{values: map[string]*Values{}}
}

// Lasts reports whether the store is persistent, which means that it saves to a directory and not only in memory.
func (s *Store) Lasts() bool { return s.dir != "" }

// String returns the directory, or "none".
func (s *Store) String() string {
	if !s.Lasts() {
		return "none"
	}
	return s.dir
}

// Save saves the state of a service in place of the older one. Nil deletes it, which means that LuaVS no longer owns
// the service. Keep implements [model.Saver].
func (s *Store) Save(key ipvs.ServiceKey, k *model.SavedService) {
	e := entry{bucketServices, key.String()}
	if k == nil {
		// A nil pointer inside an interface would not compare equal to nil.
		s.put(e, nil)
		return
	}
	s.put(e, k)
}

// Recall returns the services that the state file had when the store was opened, or nil if it had none. A second call
// returns nil. Recall implements [model.Saver].
func (s *Store) Recall() map[ipvs.ServiceKey]*model.SavedService {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.servicesAtOpen
	s.servicesAtOpen = nil
	return old
}

// Problem returns why the last write failed, or an empty string if it succeeded.
func (s *Store) Problem() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.problem
}

// Writes returns the number of successful writes. Each of them includes all earlier changes.
func (s *Store) Writes() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writes
}

// put adds a value to the next write. Nil deletes the entry.
func (s *Store) put(e entry, v any) {
	if !s.Lasts() {
		return
	}
	s.mu.Lock()
	s.pending[e] = v
	s.mu.Unlock()
	s.wakeUp()
}

// wakeUp makes Run write.
func (s *Store) wakeUp() { trySignal(s.wake) }

// trySignal sends on a buffered channel, unless a signal is already waiting there.
func trySignal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Sync writes all changes immediately, and waits until they are on the disk. If that fails, or the last write has
// failed, it returns the error and does not wait for a retry. Sync implements [model.Saver].
func (s *Store) Sync(ctx context.Context) error {
	if !s.Lasts() {
		return nil
	}
	done := make(chan error, 1)
	if err := s.addWaiter(done); err != nil {
		return err
	}
	s.wakeUp()
	trySignal(s.flushNow)
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// addWaiter makes the next write send its result to done. It returns an error if the store is closed, or if the last
// write has failed.
func (s *Store) addWaiter(done chan error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed:
		return os.ErrClosed
	case s.problem != "":
		return errors.New("state: " + s.problem)
	}
	s.waiting = append(s.waiting, done)
	return nil
}
