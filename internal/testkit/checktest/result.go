package checktest

import (
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
)

// Pass is a pass with any reason, for [Expect].
var Pass = check.Result{Outcome: check.Pass}

// Passing returns a pass with this reason.
func Passing(reason string) check.Result { return check.Result{Outcome: check.Pass, Reason: reason} }

// Fail returns a fail.
func Fail(c check.Cause, reason string) check.Result {
	return check.Result{Outcome: check.Fail, Cause: c, Reason: reason}
}

// Unknown returns the result of a fault on our side.
func Unknown(reason string) check.Result {
	return check.Result{Outcome: check.Unknown, Cause: check.Local, Reason: reason}
}

// Degraded returns a pass that is degraded.
func Degraded(c check.Cause, reason string) check.Result {
	return check.Result{Outcome: check.Degraded, Cause: c, Reason: reason}
}

// Expect fails the test if got is not want. It compares the contact, ServerError and Broken only if want has them.
func Expect(t testing.TB, got, want check.Result) {
	t.Helper()
	if want == Pass && got.Reason != "" {
		want.Reason = got.Reason
	}
	if want.Contact == check.NoContact {
		want.Contact = got.Contact
	}
	want.ServerError = want.ServerError || got.ServerError
	want.Broken = want.Broken || got.Broken
	if got != want {
		t.Errorf("got  %v %q %q\nwant %v %q %q",
			got.Outcome, got.Cause, got.Reason, want.Outcome, want.Cause, want.Reason)
	}
}

// ExpectBut is Expect for a result whose reason begins with that of want. It ignores
// the expiry of the certificate, which it returns.
func ExpectBut(t *testing.T, got, want check.Result) time.Time {
	t.Helper()
	end := got.Expires
	got.Expires = time.Time{}
	if want.Reason != "" && strings.HasPrefix(got.Reason, want.Reason) {
		got.Reason = want.Reason
	}
	Expect(t, got, want)
	return end
}
