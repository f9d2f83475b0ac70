package notify

import (
	"context"
	"net/textproto"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// These are reply codes of SMTP.
const (
	codeTryLater      = 450
	codeWrongPassword = 535
	codeNoSuchUser    = 550
)

// A mailRig is a rig whose notifier sends mail to ops and oncall. It takes the place of the mail server.
type mailRig struct {
	*rig

	// refusals has the reply code for each recipient that the server does not accept.
	refusals map[string]int

	// sessionErr makes each whole session fail, unless it is nil.
	sessionErr error

	// attempts counts how often each recipient was named, and inboxes has the texts that each has received.
	attempts map[string]int
	inboxes  map[string][]string
}

// withMailRig runs a test in virtual time, with a server that accepts ops and replies to oncall with the given code.
func withMailRig(t *testing.T, codeForOncall int, test func(*testing.T, *mailRig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &mailRig{
			rig:      newRig(t),
			refusals: map[string]int{"oncall": codeForOncall},
			attempts: map[string]int{},
			inboxes:  map[string][]string{},
		}
		r.reload()
		test(t, r)
	})
}

// reload replaces the notifier and its backlog by new ones, which know only what was saved.
func (r *mailRig) reload() {
	r.rig.reload()
	b := &backlog{notifier: r.notifier, recipients: []string{"ops", "oncall"}, sendTo: r.sendTo}
	r.notifier.sendToReceiver = b.send
	r.notifier.retryDeferred = b.retry
}

// sendTo returns what [Mail.send] would.
func (r *mailRig) sendTo(_ context.Context, recipients []string, m Message) error {
	if len(recipients) == 0 {
		r.t.Error("got a mail without recipients, want no session for it")
	}
	if r.sessionErr != nil {
		return r.sessionErr
	}

	refused := &refusedError{reasons: map[string]error{}}
	for _, to := range recipients {
		r.attempts[to]++
		if code, isRefused := r.refusals[to]; isRefused {
			refused.reasons[to] = &textproto.Error{Code: code}
			continue
		}
		r.inboxes[to] = append(r.inboxes[to], m.Text)
		refused.delivered = true
	}
	if len(refused.reasons) == 0 {
		return nil
	}
	return refused
}

// wantAttempts checks how often a recipient was named to the server.
func (r *mailRig) wantAttempts(to string, want int) {
	r.t.Helper()
	if got := r.attempts[to]; got != want {
		r.t.Errorf("got %d attempts for %s, want %d", got, to, want)
	}
}

// wantInbox checks the texts of all mails that a recipient has received.
func (r *mailRig) wantInbox(to string, want ...string) {
	r.t.Helper()
	if diff := cmp.Diff(want, r.inboxes[to]); diff != "" {
		r.t.Errorf("mails for %s (-want +got):\n%s", to, diff)
	}
}

func TestAMailThatAllRecipientsGetLeavesNothingToRetry(t *testing.T) {
	withMailRig(t, codeTryLater, func(t *testing.T, r *mailRig) {
		clear(r.refusals)

		r.notifier.Add("first")
		r.runUntil(15 * time.Second)

		wantError(t, r.runErr, "")
		r.wantInbox("ops", "first")
		r.wantInbox("oncall", "first")
	})
}

func TestOnlyADeferredRecipientIsRetried(t *testing.T) {
	withMailRig(t, codeTryLater, func(t *testing.T, r *mailRig) {
		r.notifier.Add("first")
		r.runUntil(time.Minute)

		wantError(t, r.runErr, "to oncall: 450")
		r.wantAttempts("oncall", 3)
		r.wantAttempts("ops", 1)
	})
}

func TestARefusedRecipientIsReportedAndNotRetried(t *testing.T) {
	withMailRig(t, codeNoSuchUser, func(t *testing.T, r *mailRig) {
		r.notifier.Add("first")
		r.runUntil(time.Minute)

		wantError(t, r.runErr, "mail was not delivered to oncall: 550")
		r.wantAttempts("oncall", 1)
		r.wantInbox("ops", "first")
	})
}

func TestAMailThatNoRecipientGetsIsRetriedAsAWhole(t *testing.T) {
	withMailRig(t, codeNoSuchUser, func(_ *testing.T, r *mailRig) {
		r.refusals["ops"] = codeNoSuchUser
		r.notifier.Add("first")
		r.runUntil(time.Minute)

		clear(r.refusals)
		r.runUntil(5 * time.Minute)

		r.wantInbox("ops", "first")
		r.wantInbox("oncall", "first")
	})
}

func TestDeferredMailsAreMergedAndSurviveAReloadAndAFailedLogin(t *testing.T) {
	withMailRig(t, codeTryLater, func(t *testing.T, r *mailRig) {
		r.notifier.Add("first")
		r.runUntil(time.Minute)
		r.notifier.Add("second")
		r.runUntil(2 * time.Minute)

		r.reload()
		r.sessionErr = &textproto.Error{Code: codeWrongPassword}
		r.runUntil(3 * time.Minute)
		wantError(t, r.runErr, "535")

		r.sessionErr = nil
		clear(r.refusals)
		r.runUntil(10 * time.Minute)
		wantError(t, r.runErr, "")
		r.wantInbox("ops", "first", "second")
		r.wantInbox("oncall", "second\n\nEarlier, not delivered in time:\nfirst")
	})
}

func TestNewMailJoinsTheBacklogIfAllRecipientsAreDeferred(t *testing.T) {
	const earlier = "\n\nEarlier, not delivered in time:\n"
	withMailRig(t, codeTryLater, func(_ *testing.T, r *mailRig) {
		r.notifier.Add("first")
		r.runUntil(time.Minute)

		r.refusals["ops"] = codeTryLater
		r.notifier.Add("second")
		r.runUntil(2 * time.Minute)
		r.notifier.Add("third")
		r.runUntil(3 * time.Minute)

		clear(r.refusals)
		r.runUntil(10 * time.Minute)

		r.wantInbox("ops", "first", "third"+earlier+"second")
		r.wantInbox("oncall", "third"+earlier+"second"+earlier+"first")
	})
}

func TestACriticalProblemEndsTheBackoffOfADeferredRecipient(t *testing.T) {
	withMailRig(t, codeTryLater, func(t *testing.T, r *mailRig) {
		// After the attempt at 2m40s, the next one is due at 5m20s.
		r.notifier.Add("first")
		r.runUntil(3 * time.Minute)

		clear(r.refusals)
		r.setOpen(serviceDown("shop"))
		r.runUntil(3*time.Minute + 15*time.Second)

		if got := r.inboxes["oncall"]; len(got) != 1 {
			t.Errorf("got the mails %q for oncall, want one", got)
		}
	})
}

func TestDeferredMailDoesNotExpireWhileItIsRetried(t *testing.T) {
	withMailRig(t, codeTryLater, func(_ *testing.T, r *mailRig) {
		r.notifier.Add("first")
		r.runForSixWeeks()

		r.reload()
		clear(r.refusals)
		r.runUntil(time.Minute)

		r.wantInbox("oncall", "first")
	})
}
