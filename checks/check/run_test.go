package check_test

import (
	"context"
	"errors"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func startWithSteps(ctx context.Context) *check.Run {
	r := check.Start(ctx)
	r.AddStep("connected")
	r.AddStep("%d bytes sent", 4)
	return r
}

func TestTheErrorOfARunDecidesItsResult(t *testing.T) {
	expiry := time.Unix(1000, 0)
	for _, tt := range []struct {
		err  error
		want check.Result
	}{
		{nil, checktest.Passing("4 bytes sent")},
		{check.Faultf(check.Body, "wrong\nsecond line"), checktest.Fail(check.Body, "wrong")},
		{check.Faultf(check.Local, "no file"), checktest.Unknown("no file")},
		{syscall.EPIPE, checktest.Fail(check.Refused, "broken pipe (connected, 4 bytes sent)")},
		{os.ErrDeadlineExceeded, checktest.Unknown("i/o timeout (connected, 4 bytes sent)")},
	} {
		r := startWithSteps(t.Context())
		r.Expires = expiry
		tt.want.Expires = expiry

		expect(t, "result", r.Result(tt.err), tt.want)
	}
}

func TestTheFirstDegradationIsTheReason(t *testing.T) {
	r := startWithSteps(t.Context())

	r.Degrade(check.Status, "status %d", 429)
	r.Degrade(check.Timeout, "slow")

	checktest.Expect(t, r.Passed(), checktest.Degraded(check.Status, "status 429"))
}

func TestACanceledRunBlamesNoServer(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	r := startWithSteps(ctx)

	cancel(errors.New("reload"))

	checktest.Expect(t, r.Failed(syscall.ECONNRESET), checktest.Unknown("canceled: reload"))
}

func TestASocketMayTimeOutBeforeItsRun(t *testing.T) {
	for wrongResponse, want := range map[string]string{
		"":               "no answer in time (connected, 4 bytes sent)",
		"wrong response": "wrong response before the timeout",
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			defer cancel()
			r := startWithSteps(ctx)
			r.WrongResponse = wrongResponse

			got := r.Failed(os.ErrDeadlineExceeded)

			checktest.Expect(t, got, checktest.Fail(check.Timeout, want))
		})
	}
}
