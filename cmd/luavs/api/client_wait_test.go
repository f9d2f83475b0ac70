package api

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

var errFailed = errors.New("failed")

func TestUntil(t *testing.T) {
	errLate := errors.New("late")
	tests := []struct {
		name           string
		timeout        time.Duration
		doneAt, failAt int // the number of a call
		wantCalls      int
		wantTook       time.Duration
		want           error
	}{
		{name: "done at once", timeout: time.Hour, doneAt: 1, wantCalls: 1},
		{name: "done later", timeout: time.Hour, doneAt: 3, wantCalls: 3, wantTook: 2 * time.Minute},
		{name: "a failure", timeout: time.Hour, failAt: 2, wantCalls: 2, wantTook: time.Minute, want: errFailed},
		{name: "ctx ends in a pause", timeout: 90 * time.Second, wantCalls: 2, wantTook: 90 * time.Second, want: errLate},
		{name: "ctx has ended", wantCalls: 1, want: errLate},
		{name: "done although ctx has ended", doneAt: 1, wantCalls: 1},
	}
	for _, tt := range tests {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeoutCause(t.Context(), tt.timeout, errLate)
			defer cancel()
			began, calls := time.Now(), 0
			err := PollUntil(ctx, time.Minute, func() (bool, error) {
				calls++
				if calls == tt.failAt {
					return false, errFailed
				}
				return calls == tt.doneAt, nil
			})
			if took := time.Since(began); err != tt.want || calls != tt.wantCalls || took != tt.wantTook {
				t.Errorf("%s: got %v after %d calls and %v, want %v after %d and %v", tt.name, err, calls, took, tt.want, tt.wantCalls, tt.wantTook)
			}
		})
	}
}
