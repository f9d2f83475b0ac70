package reload

import (
	"context"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"luavs/internal/files/filewatch"
)

// A change in the directory of a policy causes a reload. A short burst of changes causes only one.

// watchedPaths returns the paths of the policies and of the files that they read.
func (s *Set) watchedPaths() []string {
	if s.ignoresChanges {
		return nil
	}
	paths := slices.AppendSeq(slices.Clone(s.paths), maps.Keys(s.active))
	for _, file := range s.dependencies() {
		paths = append(paths, file.Path())
	}
	return paths
}

// A watcher signals changes in the directories of the policies.
type watcher struct {
	*debouncer

	// files watches paths. It needs no keys, because every change has the same effect.
	files *filewatch.Watcher[struct{}]
	paths []string

	cancel  context.CancelFunc
	running sync.WaitGroup
}

// newWatcher returns a watcher without paths. The caller must close it. In a simulation it leaves changes to the
// polls, because virtual time stands still while a goroutine waits for the kernel.
func newWatcher(log *slog.Logger, isSimulated bool) *watcher {
	ctx, cancel := context.WithCancel(context.Background())
	w := &watcher{debouncer: newDebouncer(), files: filewatch.New[struct{}](log), cancel: cancel}
	if !isSimulated {
		onChange := func(struct{}) { w.notify() }
		w.running.Go(func() { w.files.Run(ctx, onChange) })
	}
	return w
}

// setPaths replaces the watched paths. It also watches all files in their directories, because a policy may need a file
// that does not exist yet.
func (w *watcher) setPaths(paths []string) {
	var wanted []string
	for _, path := range paths {
		if absolute, err := filepath.Abs(path); err == nil {
			wanted = append(wanted, absolute, directoryOf(absolute)+"/")
		}
	}
	slices.Sort(wanted)
	wanted = slices.Compact(wanted)
	if !slices.Equal(wanted, w.paths) {
		w.paths = wanted
		w.files.Follow(struct{}{}, wanted)
	}
}

// directoryOf returns path if it is a directory, or else the directory that contains it.
func directoryOf(path string) string {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return path
	}
	return filepath.Dir(path)
}

func (w *watcher) close() {
	w.cancel()
	w.running.Wait()
	w.debouncer.close()
}

const (
	// quietTime is how long the files must stay unchanged before they are read.
	quietTime = filewatch.Quiet

	// maxDelay limits the wait for quiet, because some directories change all the time.
	maxDelay = 5 * time.Second
)

// A debouncer combines a series of changes into one signal, quietTime after the last change or maxDelay after the
// first. Any goroutine may use it.
type debouncer struct {
	ready signal

	// mu guards the fields below.
	mu sync.Mutex

	// timer is nil until something changes.
	timer *time.Timer

	// firstChange is when the current series began, or zero if there is none.
	firstChange time.Time
}

func newDebouncer() *debouncer { return &debouncer{ready: newSignal()} }

// notify records a change.
func (d *debouncer) notify() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.firstChange.IsZero() {
		d.firstChange = time.Now()
	}
	wait := min(quietTime, maxDelay-time.Since(d.firstChange))
	if d.timer == nil {
		d.timer = time.AfterFunc(wait, d.endSeries)
		return
	}
	d.timer.Reset(wait)
}

func (d *debouncer) endSeries() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.firstChange = time.Time{}
	d.ready.raise()
}

// close cancels the signal for the current series.
func (d *debouncer) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.timer != nil {
		d.timer.Stop()
	}
}
