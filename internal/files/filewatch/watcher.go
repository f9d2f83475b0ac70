package filewatch

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"
)

// rescanEvery is how often all paths are resolved again. The kernel does not report
// that a directory above the watched ones was moved or replaced.
const rescanEvery = 5 * time.Second

// Quiet is how long to wait after the last change before reading files that people,
// editors and programs write, so that the writer has finished.
const Quiet = 100 * time.Millisecond

// A Watcher tells readers, which may be of any type, that their files may have changed.
// Its methods may be called from several goroutines.
type Watcher[R comparable] struct {
	log          *slog.Logger
	pathsChanged chan struct{} // receives a value when paths has changed

	mu    sync.Mutex
	paths map[R][]string // what each reader follows

	// Used by Run only.
	marks       map[R][]string         // what is watched for each reader
	unwatchable map[string]bool        // directories that cannot be watched, and are logged
	watched     map[string]fs.FileInfo // watched directories, as they were when the watch began
}

// New returns a Watcher that logs what it cannot watch. Call Run to start it.
func New[R comparable](log *slog.Logger) *Watcher[R] {
	return &Watcher[R]{
		log: log, pathsChanged: make(chan struct{}, 1),
		paths: map[R][]string{}, marks: map[R][]string{}, unwatchable: map[string]bool{}, watched: map[string]fs.FileInfo{},
	}
}

// Follow reports to a reader when the files that absolute paths lead to appear,
// disappear or change. It replaces the earlier paths of the reader. A path that ends in
// / stands for all files in that directory. The first report comes when the watch has
// begun, for earlier changes.
func (w *Watcher[R]) Follow(r R, paths []string) {
	w.mu.Lock()
	w.paths[r] = paths
	w.mu.Unlock()
	w.wake()
}

// Forget ends the reports to a reader.
func (w *Watcher[R]) Forget(r R) {
	w.mu.Lock()
	delete(w.paths, r)
	w.mu.Unlock()
	w.wake()
}

func (w *Watcher[R]) wake() { signal(w.pathsChanged) }

// signal sends a value, unless one is waiting already.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Run calls changed for each reader whose files may have changed, until ctx ends. It
// returns at once if the kernel does not let it watch anything.
func (w *Watcher[R]) Run(ctx context.Context, changed func(R)) {
	notify, err := fsnotify.NewWatcher()
	if err != nil {
		w.log.Warn("cannot watch files, polling them instead; raise fs.inotify.max_user_instances", "err", err)
		return
	}
	defer notify.Close()
	lost := signalErrors(notify)
	look := time.NewTicker(rescanEvery)
	defer look.Stop()
	for {
		var hit func(mark string) bool
		select {
		case <-ctx.Done():
			return
		case <-w.pathsChanged:
		case <-look.C:
		case e := <-notify.Events:
			hit = matcherOf(e)
		case <-lost:
			hit = func(string) bool { return true }
		}
		concerned := w.readersOf(hit)
		if hit != nil && len(concerned) == 0 {
			continue // another file in a watched directory
		}
		w.updateWatches(notify, concerned)
		for r := range concerned {
			changed(r)
		}
	}
}

// signalErrors returns a channel that receives a value when changes may have been lost. Errors need a goroutine of
// their own, which ends when notify is closed: fsnotify sends some of them while it holds the lock that its methods
// wait for.
func signalErrors(notify *fsnotify.Watcher) <-chan struct{} {
	lost := make(chan struct{}, 1)
	go func() {
		for range notify.Errors {
			signal(lost)
		}
	}()
	return lost
}

// matcherOf returns a function that reports whether an event concerns a mark: it
// happened to the marked file, to its directory, or to any file of a directory that is
// marked as a whole. In events the name of a file in / is //name.
func matcherOf(e fsnotify.Event) func(mark string) bool {
	event := filepath.Clean(e.Name)
	return func(mark string) bool {
		folder, name := filepath.Split(mark)
		folder = filepath.Clean(folder)
		isInMarkedFolder := name == everything && folder == filepath.Dir(event)
		return mark == event || folder == event || isInMarkedFolder
	}
}

// readersOf returns the readers with a mark for which hit returns true.
func (w *Watcher[R]) readersOf(hit func(mark string) bool) map[R]bool {
	all := map[R]bool{}
	for r, marks := range w.marks {
		if hit != nil && slices.ContainsFunc(marks, hit) {
			all[r] = true
		}
	}
	return all
}

// updateWatches watches the directories that the paths now lead through, and no others.
// It adds readers to changed if their marks differ from before or a directory was
// replaced: they may have missed a change.
func (w *Watcher[R]) updateWatches(notify *fsnotify.Watcher, changed map[R]bool) {
	w.mu.Lock()
	paths := maps.Clone(w.paths)
	w.mu.Unlock()
	maps.DeleteFunc(w.marks, func(r R, _ []string) bool { return paths[r] == nil })
	for again := true; again; { // a link may have changed before its directory was watched
		again = false
		folders, seen := map[string]bool{}, pathResolver{}
		for r, p := range paths {
			marks := seen.marksOf(p)
			if !slices.Equal(marks, w.marks[r]) {
				w.marks[r], changed[r], again = marks, true, true
			}
			for _, mark := range marks {
				folders[filepath.Dir(mark)] = true
			}
		}
		if swapped := w.watchOnly(notify, folders); len(swapped) > 0 {
			maps.Copy(changed, w.readersOf(func(mark string) bool { return swapped[filepath.Dir(mark)] }))
			again = true
		}
	}
}

// watchOnly watches these directories only. It returns those that were replaced by
// another one since the watch began: the kernel still watches the old one.
func (w *Watcher[R]) watchOnly(notify *fsnotify.Watcher, folders map[string]bool) (swapped map[string]bool) {
	swapped = map[string]bool{}
	watched := map[string]fs.FileInfo{}
	for _, folder := range notify.WatchList() {
		was := w.watched[folder]
		now, err := os.Stat(folder)
		switch {
		case folders[folder] && err == nil && os.SameFile(was, now):
			watched[folder] = was
			delete(folders, folder)
			continue
		case folders[folder]:
			swapped[folder] = true
		}
		notify.Remove(folder)
	}
	w.watched = watched
	maps.DeleteFunc(w.unwatchable, func(folder string, _ bool) bool { return !folders[folder] })
	for folder := range folders {
		w.watch(notify, folder)
	}
	return swapped
}

// watch watches a directory. If it is replaced between the two calls, the next
// watchOnly notices.
func (w *Watcher[R]) watch(notify *fsnotify.Watcher, folder string) {
	info, err := os.Stat(folder)
	if err == nil {
		err = notify.Add(folder)
	}
	switch {
	case err == nil:
		w.watched[folder] = info
		delete(w.unwatchable, folder)
	case errors.Is(err, fs.ErrNotExist):
		delete(w.unwatchable, folder) // the next rescan finds it if it comes back
	case !w.unwatchable[folder]:
		w.unwatchable[folder] = true
		w.log.Warn("cannot watch a directory; polling its files instead", "folder", folder, "err", err,
			"fix", "if inotify is exhausted, raise fs.inotify.max_user_watches")
	}
}
