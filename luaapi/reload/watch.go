package reload

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"luavs/checks/filewatch"
)

// pollEvery is how often files are compared even if no change was reported: network file
// systems and some containers report none.
const pollEvery = 5 * time.Second

// A watcher sends a notification after changes in the directories of the policies.
type watcher struct {
	*debouncer
	files  *filewatch.Watcher[struct{}] // read only here
	paths  []string                     // watched now
	cancel context.CancelFunc
	done   chan struct{}
}

// newWatcher returns a watcher without paths. The caller must close it. In a simulation it leaves changes to the
// polls, because virtual time stands still while a goroutine waits for the kernel.
func newWatcher(log *slog.Logger, isSimulated bool) *watcher {
	ctx, cancel := context.WithCancel(context.Background())
	w := &watcher{
		debouncer: newDebouncer(), files: filewatch.New[struct{}](log), cancel: cancel, done: make(chan struct{}),
	}
	go func() {
		defer close(w.done)
		if !isSimulated {
			w.files.Run(ctx, func(struct{}) { w.notify() })
		}
	}()
	return w
}

// setPaths replaces the watched paths. It also watches all files in their directories, because
// a policy may need a file that does not exist yet.
func (w *watcher) setPaths(paths []string) {
	var whole []string
	for _, path := range paths {
		if path, err := filepath.Abs(path); err == nil {
			whole = append(whole, path, directoryOf(path)+"/")
		}
	}
	slices.Sort(whole)
	whole = slices.Compact(whole)
	if !slices.Equal(whole, w.paths) {
		w.paths = whole
		w.files.Follow(struct{}{}, whole)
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
	<-w.done
	w.debouncer.close()
}
