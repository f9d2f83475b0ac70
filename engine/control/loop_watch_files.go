package control

import "luavs/internal/files/filewatch"

// A fileDependent is a check, a discovery source or a job that runs not only on its schedule, but also when one of its
// files changes.
type fileDependent interface{ FilesChanged() }

// watchFiles makes the loop call FilesChanged of a dependent whenever one of the files changes. It replaces the files
// of an earlier call, and starts the watcher on first use.
func (l *loop) watchFiles(dependent fileDependent, files []string) {
	if len(files) == 0 {
		l.unwatchFiles(dependent)
		return
	}
	if l.files == nil {
		watcher := filewatch.New[fileDependent](l.log)
		notify := func(changed fileDependent) { l.send(changed.FilesChanged) }
		// The loop must not wait for the watcher to end, because a hung file system can block it for ever.
		go watcher.Run(l.ctx, notify)
		l.files = watcher
	}
	l.files.Follow(dependent, files)
}

// unwatchFiles stops watching the files of a dependent.
func (l *loop) unwatchFiles(dependent fileDependent) {
	if l.files != nil {
		l.files.Forget(dependent)
	}
}
