package checktest

import (
	"fmt"
	"testing"
	"time"

	"luavs/checks/check"
)

func TestOnlyARunThatWasCutShortIsRepeated(t *testing.T) {
	want := Fail(check.Timeout, "no answer within 400ms (connected)")
	connectsIn := func(needed time.Duration) func(time.Duration) check.Result {
		return func(limit time.Duration) check.Result {
			if limit < needed {
				return Fail(check.Timeout, fmt.Sprintf("no answer within %v (not connected)", limit))
			}
			return Fail(check.Timeout, fmt.Sprintf("no answer within %v (connected)", limit))
		}
	}
	Expect(t, WithTimeoutFor(want, connectsIn(0)), want)
	Expect(t, WithTimeoutFor(want, connectsIn(10*time.Second)), want)
	Expect(t, WithTimeoutFor(want, connectsIn(time.Hour)), Fail(check.Timeout, "no answer within 1m42.4s (not connected)"))

	runs := 0
	WithTimeoutFor(want, func(time.Duration) check.Result {
		runs++
		return Fail(check.Refused, "connection refused")
	})
	if runs != 1 {
		t.Errorf("a refused run was made %d times", runs)
	}
}
