package notify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var (
	errUnreachable = errors.New("unreachable")
	errBadRequest  = &statusError{status: http.StatusBadRequest}
)

// rejectText makes the receiver reject each message that contains some text.
func (r *rig) rejectText(text string) {
	r.respond = func(_ context.Context, m notification) error {
		if strings.Contains(m.Text, text) {
			return errBadRequest
		}
		return nil
	}
}

// hang makes the receiver wait until the sender gives up.
func hang(ctx context.Context, _ notification) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestAFailedMessageIsRetried(t *testing.T) {
	const down = " web1 in shop down: refused"
	const outage = " shop has no server"
	runScenarios(t, []scenario{
		{
			rule: "the delay doubles",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.open(serverDown("shop", 1))
				r.runUntil(time.Minute)
				r.failWith(nil)
			},
			want: []string{"10s" + down + " FAILED", "20s" + down + " FAILED",
				"40s" + down + " FAILED", "1m20s" + down},
		},
		{
			rule: "for a critical problem it stops at thirty seconds",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.open(serviceDown("shop"))
				r.runUntil(time.Minute)
				r.failWith(nil)
			},
			want: []string{
				"7.5s" + outage + " FAILED",
				"17.5s" + outage + " FAILED",
				"37.5s" + outage + " FAILED",
				"1m7.5s" + outage,
			},
		},
		{
			rule: "a new critical problem cuts the delay short",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.open(serverDown("shop", 1))
				r.runUntil(25 * time.Second)
				r.failWith(nil)
				r.open(serverDown("shop", 1), serviceDown("shop"))
			},
			want: []string{"10s" + down + " FAILED", "20s" + down + " FAILED", "32.5s" + outage},
		},
		{
			rule: "even a critical problem respects Retry-After",
			script: func(r *rig) {
				r.failWith(&statusError{status: http.StatusTooManyRequests, retryAfter: 2 * time.Minute})
				r.open(serverDown("shop", 1))
				r.runUntil(15 * time.Second)
				r.failWith(nil)
				r.open(serviceDown("shop"))
			},
			want: []string{"10s" + down + " FAILED", "2m10s" + outage},
		},
		{
			rule: "a warning that has ended is dropped",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.open(serverDown("shop", 1))
				r.runUntil(15 * time.Second)
				r.open()
			},
			want: []string{"10s" + down + " FAILED"},
		},
		{
			rule: "a critical problem that has ended is delivered late, even after a reload",
			script: func(r *rig) {
				r.failWith(errUnreachable)
				r.open(serviceDown("shop"))
				r.runUntil(10 * time.Second)
				r.failWith(nil)
				r.open()
				r.load("")
			},
			want: []string{
				"7.5s" + outage + " FAILED",
				"20s Delivered late, and already resolved: " +
					"shop has no server (tcp 10.0.0.1:80, since TIME): all down; " +
					"Resolved: shop serves its clients again",
			},
		},
		{
			rule: "a resolution is retried too",
			script: func(r *rig) {
				r.open(serverDown("shop", 1))
				r.runUntil(2 * time.Minute)
				r.failWith(errUnreachable)
				r.open()
				r.runUntil(135 * time.Second)
				r.failWith(nil)
			},
			want: []string{
				"10s" + down, "2m10s Resolved: web1 in shop up again FAILED", "2m20s Resolved: web1 in shop up again",
			},
		},
		{
			rule:   "batches that have arrived are not repeated",
			fields: "batch = 1",
			script: func(r *rig) {
				r.respond = func(context.Context, notification) error {
					r.failWith(errUnreachable)
					return nil
				}
				r.open(serverDown("shop", 1), serverDown("shop", 2))
				r.runUntil(15 * time.Second)
				r.failWith(nil)
			},
			want: []string{"10s" + down, "10s web2 in shop down: refused FAILED", "20s web2 in shop down: refused"},
		},
		{
			rule: "a critical problem preempts a warning that gets no response",
			script: func(r *rig) {
				r.respond = func(ctx context.Context, m notification) error {
					r.failWith(nil)
					r.open(serverDown("shop", 1), serviceDown("shop"))
					return hang(ctx, m)
				}
				r.open(serverDown("shop", 1))
			},
			want: []string{"10s" + down + " FAILED", "20s" + outage},
		},
	})
}

func TestARejectedMessageDelaysNothingElse(t *testing.T) {
	runScenarios(t, []scenario{
		{
			rule: "it is split, and the offending problem is shortened",
			script: func(r *rig) {
				poisoned := serverDown("shop", 2)
				poisoned.Evidence = "poison"
				r.rejectText("poison")
				r.open(serverDown("shop", 1), poisoned)
			},
			want: []string{
				"10s web1 in shop down: refused FAILED",
				"10s web1 in shop down: refused",
				"10s web2 in shop down: poison FAILED",
				"10s web2 in shop: server-down (shortened)",
			},
		},
		{
			rule: "a note is dropped after three attempts",
			script: func(r *rig) {
				r.rejectText("poison")
				r.notifier.Add("poison")
				r.runUntil(2 * time.Minute)
				r.notifier.Add("harmless")
			},
			want: []string{"10s poison FAILED", "40s poison FAILED", "1m10s poison FAILED", "2m10s harmless"},
		},
		{
			rule: "a dropped problem is neither sent again nor resolved",
			script: func(r *rig) {
				r.rejectText("web1")
				r.open(serverDown("shop", 1))
				r.runUntil(2 * time.Minute)
				r.transcript = nil
				r.notifier.Add("harmless")
				r.runUntil(4 * time.Minute)
				r.open()
			},
			want: []string{"2m10s harmless"},
		},
	})
}

func TestAReceiverThatRejectsEverythingCountsAsFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.load("")
		r.failWith(errBadRequest)
		for number := range maxLines {
			r.notifier.Add(fmt.Sprint("note ", number))
		}

		r.runUntil(15 * time.Second)

		if got, want := len(r.transcript), maxRejectionsInARow+1; got != want {
			t.Errorf("got %d attempts, want %d", got, want)
		}
		wantError(t, r.runErr, "status 400; will retry")
	})
}

func TestAFailureIsReturnedUntilADeliverySucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.load("")
		r.respond = hang

		r.open(serverDown("shop", 1))
		r.runUntil(15 * time.Second)
		wantError(t, r.runErr, "the receiver did not respond within 30s; will retry")

		r.open()
		r.load("")
		r.runUntil(2 * time.Minute)
		wantError(t, r.runErr, "this remains a problem until a message or a test is delivered")

		r.notifier.NoteTest()
		r.runUntil(3 * time.Minute)
		wantError(t, r.runErr, "")
	})
}

func TestRetryAfterIsANumberOrADate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in := func(d time.Duration) string { return time.Now().Add(d).UTC().Format(http.TimeFormat) }
		for value, want := range map[string]time.Duration{
			"":                0,
			"soon":            0,
			"90":              90 * time.Second,
			"99999999999":     time.Hour,
			in(time.Minute):   time.Minute,
			in(-time.Minute):  0,
			in(2 * time.Hour): time.Hour,
		} {
			if got := parseRetryAfter(value); got != want {
				t.Errorf("%q: got %v, want %v", value, got, want)
			}
		}
	})
}

func TestOnlySomeErrorsBlameTheContent(t *testing.T) {
	for _, tt := range []struct {
		err  error
		want bool
	}{
		{errMailRejected, true},
		{&statusError{status: http.StatusRequestEntityTooLarge}, true},
		{&statusError{status: http.StatusUnprocessableEntity}, true},
		{&statusError{status: http.StatusBadRequest, retryAfter: time.Second}, false},
		{&statusError{status: http.StatusUnauthorized}, false},
		{errUnreachable, false},
	} {
		if got := isContentRejection(tt.err); got != tt.want {
			t.Errorf("%v: got %v, want %v", tt.err, got, tt.want)
		}
	}
}
