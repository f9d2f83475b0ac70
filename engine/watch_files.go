package engine

import "luavs/checks/filewatch"

// A fileDependent runs on a schedule, and also when its files change: a check, a server source or a
// job.
type fileDependent interface{ FilesChanged() }

// watchFiles calls FilesChanged of a dependent, in the loop, when one of the files changes.
func (l *loop) watchFiles(r fileDependent, files []string) {
	if len(files) == 0 {
		l.unwatchFiles(r)
		return
	}
	if l.files == nil {
		l.files = filewatch.New[fileDependent](l.log)
		files := l.files
		l.tasks.Go(func() { files.Run(l.ctx, func(r fileDependent) { l.send(r.FilesChanged) }) })
	}
	l.files.Follow(r, files)
}

// unwatchFiles ends what watchFiles began.
func (l *loop) unwatchFiles(r fileDependent) {
	if l.files != nil {
		l.files.Forget(r)
	}
}
