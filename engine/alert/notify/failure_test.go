package notify

import (
	"context"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestAFailedMessageIsRetried(t *testing.T) {
	const (
		web1Down = "web1 in shop down: refused"
		outage   = "shop has no server"
	)
	runScenarios(t, []scenario{
		{
			rule: "the delay doubles",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.setOpen(serverDown("shop", 1))
				r.runUntil(time.Minute)
				r.acceptAll()
			},
			want: []string{
				"10s " + web1Down + " FAILED",
				"20s " + web1Down + " FAILED",
				"40s " + web1Down + " FAILED",
				"1m20s " + web1Down,
			},
		},
		{
			rule: "the delay for a critical problem is thirty seconds at most",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.setOpen(serviceDown("shop"))
				r.runUntil(time.Minute)
				r.acceptAll()
			},
			want: []string{
				"7.5s " + outage + " FAILED",
				"17.5s " + outage + " FAILED",
				"37.5s " + outage + " FAILED",
				"1m7.5s " + outage,
			},
		},
		{
			rule: "a warning that has ended in the meantime is dropped",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.setOpen(serverDown("shop", 1))
				r.runUntil(15 * time.Second)
				r.endProblems()
			},
			want: []string{"10s " + web1Down + " FAILED"},
		},
		{
			rule: "a resolution is retried too",
			script: func(r *rig) {
				r.setOpen(serverDown("shop", 1))
				r.runUntil(2 * time.Minute)
				r.failWith(errUnreachable)
				r.endProblems()
				r.runUntil(2*time.Minute + 15*time.Second)
				r.acceptAll()
			},
			want: []string{
				"10s " + web1Down,
				"2m10s Resolved: web1 in shop up again FAILED",
				"2m20s Resolved: web1 in shop up again",
			},
		},
		{
			rule:   "a batch that has arrived is not repeated",
			fields: "batch = 1",
			script: func(r *rig) {
				r.respond = func(context.Context, Notification) error {
					r.failWith(errUnreachable)
					return nil
				}
				r.setOpen(serverDown("shop", 1), serverDown("shop", 2))
				r.runUntil(15 * time.Second)
				r.acceptAll()
			},
			want: []string{
				"10s " + web1Down,
				"10s web2 in shop down: refused FAILED",
				"20s web2 in shop down: refused",
			},
		},
	})
}

func TestAnOutageThatCouldNotBeDeliveredIsReportedAfterItsEnd(t *testing.T) {
	errBusy := &statusError{status: http.StatusTooManyRequests, retryAfter: 100 * time.Second}
	tests := []struct {
		rule    string
		fields  string
		failure error
		reloads bool

		// want has the kinds of the alerts in each message that arrives.
		want [][]string
	}{
		{
			rule:    "its start and its end are one message",
			failure: errUnreachable,
			want:    [][]string{{"problem", "resolved"}},
		},
		{
			rule:    "it survives a reload",
			failure: errUnreachable,
			reloads: true,
			want:    [][]string{{"problem", "resolved"}},
		},
		{
			rule:    "it may begin and end while the receiver has asked for a delay",
			failure: errBusy,
			want:    [][]string{{"problem", "resolved"}},
		},
		{
			rule:    "its start comes in an earlier batch than its end",
			fields:  "batch = 1",
			failure: errUnreachable,
			want:    [][]string{{"problem"}, {"resolved"}},
		},
		{
			rule:    "its start is sent even if resolutions are turned off",
			fields:  "resolved = false",
			failure: errUnreachable,
			want:    [][]string{{"problem"}},
		},
	}
	for _, tt := range tests {
		t.Run(tt.rule, func(t *testing.T) {
			withNotifier(t, tt.fields, func(t *testing.T, r *rig) {
				r.failWith(tt.failure)
				r.setOpen(serverDown("shop", 1))
				r.runUntil(20 * time.Second)
				r.setOpen(serverDown("shop", 1), serviceDown("shop"))
				r.runUntil(40 * time.Second)
				r.endProblems()
				r.runUntil(80 * time.Second)

				if tt.reloads {
					r.reload()
				}
				r.acceptAll()
				r.runUntil(5 * time.Minute)

				messages := r.mustHaveAccepted(len(tt.want))
				wantContains(t, withoutTimes(messages[0].Subject),
					"Delivered late, and already resolved: shop has no server (tcp 10.0.0.1:80, since TIME): all down")
				kinds := make([][]string, len(messages))
				for i, m := range messages {
					for _, a := range m.Alerts {
						kinds[i] = append(kinds[i], a.Kind)
						if a.Key != messages[0].Key {
							t.Errorf("got an alert with the key %q, want %q for all", a.Key, messages[0].Key)
						}
					}
				}
				if diff := cmp.Diff(tt.want, kinds); diff != "" {
					t.Errorf("kinds of alerts (-want +got):\n%s", diff)
				}
			})
		})
	}
}

func TestRunReturnsAFailureUntilAMessageOrATestIsDelivered(t *testing.T) {
	withNotifier(t, "resolved = false", func(t *testing.T, r *rig) {
		r.respond = hang

		r.setOpen(serverDown("shop", 1))
		r.runUntil(15 * time.Second)
		wantError(t, r.runErr, "the receiver did not respond within 30s; will retry")

		r.endProblems()
		r.reload()
		r.runUntil(2 * time.Minute)
		wantError(t, r.runErr, "this remains a problem until a message or a test is delivered")

		r.notifier.NoteTest()
		r.runUntil(3 * time.Minute)
		wantError(t, r.runErr, "")
	})
}

func TestAPolicyThatWasReplacedLeavesItsMessageToTheNextVersion(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.setOpen(serverDown("shop", 1))
		r.runUntil(10 * time.Second)
		replaced, cancel := context.WithCancel(t.Context())
		cancel()

		// The message is due at this run.
		r.notifier.Run(replaced)
		r.reload()
		r.runUntil(15 * time.Second)
		wantError(t, r.runErr, "")

		r.runUntil(time.Minute)
		r.wantTranscript("20s web1 in shop down: refused")
	})
}

func TestRetryAfterCanOnlyLengthenTheDelay(t *testing.T) {
	tests := []struct {
		retryAfter time.Duration
		wantDelay  time.Duration
		wantError  string
	}{
		{0, firstRetryDelay, "status 429; will retry"},
		{time.Second, firstRetryDelay, "status 429; will retry"},
		{firstRetryDelay, firstRetryDelay, "status 429; will retry"},
		{2 * time.Minute, 2 * time.Minute, "status 429; will retry after 2m, as the receiver asks"},
		{time.Hour, time.Hour, "status 429; will retry after 1h, as the receiver asks"},
	}
	synctest.Test(t, func(t *testing.T) {
		for _, tt := range tests {
			var b backoff

			b.fail(&statusError{status: http.StatusTooManyRequests, retryAfter: tt.retryAfter}, maxRetryDelay)

			if got := time.Until(b.nextAttempt); got != tt.wantDelay {
				t.Errorf("asked to wait %v, got the delay %v, want %v", tt.retryAfter, got, tt.wantDelay)
			}
			if got := b.err.Error(); got != tt.wantError {
				t.Errorf("asked to wait %v, got the error %q, want %q", tt.retryAfter, got, tt.wantError)
			}
		}
	})
}

func TestRetryAfterIsANumberOrADateAndAnHourAtMost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dateIn := func(d time.Duration) string { return time.Now().Add(d).UTC().Format(http.TimeFormat) }
		tests := []struct {
			header string
			want   time.Duration
		}{
			{"", 0},
			{"soon", 0},
			{"-5", 0},
			{"90", 90 * time.Second},
			{"99999999999999999999", time.Hour},
			{dateIn(time.Minute), time.Minute},
			{dateIn(-time.Minute), 0},
			{dateIn(2 * time.Hour), time.Hour},
		}
		for _, tt := range tests {
			if got := parseRetryAfter(tt.header, time.Second); got != tt.want {
				t.Errorf("%q: got %v, want %v", tt.header, got, tt.want)
			}
		}
	})
}

func TestOnlySomeErrorsBlameTheContentOfAMessage(t *testing.T) {
	tests := []struct {
		err  error
		want bool
	}{
		{errMailRejected, true},
		{&statusError{status: http.StatusRequestEntityTooLarge}, true},
		{&statusError{status: http.StatusUnprocessableEntity}, true},
		{&statusError{status: http.StatusBadRequest, retryAfter: time.Second}, false},
		{&statusError{status: http.StatusUnauthorized}, false},
		{errUnreachable, false},
	}
	for _, tt := range tests {
		if got := isContentRejection(tt.err); got != tt.want {
			t.Errorf("%v: got %v, want %v", tt.err, got, tt.want)
		}
	}
}
