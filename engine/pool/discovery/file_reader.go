package discovery

import (
	"errors"

	"luavs/internal/files/regularfile"
)

// A fileRead reads a file in the background, because a read from a hung file system cannot be interrupted.
type fileRead struct {
	// done is closed when the fields below it are set.
	done     chan struct{}
	text     []byte
	mayQuote bool // whether errors may quote the text
	err      error
}

func (f PrivateFile) startRead() *fileRead {
	r := &fileRead{done: make(chan struct{})}
	go func() {
		defer close(r.done)
		text, mayQuote, err := regularfile.ReadShown(f.Open, f.Path, maxSize)
		// The outer error adds only the path, which is in the ID of the source already.
		r.text, r.mayQuote, r.err = text, mayQuote, errors.Unwrap(err)
	}()
	return r
}
