package check_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func TestWithin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		waits := check.Func(func(ctx context.Context, _ check.Target) check.Result {
			r := check.Start(ctx)
			<-ctx.Done()
			return r.Stopped()
		})
		began := time.Now()
		got := check.Within(1500*time.Millisecond, waits).Check(t.Context(), check.Target{})
		checktest.Expect(t, got, checktest.Fail(check.Timeout, "no answer within 1.5s (not connected)"))
		expect(t, "duration", time.Since(began), 1500*time.Millisecond)
	})
}

func TestWithinKeepsTheResult(t *testing.T) {
	want := checktest.Fail(check.Status, "status 503, want 200-299")
	failing := check.Func(func(context.Context, check.Target) check.Result { return want })

	got := check.Within(time.Hour, failing).Check(t.Context(), check.Target{})
	checktest.Expect(t, got, want)
}
