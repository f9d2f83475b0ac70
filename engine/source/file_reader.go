package source

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"luavs/checks/regularfile"
)

var errHung = errors.New("an earlier read has not returned; check the file system")

// fileReaders has the *fileReader of each path. It belongs to the process, because a hung read outlasts a reload.
var fileReaders sync.Map

// A fileReader lets the sources of one file take turns. A read from a hung file system cannot be interrupted, and
// blocks a thread, so at most one may be outstanding.
type fileReader struct {
	turn sync.Mutex

	// overdue counts the reads that have timed out, and have yet to return.
	overdue atomic.Int32
}

// read returns the content of the file, and whether errors may quote it. It returns when ctx ends at the latest.
func (f PrivateFile) read(ctx context.Context) ([]byte, bool, error) {
	known, _ := fileReaders.LoadOrStore(f.Path, &fileReader{})
	reader := known.(*fileReader)
	if reader.overdue.Load() > 0 {
		return nil, false, errHung
	}

	var text []byte
	var mayQuote bool
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		reader.turn.Lock()
		defer reader.turn.Unlock()
		text, mayQuote, err = regularfile.ReadShown(f.Open, f.Path, maxSize)
	}()
	select {
	case <-done:
		// The outer error adds only the path, which is in the ID of the source already.
		return text, mayQuote, errors.Unwrap(err)
	case <-ctx.Done():
	}

	// A read that a reload has cancelled is no sign of a fault.
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		reader.overdue.Add(1)
		go func() {
			<-done
			reader.overdue.Add(-1)
		}()
	}
	return nil, false, context.Cause(ctx)
}
