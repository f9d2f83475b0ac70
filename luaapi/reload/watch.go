package reload

import (
	"context"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"luavs/internal/files/filewatch"
)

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
