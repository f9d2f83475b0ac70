package feed

import (
	"math"
	"testing"
	"time"
)

func TestBackoffDoublesUpToItsLimit(t *testing.T) {
	usual := Backoff{First: time.Second, Max: 10 * time.Second}
	tests := []struct {
		backoff  Backoff
		attempts int
		want     time.Duration
	}{
		{usual, -1, 0},
		{usual, 0, 0},
		{usual, 1, time.Second},
		{usual, 2, 2 * time.Second},
		{usual, 4, 8 * time.Second},
		{usual, 5, 10 * time.Second},
		{usual, math.MaxInt, 10 * time.Second},
		{Backoff{First: time.Minute, Max: time.Second}, 1, time.Second},
		{Backoff{First: time.Hour, Max: math.MaxInt64}, 40, math.MaxInt64},
		{Backoff{}, 3, 0},
	}
	for _, tt := range tests {
		if got := tt.backoff.Delay(tt.attempts); got != tt.want {
			t.Errorf("%+v after %d attempts: got %v, want %v", tt.backoff, tt.attempts, got, tt.want)
		}
	}
}
