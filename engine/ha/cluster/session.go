package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"luavs/engine/ha/etcd"
	"luavs/engine/model/history"
	"luavs/internal/feed"
	"luavs/internal/textfmt"
)

const (
	// Changes gather for writePause before they are written, plus keyPause for each key of the last write.
	writePause = 50 * time.Millisecond
	keyPause   = 2 * time.Millisecond

	// The delay before a new lease doubles from firstRetry to lastRetry.
	firstRetry = 100 * time.Millisecond
	lastRetry  = 2 * time.Second

	// reconnectPause is the delay before a new connection for the same lease.
	reconnectPause = 200 * time.Millisecond

	// warningPause is the least time between two warnings of a reconnection.
	warningPause = time.Minute

	listTimeout  = 30 * time.Second
	leaveTimeout = time.Second / 2
)

// A session does all the talking with etcd for one Connection. It holds one lease after the other, and each lease may
// last for several connections.
type session struct {
	g *Group
	Connection

	// lease is the last one that etcd has granted.
	lease etcd.Lease

	// expiry calls giveUp when the lease is no longer certain to hold. It is nil while a new lease is needed.
	expiry *time.Timer
	giveUp func()

	// lastBatchKeys is the number of keys in the last write.
	lastBatchKeys int

	// warnedAt is when a reconnection was last logged.
	warnedAt time.Time
}

// safeLease is for how long the director relies on a renewal. It ends before etcd gives the director up.
func (s *session) safeLease() time.Duration { return s.Lease * 4 / 5 }

// timeout is the limit of a request. It leaves the time to try another member.
func (s *session) timeout() time.Duration { return s.safeLease() / 2 }

func (s *session) renewalInterval() time.Duration { return s.Lease / 10 }

func (s *session) hasLease() bool { return s.expiry != nil }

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
		wasStable := time.Since(began) > 2*s.Lease
		if wasStable {
			attempts = 1
		}
		pause(ctx, backoff.Delay(attempts))
	}
}

// failureText returns an error, which may quote etcd, as one line of limited length.
func failureText(err error) string {
	const maxBytes = 1000
	return textfmt.Printable(strings.ReplaceAll(err.Error(), "\n", "; "), maxBytes)
}

// fail records why etcd cannot be used. Only the first failure of an outage is logged.
func (g *Group) fail(err error) {
	text := failureText(err)
	if g.failure == "" {
		g.Log.Warn("etcd cannot be used; this director checks and decides alone", "err", text)
		g.note(g.Name, history.Problem, text)
	}
	g.hasTried = true
	g.failure = text
}

// holdLease takes a lease, and goes from one member of etcd to the next for as long as that is certain to last.
func (s *session) holdLease(declared context.Context) error {
	ctx, cancel := context.WithCancelCause(declared)
	defer cancel(nil)
	s.expiry = nil
	s.giveUp = func() { cancel(fmt.Errorf("etcd did not respond for %v", s.safeLease())) }
	for {
		store, err := s.dial(ctx)
		if err == nil {
			err = s.converse(ctx, store)
			if declared.Err() != nil {
				s.signOff(store)
			}
			store.Close()
		}
		if !s.hasLease() || errors.Is(err, etcd.ErrExpired) || errors.Is(err, errRemoved) {
			return err
		}
		mayReconnect := pause(ctx, reconnectPause)
		if !mayReconnect {
			return err
		}
		s.warnOfReconnection(err)
	}
}

func (s *session) dial(ctx context.Context) (Store, error) {
	ctx, cancel := within(ctx, s.Lease)
	defer cancel()
	return s.g.Dial(ctx, s.Connection)
}

// warnOfReconnection reports a failure that the lease has outlasted so far. Nothing else shows one that recurs.
func (s *session) warnOfReconnection(err error) {
	if time.Since(s.warnedAt) < warningPause {
		return
	}
	s.warnedAt = time.Now()
	s.g.Log.Warn("connection to etcd failed; reconnecting", "err", failureText(err),
		"fix", "if changes stop arriving through etcd's grpc-proxy, restart that proxy")
}

// converse reads all keys, and then follows and makes changes until something fails.
func (s *session) converse(ctx context.Context, store Store) error {
	revision, err := s.catchUp(ctx, store)
	if err != nil {
		return err
	}
	if !s.hasLease() {
		if err := s.grant(ctx, store); err != nil {
			return err
		}
	}
	// A write precedes the first renewal, because a director that cannot change its votes must not keep them alive.
	if err := s.write(ctx, store); err != nil {
		return err
	}
	running, ctx := errgroup.WithContext(ctx)
	running.Go(func() error { return store.Watch(ctx, revision, s.g.follow) })
	running.Go(func() error { return s.keepRenewing(ctx, store) })
	running.Go(func() error { return s.keepWriting(ctx, store) })
	return running.Wait()
}

// catchUp reads all keys, and returns their revision. It first revokes a lease that was given up, to free its keys.
func (s *session) catchUp(ctx context.Context, store Store) (int64, error) {
	ctx, cancel := within(ctx, listTimeout)
	defer cancel()
	if !s.hasLease() && s.lease != 0 {
		// If this fails, the lease expires by itself.
		store.Revoke(ctx, s.lease)
	}
	all, revision, err := store.List(ctx)
	if err != nil {
		return 0, err
	}
	return revision, s.g.restart(all, revision)
}

func (s *session) grant(ctx context.Context, store leases) (err error) {
	ctx, cancel := within(ctx, s.timeout())
	defer cancel()
	requestedAt := time.Now()
	s.lease, err = store.Grant(ctx, s.Lease)
	if err != nil {
		return err
	}
	s.expiry = time.AfterFunc(s.Lease, s.giveUp)
	s.extendLease(requestedAt)
	return nil
}

// extendLease counts from the time of the request, because the response may have been delayed.
func (s *session) extendLease(requestedAt time.Time) {
	until := requestedAt.Add(s.safeLease())
	s.expiry.Reset(time.Until(until))
	s.g.change(func() {
		s.g.lease = s.lease
		s.g.leasedUntil = until
	})
}

func (s *session) keepRenewing(ctx context.Context, store leases) error {
	for {
		limited, cancel := within(ctx, s.timeout())
		requestedAt := time.Now()
		err := store.Renew(limited, s.lease)
		cancel()
		if err != nil {
			return err
		}
		s.extendLease(requestedAt)
		pause(ctx, s.renewalInterval())
	}
}

func (s *session) keepWriting(ctx context.Context, store keys) error {
	for pause(ctx, writePause+time.Duration(s.lastBatchKeys)*keyPause) {
		select {
		case <-s.g.toWrite:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		s.g.Overrides.settle()
		if err := s.write(ctx, store); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// write sends the next batch, unless it is empty.
func (s *session) write(ctx context.Context, store keys) error {
	b := s.g.nextBatch()
	s.lastBatchKeys = len(b.writes)
	if len(b.writes) == 0 {
		return nil
	}
	ctx, cancel := within(ctx, s.timeout())
	defer cancel()
	done, revision, err := store.Write(ctx, b.writes)
	if err != nil {
		return err
	}
	s.g.finishBatch(b, done, revision)
	return nil
}

// signOff writes the last records, and spares the others the wait for the end of the lease.
func (s *session) signOff(store Store) {
	ctx, cancel := within(context.Background(), leaveTimeout)
	defer cancel()
	s.g.change(s.g.leave)
	if err := s.write(ctx, store); err != nil {
		// The records stay in the saved state.
		return
	}
	s.g.markStopped(ctx, store)
	store.Revoke(ctx, s.lease)
}

func within(ctx context.Context, limit time.Duration) (context.Context, func()) {
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("etcd did not respond within %v", limit))
}
