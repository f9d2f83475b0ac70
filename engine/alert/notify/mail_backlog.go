package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/textproto"
	"slices"
	"strings"

	"luavs/internal/textfmt"
)

// maxBacklog limits the text that waits for one recipient, in bytes.
const maxBacklog = 8 << 10

// A refusedError says which recipients a mail server has refused. All others have received the mail.
type refusedError struct {
	// reasons has the server's reply for each refused recipient.
	reasons map[string]error

	// delivered is true if at least one recipient has received the mail.
	delivered bool
}

func (e *refusedError) Error() string {
	var parts []string
	for _, to := range slices.Sorted(maps.Keys(e.reasons)) {
		parts = append(parts, fmt.Sprintf("to %s: %v", to, e.reasons[to]))
	}
	if e.delivered {
		return "delivered to some recipients, but not " + strings.Join(parts, "; ")
	}
	return strings.Join(parts, "; ")
}

// isPermanent reports whether a mail server has said that trying again is useless (RFC 5321, 4.2.1).
func isPermanent(err error) bool {
	reply, ok := errors.AsType[*textproto.Error](err)
	return ok && reply.Code/100 == 5
}

// A backlog keeps mail for the recipients that a server has deferred while it accepted others. The accepted recipients
// therefore neither wait nor get a mail twice. Only [Notifier.Run] uses it, so it needs no lock.
type backlog struct {
	notifier   *Notifier
	recipients []string
	sendTo     func(ctx context.Context, to []string, m Message) error

	// waiting has the deferred mail of each recipient. The first call of retry creates it, and Run calls retry before
	// it sends anything.
	waiting map[string]Message
	retries backoff

	// refused has the recipients that the server has refused permanently, until it accepts a later mail for them.
	refused map[string]error

	// saveErr says why the waiting mail could not be saved.
	saveErr error
}

// send delivers a message to each recipient, or keeps it for those that cannot get it now. If it returns an error, it
// has neither delivered nor kept anything, so the notifier can retry the whole message.
func (b *backlog) send(ctx context.Context, m Notification) error {
	// A mail client shows only the start of a subject, so the short form is used. The text has the details.
	m.Subject = cmp.Or(m.headline, m.Subject)
	if m.Kind == kindTest {
		return b.sendTo(ctx, b.recipients, m.Message)
	}

	// New mail must not overtake the backlog, or a resolution could arrive before its problem.
	ready := slices.DeleteFunc(slices.Clone(b.recipients), b.isWaiting)
	var err error
	if len(ready) > 0 {
		err = b.sendTo(ctx, ready, m.Message)
	}
	if err != nil && !b.isPartialFailure(err) {
		return err
	}

	for to, earlier := range b.waiting {
		b.waiting[to] = mergeMails(earlier, m.Message)
	}
	for _, to := range ready {
		b.recordOutcome(to, m.Message, reasonFor(to, err))
	}
	isFirstDeferral := len(b.waiting) > 0 && b.retries.err == nil
	if isFirstDeferral {
		b.retries.fail(err, maxRetryDelay)
	} else if m.beginsCriticalProblem() {
		b.retries.expedite()
	}
	b.save()
	return nil
}

// isPartialFailure reports whether the error of a mail leaves some recipient who has the mail, or who will get it from
// the backlog.
func (b *backlog) isPartialFailure(err error) bool {
	refusal, ok := errors.AsType[*refusedError](err)
	if !ok {
		return false
	}
	return refusal.delivered || len(b.waiting) > 0
}

// retry delivers the waiting mail if an attempt is due. It returns an error as long as any recipient lacks a mail.
func (b *backlog) retry(ctx context.Context) error {
	if b.waiting == nil {
		b.waiting = map[string]Message{}
		b.refused = map[string]error{}
	}
	if len(b.waiting) == 0 {
		// A delivery outlasts a reload, so the previous version of the policy may have saved mail since the last call.
		b.notifier.load(b.storeKey(), &b.waiting)
	}
	if len(b.waiting) > 0 && !b.retries.isWaiting() {
		b.sendWaiting(ctx)
	}

	failures := []error{b.retries.err, b.saveErr}
	if len(b.refused) > 0 {
		refusal := &refusedError{reasons: b.refused}
		failures = append(failures, fmt.Errorf("mail was not delivered %w; correct or remove the address", refusal))
	}
	return errors.Join(failures...)
}

// sendWaiting sends each recipient its waiting mail, and backs off if any mail is still left.
func (b *backlog) sendWaiting(ctx context.Context) {
	var failures []error
	for _, to := range slices.Sorted(maps.Keys(b.waiting)) {
		if ctx.Err() != nil {
			break
		}
		attempt, cancel := sendContext(ctx)
		err := b.sendTo(attempt, []string{to}, b.waiting[to])
		cancel()
		b.recordOutcome(to, b.waiting[to], reasonFor(to, err))
		if b.isWaiting(to) {
			failures = append(failures, err)
		}
	}
	if len(failures) > 0 {
		b.retries.fail(errors.Join(failures...), maxRetryDelay)
	} else {
		b.retries = backoff{}
	}
	b.save()
}

// reasonFor returns what the error of a mail means for one of its recipients.
func reasonFor(to string, err error) error {
	if refusal, ok := errors.AsType[*refusedError](err); ok {
		return refusal.reasons[to]
	}
	if err != nil {
		// Only the text of the error is kept, so that isPermanent finds no reply code in it. A 5xx reply for the whole
		// session, as for a wrong password, does not mean that this recipient no longer exists.
		return errors.New(err.Error())
	}
	return nil
}

// recordOutcome records what happened to a mail for one recipient. A nil reason means that it was delivered.
func (b *backlog) recordOutcome(to string, m Message, reason error) {
	delete(b.waiting, to)
	delete(b.refused, to)
	if isPermanent(reason) {
		b.refused[to] = reason
	} else if reason != nil {
		m.Text = textfmt.Shorten(m.Text, maxBacklog)
		b.waiting[to] = m
	}
}

func (b *backlog) isWaiting(to string) bool {
	_, waits := b.waiting[to]
	return waits
}

func (b *backlog) storeKey() string { return b.notifier.ownKey(backlogName) }

func (b *backlog) save() {
	if len(b.waiting) == 0 {
		b.notifier.deleteSaved(b.storeKey())
		b.saveErr = nil
		return
	}
	b.saveErr = b.notifier.save(b.storeKey(), b.waiting)
}

// mergeMails combines two mails into one. The newer text comes first, so that the size limit cuts off the oldest.
func mergeMails(earlier, later Message) Message {
	later.Text = textfmt.Shorten(later.Text+"\n\nEarlier, not delivered in time:\n"+earlier.Text, maxBacklog)
	return later
}
