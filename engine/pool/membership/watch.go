package membership

import (
	"context"
	"fmt"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/pausable"
	"luavs/internal/feed"
)

// burstInterval returns the shortest time between two lists of a watcher. Of those in between, the last one counts. It
// grows with the list, as does the cost of applying it.
func burstInterval(servers int) time.Duration {
	const least, perServer = 50 * time.Millisecond, 32 * time.Microsecond
	return max(least, time.Duration(servers)*perServer)
}

// A watchRun is the one run of a watcher for all sources that have it.
type watchRun struct {
	clock  pausable.Clock
	latest feed.Latest[model.Listing]
	users  int
	cancel context.CancelFunc
}

// A subscription is the use of a watchRun by one source.
type subscription struct {
	run    *watchRun
	seen   feed.Version
	ctx    context.Context // ends when the source is removed
	cancel context.CancelFunc
}

// awaitList lets a source receive the next result of its watcher. Only the wait for the first one has a timeout, which
// reports a problem and leaves the watcher running.
func (ss *Sources) awaitList(s *Source, watcher model.Watcher) {
	isFirst := s.watching == nil
	if isFirst {
		s.watching = ss.subscribe(watcher)
	}
	sub, seen, timeout := s.watching, s.watching.seen, s.decl.Timeout
	ss.Background(func(config context.Context) func() {
		defer context.AfterFunc(config, sub.cancel)()
		ctx := pausable.With(sub.ctx, &sub.run.clock)
		if isFirst {
			var cancel context.CancelFunc
			ctx, cancel = pausable.WithTimeout(ctx, timeout, fmt.Errorf("no list within %v", timeout))
			defer cancel()
		}
		listing, version, err := sub.run.latest.Next(ctx, seen)
		return func() {
			if sub.ctx.Err() == nil {
				sub.seen = version
				s.Receive(listing, err, time.Now())
			}
		}
	})
}

// subscribe starts a watcher unless it is running.
func (ss *Sources) subscribe(watcher model.Watcher) *subscription {
	run := ss.runs[watcher]
	if run == nil {
		run = ss.start(watcher)
	}
	run.users++
	ctx, cancel := context.WithCancel(context.Background())
	return &subscription{run: run, ctx: ctx, cancel: cancel}
}

func (ss *Sources) start(watcher model.Watcher) *watchRun {
	ctx, cancel := context.WithCancel(context.Background())
	run := &watchRun{cancel: cancel}
	if ss.runs == nil {
		ss.runs = map[model.Watcher]*watchRun{}
	}
	ss.runs[watcher] = run
	ss.Background(func(config context.Context) func() {
		defer context.AfterFunc(config, cancel)()
		feed.Run(pausable.With(ctx, &run.clock), watcher.Watch, run.latest.Publish)
		return func() {}
	})
	return run
}

// unsubscribe stops the watcher of a source if no other source has it.
func (ss *Sources) unsubscribe(s *Source) {
	sub := s.watching
	if sub == nil {
		return
	}
	s.watching = nil
	sub.cancel()
	sub.run.users--
	if sub.run.users == 0 {
		sub.run.cancel()
		delete(ss.runs, s.decl.Source.(model.Watcher))
	}
}
