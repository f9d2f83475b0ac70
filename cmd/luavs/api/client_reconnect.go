package api

import (
	"context"
	"time"
)

const (
	longestRestart = time.Minute // of the daemon
	reconnectEvery = 500 * time.Millisecond
)

// A Reconnector repeats the requests that a restart of the daemon has made fail.
type Reconnector struct {
	// IsReady reports whether the daemon responds, and has loaded what the requests are about.
	IsReady func(context.Context) bool

	// OnAway is called when a wait for the daemon begins.
	OnAway func()
}

// Persist calls a request, which must be safe to repeat. Its error counts only if it occurs again right after
// the daemon was ready, if the daemon stays away for a minute, or if ctx ends.
func (r Reconnector) Persist(ctx context.Context, request func() error) error {
	err := request()
	for isRetry := false; err != nil; isRetry = true {
		wasAway, isBack := r.awaitDaemon(ctx)
		failedWhileReady := isRetry && !wasAway
		if !isBack || failedWhileReady {
			return err
		}
		err = request()
	}
	return nil
}

func (r Reconnector) awaitDaemon(ctx context.Context) (wasAway, isBack bool) {
	ctx, cancel := context.WithTimeout(ctx, longestRestart)
	defer cancel()
	err := PollUntil(ctx, reconnectEvery, func() (bool, error) {
		isReady := r.IsReady(ctx)
		if isReady || ctx.Err() != nil {
			return true, ctx.Err()
		}
		if !wasAway {
			r.OnAway()
		}
		wasAway = true
		return false, nil
	})
	return wasAway, err == nil
}
