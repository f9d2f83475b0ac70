package notify

import (
	"context"
	"strings"
	"testing"
	"time"

	"luavs/engine/model/problem"
)

// rejectIf makes the receiver reject the content of some messages, and accept the others.
func (r *rig) rejectIf(isRejected func(Notification) bool) {
	r.respond = func(_ context.Context, m Notification) error {
		if isRejected(m) {
			return errBadRequest
		}
		return nil
	}
}

// rejectText makes the receiver reject each message that contains some text.
func (r *rig) rejectText(text string) {
	r.rejectIf(func(m Notification) bool { return strings.Contains(m.Text, text) })
}

// withEvidence returns a copy of a problem with other evidence.
func withEvidence(p problem.Problem, evidence string) problem.Problem {
	p.Evidence = evidence
	return p
}

func TestARejectedMessageDelaysNothingElse(t *testing.T) {
	runScenarios(t, []scenario{
		{
			rule: "the message is split, and the offending problem is shortened",
			script: func(r *rig) {
				r.rejectText("poison")
				r.setOpen(serverDown("shop", 1), withEvidence(serverDown("shop", 2), "poison"))
			},
			want: []string{
				"10s shop: 1 server down: refused; 1 server down: poison FAILED",
				"10s web1 in shop down: refused",
				"10s web2 in shop down: poison FAILED",
				"10s web2 in shop: server-down (shortened)",
			},
		},
		{
			rule:   "a message that is too long is sent in halves",
			fields: "batch = 10",
			script: func(r *rig) {
				r.rejectIf(func(m Notification) bool { return len(m.Alerts) > 2 })
				r.bench.Must(r.t, `note "a"; note "b"; note "c"; note "d"`)
			},
			want: []string{"10s a | b | c | d FAILED", "10s a | b", "10s c | d"},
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
			rule:   "a dropped note stays dropped if the receiver fails at the next message",
			fields: "batch = 1",
			script: func(r *rig) {
				r.rejectText("poison")
				r.notifier.Add("poison")
				r.runUntil(time.Minute + 5*time.Second)
				r.transcript = nil

				r.notifier.Add("harmless")
				r.respond = func(context.Context, Notification) error {
					r.failWith(errUnreachable)
					return errBadRequest
				}
				r.runUntil(time.Minute + 15*time.Second)
				r.acceptAll()
			},
			want: []string{"1m10s poison FAILED", "1m10s harmless FAILED", "1m20s harmless"},
		},
		{
			rule: "a dropped warning is neither sent again nor resolved",
			script: func(r *rig) {
				r.rejectText("web1")
				r.setOpen(serverDown("shop", 1))
				r.runUntil(2 * time.Minute)
				r.transcript = nil

				r.notifier.Add("harmless")
				r.runUntil(4 * time.Minute)
				r.endProblems()
			},
			want: []string{"2m10s harmless"},
		},
	})
}

func TestADroppedNoteIsLoggedAndCountsAsAFailureUntilTheNextDelivery(t *testing.T) {
	const dropped = `msg="notification rejected; dropped it"`
	for _, fields := range []string{"", "batch = 1", "batch = 10"} {
		t.Run(fields, func(t *testing.T) {
			withNotifier(t, fields, func(t *testing.T, r *rig) {
				r.rejectText("poison")
				r.notifier.Add("poison")
				r.notifier.Add("harmless")
				r.setOpen(serverDown("shop", 1))

				// The other alerts arrive immediately.
				r.runUntil(15 * time.Second)
				var alerts []Alert
				for _, m := range r.accepted {
					alerts = append(alerts, m.Alerts...)
				}
				if len(alerts) != 2 {
					t.Errorf("got the alerts %v, want the outage and the harmless note", alerts)
				}
				wantError(t, r.runErr, "status 400; will retry")

				// The note gets two more attempts.
				r.transcript = nil
				r.runUntil(3 * time.Minute)
				r.wantTranscript("40s poison FAILED", "1m10s poison FAILED")
				wantError(t, r.runErr, "status 400; this remains a problem")
				if got := strings.Count(r.bench.Logged.String(), dropped); got != 1 {
					t.Errorf("got %d log lines with %s, want 1", got, dropped)
				}

				// A reload does not bring the note back.
				r.transcript = nil
				r.reload()
				r.endProblems()
				r.runUntil(4 * time.Minute)
				r.wantTranscript("3m10s Resolved: web1 in shop up again")
				wantError(t, r.runErr, "")
			})
		})
	}
}

func TestAShortenedProblemIsLoggedAndCountsAsReported(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.rejectText("poison")

		r.setOpen(withEvidence(serverDown("shop", 1), "poison"))
		r.runUntil(time.Minute)
		r.endProblems()
		r.runUntil(2 * time.Minute)

		r.wantTranscript(
			"10s web1 in shop down: poison FAILED",
			"10s web1 in shop: server-down (shortened)",
			"1m10s Resolved: web1 in shop up again",
		)
		wantContains(t, r.bench.Logged.String(), "notification rejected; sent it shortened")
		wantError(t, r.runErr, "")
	})
}

func TestAShortenedResolutionStillSaysThatItIsOne(t *testing.T) {
	withNotifier(t, "batch = 1", func(_ *testing.T, r *rig) {
		r.rejectText("up again")

		r.setOpen(serverDown("shop", 1))
		r.runUntil(time.Minute)
		r.endProblems()
		r.runUntil(2 * time.Minute)

		r.wantTranscript(
			"10s web1 in shop down: refused",
			"1m10s Resolved: web1 in shop up again FAILED",
			"1m10s Resolved: web1 in shop: server-down (shortened)",
		)
	})
}

func TestAReceiverThatRejectsEverythingCountsAsFailed(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		r.failWith(errBadRequest)
		r.setOpen(serversDown(200)...)

		r.runUntil(15 * time.Second)

		if got, want := len(r.transcript), maxRejectionsInARow+1; got != want {
			t.Errorf("got %d attempts, want %d", got, want)
		}
		wantError(t, r.runErr, "status 400; will retry")
	})
}

func TestASkippedMessageIsSettledButNotDelivered(t *testing.T) {
	withNotifier(t, longPause, func(t *testing.T, r *rig) {
		r.failWith(errUnreachable)
		r.notifier.Add("hello")
		r.runUntil(15 * time.Second)

		r.failWith(ErrSkipped)
		r.runUntil(time.Minute)
		wantError(t, r.runErr, errUnreachable.Error())

		r.acceptAll()
		r.notifier.Add("no pause")
		r.runUntil(2 * time.Minute)
		wantError(t, r.runErr, "")
		r.wantTranscript("10s hello FAILED", "20s hello FAILED", "1m10s no pause")
	})
}
