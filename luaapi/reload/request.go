package reload

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Other goroutines act on a set through requests, which the goroutine of Run carries out one at a time.

// Reload reloads all policies. One that has not changed may finish its running work first, for which Reload does not
// wait. The error names those that failed, whose active versions keep running. If ctx is cancelled, Reload returns, but
// the reload continues.
func (s *Set) Reload(ctx context.Context) error {
	err := s.do(ctx, func(ctx context.Context) error { return s.reload(ctx, allFiles) })
	return s.finishSlowLoads(ctx, err)
}

// ReloadBeforeUpgrade is like [Set.Reload], but rejects an empty text file that takes the last server from a virtual
// server, because an upgrade may be unattended.
func (s *Set) ReloadBeforeUpgrade(ctx context.Context) error {
	err := s.do(ctx, func(ctx context.Context) error { return s.reload(ctx, unattended) })
	return s.finishSlowLoads(ctx, err)
}

// ReloadNow is like [Set.Reload], but cancels all running work, even in unchanged policies and despite reload_grace.
func (s *Set) ReloadNow(ctx context.Context) error {
	s.cancellingReloads.Add(1)
	defer s.cancellingReloads.Add(-1)
	err := s.do(ctx, func(ctx context.Context) error {
		for _, p := range s.active {
			p.reloadDeadline = time.Now()
			p.work().CancelOldRuns()
		}
		return s.reload(ctx, allFiles)
	})
	return s.finishSlowLoads(ctx, err)
}

// finishSlowLoads takes the result of a reload, applies the files that were still loading as they finish, and returns
// the final result. It waits in the caller's goroutine, so that Run stays free.
func (s *Set) finishSlowLoads(ctx context.Context, result error) error {
	for awaitSlow(ctx, result) {
		result = s.do(ctx, func(ctx context.Context) error { return s.reload(ctx, changedFiles) })
	}
	return result
}

// do calls f in the goroutine of Run, with the context of Run. Cancelling ctx only ends the wait for the result.
func (s *Set) do(ctx context.Context, f func(context.Context) error) error {
	result := make(chan error, 1)
	request := func(ctx context.Context) { result <- f(ctx) }
	select {
	case s.requests <- request:
	case <-s.done:
		return errors.New("the daemon is shutting down")
	case <-ctx.Done():
		return context.Cause(ctx)
	}

	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// NoteNotifierTest records that a test message has been delivered, which ends the problem of each active notifier with
// the given ID.
func (s *Set) NoteNotifierTest(ctx context.Context, id string) error {
	return s.do(ctx, func(context.Context) error {
		found := false
		for _, p := range s.active {
			for _, notifier := range p.Notifiers() {
				if notifier.ID() == id {
					notifier.NoteTest()
					found = true
				}
			}
		}
		if !found {
			return fmt.Errorf("no active policy has the notifier %q", id)
		}
		return nil
	})
}
