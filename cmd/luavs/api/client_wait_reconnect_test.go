package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestPersist(t *testing.T) {
	type outcome struct {
		err             error
		requests, waits int
		took            time.Duration
	}
	tests := []struct {
		name          string
		failures      int // of the first requests
		away, timeout time.Duration
		want          outcome
	}{
		{"no failure", 0, 0, time.Hour, outcome{nil, 1, 0, 0}},
		{"a restart that is already over", 1, 0, time.Hour, outcome{nil, 2, 0, 0}},
		{"a restart", 1, 3 * time.Second, time.Hour, outcome{nil, 2, 1, 3 * time.Second}},
		{"a refusal", 9, 0, time.Hour, outcome{errFailed, 2, 0, 0}},
		{"a refusal after a restart", 9, time.Second, time.Hour, outcome{errFailed, 2, 1, time.Second}},
		{"the daemon stays away", 1, time.Hour, time.Hour, outcome{errFailed, 1, 1, longestRestart}},
		{"ctx ends first", 1, time.Hour, time.Second, outcome{errFailed, 1, 1, time.Second}},
		{"ctx has ended", 1, 0, 0, outcome{errFailed, 1, 0, 0}},
	}
	for _, tt := range tests {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), tt.timeout)
			defer cancel()
			var got outcome
			began := time.Now()
			r := Reconnector{
				IsReady: func(context.Context) bool { return time.Since(began) >= tt.away },
				OnAway:  func() { got.waits++ },
			}
			got.err = r.Persist(ctx, func() error {
				got.requests++
				if got.requests <= tt.failures {
					return errFailed
				}
				return nil
			})
			got.took = time.Since(began)
			if got != tt.want {
				t.Errorf("%s: got %+v, want %+v", tt.name, got, tt.want)
			}
		})
	}
}
