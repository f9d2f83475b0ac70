package checktest

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
)

// AskFor is [Ask] with a timeout that allows the result want. See [WithTimeoutFor].
func AskFor(t testing.TB, c check.Check, addr netip.AddrPort, want check.Result) check.Result {
	t.Helper()
	return WithTimeoutFor(want, func(limit time.Duration) check.Result { return Ask(t, c, addr, limit) })
}

// WithTimeoutFor calls run with the timeout of [LimitFor].
//
// The reason of a timeout says how far the run has come, which on a busy machine may be less far than want says.
// Such a run is repeated with twice the time, up to [Long]. The reason is returned as if the timeout had been [Short].
func WithTimeoutFor(want check.Result, run func(limit time.Duration) check.Result) check.Result {
	for limit := LimitFor(want); ; limit *= 2 {
		got := run(limit)
		before, after, timedOut := strings.Cut(got.Reason, "within "+limit.String())
		if !timedOut || limit >= Long {
			return got
		}
		got.Reason = before + "within " + Short.String() + after
		if strings.HasPrefix(got.Reason, want.Reason) {
			return got
		}
	}
}
