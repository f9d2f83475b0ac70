package discovery

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"

	"luavs/engine/model"
	"luavs/internal/files/regularfile"
)

// File reads a list from a file: YAML if its name ends with .yaml or .yml, CSV with .csv, or else
// JSON. The engine calls List after each change of the file.
type File struct{ Path string }

// A PrivateFile is a [File] with options. Its errors quote the content only if the policy may read the file.
type PrivateFile struct {
	File

	// Open opens the file with the permissions of the policy. If it is nil, errors always quote the content.
	Open func(path string) (*os.File, error)

	Selection Selection
	Names     Names
}

// List implements [model.Source].
func (f File) List(ctx context.Context) (model.Listing, error) {
	return PrivateFile{File: f}.List(ctx)
}

// List implements [model.Source]. An invalid entry makes the list invalid, so that the person who wrote it notices.
// Among Prometheus's targets it is only skipped, because programs write those.
func (f PrivateFile) List(ctx context.Context) (model.Listing, error) {
	return f.listAfter(ctx, f.startRead())
}

// listAfter returns the servers of the file once a read has returned. A read that is late is resumed instead of
// repeated, so that a hung one blocks only one thread.
func (f PrivateFile) listAfter(ctx context.Context, read *fileRead) (model.Listing, error) {
	select {
	case <-read.done:
	case <-ctx.Done():
		resume := func(ctx context.Context) (model.Listing, error) { return f.listAfter(ctx, read) }
		return model.Listing{Resume: resume}, context.Cause(ctx)
	}
	text, mayQuote, err := read.text, read.mayQuote, read.err
	if err != nil {
		return model.Listing{}, err
	}

	r := listReader{Entries: Entries{Names: f.Names}, selection: f.Selection}
	err = r.read(f.Path, text)
	if !r.hasGroups {
		err = cmp.Or(r.Strict(), err)
	}
	if err != nil && !mayQuote {
		err = errors.New("not a valid list of servers; " + f.howToSee())
	}
	if err != nil {
		return model.Listing{}, err
	}
	return f.resolve(ctx, &r, mayQuote)
}

// resolve returns the servers of a file that has been read.
func (f File) resolve(ctx context.Context, r *listReader, mayQuote bool) (model.Listing, error) {
	listing, err := r.resolve(ctx)
	if listing.Renew != nil {
		listing.Renew = func(ctx context.Context) (model.Listing, error) { return f.resolve(ctx, r, mayQuote) }
	}
	listing.Lenient = r.hasGroups
	if !mayQuote {
		for i := range listing.Skipped {
			listing.Skipped[i] = "an entry is invalid or cannot be resolved; " + f.howToSee()
		}
	}
	return listing, err
}

func (f File) howToSee() string {
	return "to see why, start luavs with --allow-files=" + filepath.Dir(f.Path)
}

// Files returns the files that the engine watches.
func (f File) Files() []string { return []string{f.Path} }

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
