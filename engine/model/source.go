package model

import (
	"context"
	"errors"
	"time"
)

// A Source provides service discovery: it lists real servers from a file, a name server, a registry or the policy's
// code. The engine polls it, and never calls List concurrently.
//
// A source that reads files may also have a method Files that returns their paths. It is then polled as soon as the
// files have changed and have been left alone for [filewatch.Quiet]. A list is discarded if the files changed while it
// was being read.
type Source interface {
	List(ctx context.Context) (Listing, error)
}

// A Watcher is a [Source] that pushes its lists instead of being polled. Its List method is used only for dry runs,
// and returns the first list. The Timeout of its [Discovery] is how long the first list may take before that is
// reported as a problem.
//
// A Watcher must be a pointer, because services that have the same one share a single call of Watch.
type Watcher interface {
	Source

	// Watch publishes the whole list when it starts and after each change, until it fails or ctx is cancelled. It may
	// publish an error to report a problem that needs no restart. The function publish never blocks, and a list must
	// not be modified once it is published. If Watch returns, it is restarted with backoff, and the last list remains
	// in use. After a list, its error counts only if the restart fails too.
	Watch(ctx context.Context, publish func(Listing, error)) error
}

// Listing is the result of a [Source].
type Listing struct {
	// Members may be in any order, but no address may appear twice. Port 0 stands for the port of the service.
	// [DynamicServer.AtOnce] is ignored in favour of [Discovery.AtOnce].
	Members []DynamicServer

	// TTL is how long the list is valid, like the TTL of a DNS record. If it is positive and shorter than
	// [Discovery.Every], the source is polled sooner.
	TTL time.Duration

	// Skipped has a message for each entry that the source has left out, saying which one and why. The status shows
	// the messages, and the rest of the list is still applied.
	Skipped []string

	// ReallyEmpty is true if the source is certain that there are no servers. The empty list is then applied even
	// without [Discovery.AllowEmpty].
	ReallyEmpty bool

	// WhyEmpty may say why there are no servers, and what to do. If the empty list is rejected, it replaces the advice
	// to set [Discovery.AllowEmpty], which would hide the cause.
	WhyEmpty string

	// Vanished is true if there are no servers because the list has only host names, and none of them exists.
	Vanished bool

	// Warning describes a problem of the registry that does not prevent the list from being applied. The status
	// shows it.
	Warning string

	// Partial is true if the list may lack servers that exist. No server of the previous list is removed then.
	Partial bool

	// Unresolved has the names of listed servers whose addresses are unknown, as after a restart during a DNS outage.
	// The servers of the previous list that have these names stay.
	Unresolved map[string]bool

	// Lenient enables [Discovery.Lenient] for this list alone. It is for a source that can tell only from the content
	// whether a person has written it.
	Lenient bool

	// Renew returns the same list with its host names resolved again. Unless it is nil, it takes the place of the
	// earlier poll that Keep asks for. It is ignored for a [Watcher].
	Renew func(context.Context) (Listing, error)

	// Resume may accompany the error of a poll that has timed out. It continues that poll, and is called immediately
	// in place of the next one, so that a slow source is reported, but still delivers its list.
	Resume func(context.Context) (Listing, error)
}

// Discovery attaches a [Source] to a service, and says how it is polled. If a list is invalid, the last valid one
// remains in use.
type Discovery struct {
	// ID identifies the source within its service, across reloads and restarts. It consists of the source's kind and
	// settings. It is shown as the origin of the listed servers, so it must not contain secrets.
	ID string

	// ByPlace is true if ID is only the position of the source in the policy. After a reload, a different source may
	// then have the same ID.
	ByPlace bool

	Source Source

	// Every is the interval between two polls, and Timeout limits one poll. Both must be positive.
	Every   time.Duration
	Timeout time.Duration

	// Lenient merges duplicate entries, and skips those that are not valid for the service. Without it, either makes
	// the whole list invalid. It is meant for registries, whose lists no person can correct.
	Lenient bool

	// AllowEmpty makes an empty list valid. By default it is not, so that a broken source cannot remove every server.
	AllowEmpty bool

	// AtOnce puts listed servers in rotation before their first check.
	AtOnce bool

	// IsFile is true if the list is a file of this director, which should have the same contents on its peers.
	IsFile bool
}

// ErrShort is wrapped by the error of a source that timed out although it kept getting responses, and so only needs a
// longer timeout to finish its list.
var ErrShort = errors.New("raise timeout")
