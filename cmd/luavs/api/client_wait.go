package api

import (
	"context"
	"time"
)

// This file is how commands wait for the daemon: [PollUntil] repeats a request, and a [Reconnector] outlasts a restart.
//
// It asks at least once, and waits at most a minute for a restart.

// PollUntil calls ask, with a pause between two calls, until it is done or fails. If ctx ends first, the error is
// its cause. The first call is immediate, and is made even if ctx has ended.
func PollUntil(ctx context.Context, pause time.Duration, ask func() (done bool, err error)) error {
	for {
		if done, err := ask(); done || err != nil {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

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
