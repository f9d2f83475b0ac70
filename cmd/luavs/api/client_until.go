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
