package host

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func inSpawnedTask(ctx context.Context) context.Context {
	return WithoutCheckDeadline(WithScriptDeadline(ctx))
}

func outsideAnyCheck(ctx context.Context) context.Context { return ctx }

func TestTheDefaultTimeoutOfACallFollowsFromItsCheck(t *testing.T) {
	const second = time.Second
	tests := []struct {
		name             string
		enter            func(context.Context) context.Context
		timeout, elapsed time.Duration
		want             time.Duration
	}{
		{"a deadline that is not a check's is ignored", outsideAnyCheck, time.Minute, 0, 5 * second},
		{"a library check expires before its call", WithCheckDeadline, 20 * second, 0, 22 * second},
		{"a short script expires before its call", WithScriptDeadline, 5 * second, 0, 7 * second},
		{"a very short script leaves the usual timeout", WithScriptDeadline, second, 0, 5 * second},
		{"a long script can continue after its call", WithScriptDeadline, 20 * second, 0, 18 * second},
		{"a late call gets most of the remaining time", WithScriptDeadline, 20 * second, 19 * second, 900 * time.Millisecond},
		{"a call at the deadline still has a timeout", WithScriptDeadline, 20 * second, 20 * second, time.Millisecond},
		{"a spawned task gets at least the usual timeout", inSpawnedTask, 20 * second, 19 * second, 5 * second},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tt.timeout)
				defer cancel()
				ctx = tt.enter(ctx)
				time.Sleep(tt.elapsed)

				if got := CallTimeout(ctx); got != tt.want {
					t.Errorf("got %v, want %v", got, tt.want)
				}
			})
		})
	}
}

func TestASpawnedTaskOutlivesItsCheckButKnowsTheDeadline(t *testing.T) {
	deadline := time.Now().Add(time.Hour)
	check, cancel := context.WithDeadline(t.Context(), deadline)
	task := inSpawnedTask(check)

	cancel()

	if err := task.Err(); err != nil {
		t.Errorf("the task has ended with %v, want it to continue", err)
	}
	if got, _ := CheckDeadline(task); !got.Equal(deadline) {
		t.Errorf("got the deadline %v, want %v", got, deadline)
	}
}
