package api

import (
	"context"
	"testing"
	"time"
)

func TestATimeoutIsExplainedWithoutTheURL(t *testing.T) {
	ctx, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()

	_, err := NewClient("luavs.sock").Status(ctx)

	const want = "the daemon at luavs.sock did not respond in time: context deadline exceeded"
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
