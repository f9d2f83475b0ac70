package model

import (
	"context"
	"errors"
	"time"
)

// A Source lists servers of a service besides those that its text declares: a file, a name
// server, code of the policy. List is never called twice at once. A source that reads files may
// have a method Files that returns their paths: then it also runs when they have changed and
// have been quiet for [filewatch.Quiet], and a list is ignored if they changed while it was
// made.
type Source interface {
	List(ctx context.Context) (Listing, error)
}

// A Watcher is a Source that pushes its lists, and is not polled. List serves previews, and returns the first list.
//
// Watch publishes the whole list at its start and after each change, until it fails or ctx ends. Publishing an error
// reports a problem that needs no restart. Publish never waits, and a published list must not be changed. When Watch
// returns, it is restarted with backoff, and the last list stays.
//
// A Watcher must be a pointer. Services that have the same one share one run of it. The Timeout of its [Discovery] is
// the time after which a missing first list is a problem.
type Watcher interface {
	Source
	Watch(ctx context.Context, publish func(Listing, error)) error
}

// Listing is the result of a [Source].
type Listing struct {
	// Members in any order, each address once. A port of zero stands for the service's. AtOnce
	// is ignored.
	Members []Member

	// Keep is how long the list is valid, if that is shorter than the interval of its Discovery;
	// zero: no limit.
	Keep time.Duration

	// Skipped says, for each entry that the source has left out, which one it is and why. The other entries are
	// followed, and the status names these.
	Skipped []string

	// ReallyEmpty is true if the source knows that there are no servers, so that it needs no AllowEmpty.
	ReallyEmpty bool

	// Warning is a problem of the registry that does not keep this list from being followed. The status shows it.
	Warning string

	// Partial is true if the list may lack servers that exist. Those of the last list then stay.
	Partial bool

	// Lenient treats this list as [Discovery.Lenient] does, for a source that can tell only from its content.
	Lenient bool
}

// Discovery is a source of a service, and how it runs. If a list is invalid, the last valid one
// stays.
type Discovery struct {
	// ID identifies the source within its service, and is shown as the origin of servers: its
	// kind and its settings, without secrets. A source with the same ID is the same one after a
	// reload or a restart.
	ID      string
	ByPlace bool // the ID is only its position: after a reload another source may have it

	Source  Source
	Every   time.Duration // between two runs; above zero
	Timeout time.Duration // above zero

	// Lenient is for registries, whose lists no person edits: duplicates merge, and an entry that does not fit the
	// service is skipped. Otherwise either makes the whole list invalid.
	Lenient bool

	AllowEmpty bool // an empty list is valid
	AtOnce     bool // listed servers enter rotation before their first check
}

// ErrShort is part of the error of a source that got replies all the time, and needs a longer
// timeout for the whole list.
var ErrShort = errors.New("raise timeout")
