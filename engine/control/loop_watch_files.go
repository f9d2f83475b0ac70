package control

import (
	"log/slog"

	"luavs/internal/files/filewatch"
)

// A fileDependent is a check, a discovery source or a job that runs not only on its schedule, but also when one of its
// files changes.
type fileDependent interface{ FilesChanged() }

// fileWatches watches the files of a loop's dependents.
type fileWatches struct {
	inbox *inbox
	log   *slog.Logger
	// watcher is nil until something depends on files.
	watcher *filewatch.Watcher[fileDependent]
}

// watch makes the loop call FilesChanged of a dependent whenever one of the files changes. It replaces the files
// of an earlier call, and starts the watcher on first use.
func (w *fileWatches) watch(dependent fileDependent, files []string) {
	if len(files) == 0 {
		w.unwatch(dependent)
		return
	}
	if w.watcher == nil {
		watcher := filewatch.New[fileDependent](w.log)
		notify := func(changed fileDependent) { w.inbox.send(changed.FilesChanged) }
		// The loop must not wait for the watcher to end, because a hung file system can block it for ever.
		go watcher.Run(w.inbox.ctx, notify)
		w.watcher = watcher
	}
	w.watcher.Follow(dependent, files)
}

// unwatch stops watching the files of a dependent.
func (w *fileWatches) unwatch(dependent fileDependent) {
	if w.watcher != nil {
		w.watcher.Forget(dependent)
	}
}
