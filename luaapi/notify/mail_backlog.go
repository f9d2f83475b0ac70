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

	"luavs/checks/check"
)

// maxBacklog limits the text that waits for one recipient, in bytes.
const maxBacklog = 8 << 10

// A refusedError says which recipients a mail server has refused. All others have the mail.
type refusedError struct {
	reasons   map[string]error // by recipient
	delivered bool             // to anybody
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

// A backlog keeps mail for the recipients that a server has deferred while it accepted others, so that those
// neither wait nor get a mail twice. Only the notifier's Run uses it.
type backlog struct {
	notifier   *Notifier
	recipients []string
	sendTo     func(ctx context.Context, to []string, m Message) error

	waiting map[string]Message // by recipient; nil before the first retry
	retries backoff
	refused map[string]error // permanently, until a later mail is accepted
	unsaved error
}

// send delivers a message or keeps it for later, for each recipient. After an error, it has done neither for any.
func (b *backlog) send(ctx context.Context, m notice) error {
	m.Subject = cmp.Or(m.headline, m.Subject) // a list of mails shows little, and the text has the rest
	if m.Kind == testKind {
		return b.sendTo(ctx, b.recipients, m.Message)
	}
	// Mail does not overtake the backlog, or "resolved" could arrive before its problem.
	ready := slices.DeleteFunc(slices.Clone(b.recipients), b.isWaiting)
	var err error
	if len(ready) > 0 {
		err = b.sendTo(ctx, ready, m.Message)
	}
	refusal, isRefusal := errors.AsType[*refusedError](err)
	if err != nil && (!isRefusal || !refusal.delivered && len(b.waiting) == 0) {
		return err
	}
	for to, earlier := range b.waiting {
		b.waiting[to] = joined(earlier, m.Message)
	}
	for _, to := range ready {
		b.settle(to, m.Message, reasonFor(to, err))
	}
	if len(b.waiting) > 0 && b.retries.err == nil {
		b.retries.fail(err, lastRetry)
	} else if m.beginsCriticalProblem() {
		b.retries.hurry()
	}
	b.save()
	return nil
}

// retry delivers waiting mail if it is time. It returns why any recipient lacks a mail.
func (b *backlog) retry(ctx context.Context) error {
	if b.waiting == nil {
		b.waiting, b.refused = map[string]Message{}, map[string]error{}
	}
	if len(b.waiting) == 0 { // the previous version may have finished a delivery since the last look
		b.notifier.load(b.notifier.ownKey("backlog"), &b.waiting)
	}
	if len(b.waiting) > 0 && !b.retries.isWaiting() {
		b.sendWaiting(ctx)
	}
	failures := []error{b.retries.err, b.unsaved}
	if len(b.refused) > 0 {
		failures = append(failures, fmt.Errorf("mail was not delivered %w; correct or remove the address", &refusedError{reasons: b.refused}))
	}
	return errors.Join(failures...)
}

func (b *backlog) sendWaiting(ctx context.Context) {
	var failures []error
	for _, to := range slices.Sorted(maps.Keys(b.waiting)) {
		if ctx.Err() != nil {
			break
		}
		attempt, cancel := sendContext(ctx)
		err := b.sendTo(attempt, []string{to}, b.waiting[to])
		cancel()
		b.settle(to, b.waiting[to], reasonFor(to, err))
		if b.isWaiting(to) {
			failures = append(failures, err)
		}
	}
	if len(failures) > 0 {
		b.retries.fail(errors.Join(failures...), lastRetry)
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
		return errors.New(err.Error()) // even a 5xx, as for a wrong password, is not about the recipient
	}
	return nil
}

// settle records the outcome of a mail for one recipient.
func (b *backlog) settle(to string, m Message, reason error) {
	delete(b.waiting, to)
	delete(b.refused, to)
	if isPermanent(reason) {
		b.refused[to] = reason
	} else if reason != nil {
		m.Text = check.Shorten(m.Text, maxBacklog)
		b.waiting[to] = m
	}
}

func (b *backlog) isWaiting(to string) bool {
	_, waits := b.waiting[to]
	return waits
}

func (b *backlog) save() {
	b.unsaved = b.notifier.save(b.notifier.ownKey("backlog"), b.waiting, len(b.waiting) == 0)
}

// joined returns one mail for two. The newer text comes first, so that the limit cuts the oldest.
func joined(earlier, later Message) Message {
	later.Text = check.Shorten(later.Text+"\n\nEarlier, not delivered in time:\n"+earlier.Text, maxBacklog)
	return later
}
