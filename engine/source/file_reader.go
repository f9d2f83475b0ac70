package source

import (
	"context"
	"errors"
	"sync"

	"luavs/checks/regularfile"
)

var errHung = errors.New("an earlier read has not returned; check the file system")

// overdueReads has each *fileRead that has timed out, and has yet to return. Such a read cannot be interrupted and
// blocks a thread, so its file is not read again meanwhile. The set belongs to the process, because a hung read outlasts
// a reload.
var overdueReads sync.Map

// A fileRead reads a file in the background.
type fileRead struct {
	path string

	// done is closed when the fields below it are set.
	done     chan struct{}
	text     []byte
	mayQuote bool // whether errors may quote the text
	err      error
}

// isOverdue reports whether a read of a file has timed out, and has yet to return.
func isOverdue(path string) bool {
	for read := range overdueReads.Range {
		if read.(*fileRead).path == path {
			return true
		}
	}
	return false
}

func (f PrivateFile) startRead() *fileRead {
	r := &fileRead{path: f.Path, done: make(chan struct{})}
	go func() {
		defer close(r.done)
		text, mayQuote, err := regularfile.ReadShown(f.Open, f.Path, maxSize)
		// The outer error adds only the path, which is in the ID of the source already.
		r.text, r.mayQuote, r.err = text, mayQuote, errors.Unwrap(err)
	}()
	return r
}

// await reports whether the read returns before ctx ends.
func (r *fileRead) await(ctx context.Context) (hasReturned bool) {
	select {
	case <-r.done:
		return true
	case <-ctx.Done():
	}
	// A read that a reload has cancelled is no sign of a fault.
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		r.markOverdue()
	}
	return false
}

func (r *fileRead) markOverdue() {
	_, isMarked := overdueReads.LoadOrStore(r, nil)
	if isMarked {
		return
	}
	go func() {
		<-r.done
		overdueReads.Delete(r)
	}()
}
