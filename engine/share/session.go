package share

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"luavs/checks"
	"luavs/engine/feed"
	"luavs/engine/journal"
	"luavs/engine/share/etcd"
)

const (
	writePause   = 50 * time.Millisecond // changes gather for so long
	keyPause     = 2 * time.Millisecond  // and so much longer for each key of the last write
	firstRetry   = 100 * time.Millisecond
	lastRetry    = 2 * time.Second
	listTimeout  = 30 * time.Second
	leaveTimeout = time.Second / 2
	warningPause = time.Minute // between two warnings of a reconnection
)

// A session does all the talking with etcd for one Connection.
type session struct {
	g *Group
	Connection
	lease  etcd.Lease // the last one
	keys   int        // in the last write
	warned time.Time  // of a reconnection
}

// run takes one lease after the other, until ctx ends.
func (s *session) run(ctx context.Context) {
	backoff := feed.Backoff{First: firstRetry, Max: lastRetry}
	for attempts := 1; ctx.Err() == nil; attempts++ {
		began := time.Now()
		err := s.holdLease(ctx)
		s.g.change(func() {
			s.g.leave()
			if ctx.Err() == nil {
				s.g.fail(err)
			}
		})
		if time.Since(began) > 2*s.Lease {
			attempts = 1
		}
		pause(ctx, backoff.Delay(attempts))
	}
}

// failureText returns an error, which may quote etcd, as one line of limited length.
func failureText(err error) string {
	const maxBytes = 1000
	return checks.Printable(strings.ReplaceAll(err.Error(), "\n", "; "), maxBytes)
}

func (g *Group) fail(err error) {
	text := failureText(err)
	if g.failure == "" {
		g.Log.Warn("etcd cannot be used; this director checks and decides alone", "err", text)
		g.note(g.Name, journal.Problem, text)
	}
	g.tried, g.failure = true, text
}

// holdLease goes from one member of etcd to the next for as long as a lease is certain to last.
func (s *session) holdLease(declared context.Context) error {
	ctx, end := context.WithCancelCause(declared)
	defer end(nil)
	var expiry *time.Timer
	renewed := func(asked time.Time) {
		until := asked.Add(s.Lease * 4 / 5)
		if expiry == nil {
			expiry = time.AfterFunc(s.Lease, func() { end(fmt.Errorf("etcd did not respond for %v", s.Lease*4/5)) })
		}
		expiry.Reset(time.Until(until))
		s.g.change(func() { s.g.lease, s.g.until = s.lease, until })
	}
	for {
		limited, cancel := within(ctx, s.Lease)
		store, err := s.g.Dial(limited, s.Connection)
		cancel()
		if err == nil {
			if err = s.converse(ctx, store, expiry == nil, renewed); declared.Err() != nil {
				s.signOff(store)
			}
			store.Close()
		}
		if expiry == nil || errors.Is(err, etcd.ErrExpired) || errors.Is(err, errRemoved) || !pause(ctx, 2*firstRetry) {
			return err
		}
		s.warnOfReconnection(err)
	}
}

// warnOfReconnection reports a failure that the lease has outlasted so far. Nothing else shows one that keeps recurring.
func (s *session) warnOfReconnection(err error) {
	if time.Since(s.warned) < warningPause {
		return
	}
	s.warned = time.Now()
	s.g.Log.Warn("connection to etcd failed; reconnecting", "err", failureText(err))
}

// converse reads all keys, and then follows and makes changes until something fails.
func (s *session) converse(ctx context.Context, store Store, needsLease bool, renewed func(time.Time)) error {
	revision, err := s.catchUp(ctx, store, needsLease)
	if err == nil && needsLease {
		err = s.grant(ctx, store, renewed)
	}
	if err == nil {
		err = s.write(ctx, store) // a director that cannot change its votes must not keep them alive
	}
	if err != nil {
		return err
	}
	running, ctx := errgroup.WithContext(ctx)
	running.Go(func() error { return store.Watch(ctx, revision, s.g.follow) })
	running.Go(func() error { return s.keepRenewing(ctx, store, renewed) })
	running.Go(func() error { return s.keepWriting(ctx, store) })
	return running.Wait()
}

func (s *session) catchUp(ctx context.Context, store Store, endLease bool) (revision int64, err error) {
	ctx, cancel := within(ctx, listTimeout)
	defer cancel()
	if endLease && s.lease != 0 {
		// If it is refused, as by another cluster, it ends by itself.
		store.Revoke(ctx, s.lease)
	}
	all, revision, err := store.List(ctx)
	if err != nil {
		return 0, err
	}
	return revision, s.g.restart(all, revision)
}

func (s *session) grant(ctx context.Context, store leases, renewed func(time.Time)) (err error) {
	ctx, cancel := within(ctx, s.timeout())
	defer cancel()
	asked := time.Now()
	if s.lease, err = store.Grant(ctx, s.Lease); err == nil {
		renewed(asked)
	}
	return err
}

// timeout is the limit of a call. It leaves the time to go to another member.
func (s *session) timeout() time.Duration { return s.Lease * 2 / 5 }

func (s *session) keepRenewing(ctx context.Context, store leases, renewed func(time.Time)) error {
	for {
		limited, cancel := within(ctx, s.timeout())
		asked := time.Now()
		err := store.Renew(limited, s.lease)
		cancel()
		if err != nil {
			return err
		}
		renewed(asked)
		pause(ctx, s.Lease/10)
	}
}

func (s *session) keepWriting(ctx context.Context, store keys) (err error) {
	for err == nil && pause(ctx, writePause+time.Duration(s.keys)*keyPause) {
		select {
		case <-s.g.toWrite:
			s.g.Orders.settle()
			err = s.write(ctx, store)
		case <-ctx.Done():
		}
	}
	return cmp.Or(err, context.Cause(ctx))
}

// write makes one batch of the writes that are wanted.
func (s *session) write(ctx context.Context, store keys) error {
	b := s.g.wanted()
	s.keys = len(b.writes)
	if s.keys == 0 {
		return nil
	}
	ctx, cancel := within(ctx, s.timeout())
	defer cancel()
	done, revision, err := store.Write(ctx, b.writes)
	if err == nil {
		s.g.written(b, done, revision)
	}
	return err
}

// signOff writes the last records, and spares the others the wait for the end of the lease.
func (s *session) signOff(store Store) {
	ctx, cancel := within(context.Background(), leaveTimeout)
	defer cancel()
	s.g.change(s.g.leave)
	if s.write(ctx, store) != nil {
		return // the records stay in the saved state
	}
	s.g.markStopped(ctx, store)
	store.Revoke(ctx, s.lease)
}

func within(ctx context.Context, limit time.Duration) (context.Context, func()) {
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("etcd did not respond within %v", limit))
}

// pause waits, and reports whether ctx goes on.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
