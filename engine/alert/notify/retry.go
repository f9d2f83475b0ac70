package notify

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"luavs/internal/feed"
	"luavs/internal/textfmt"
)

const (
	// The delay after a failed delivery starts at firstRetryDelay, and doubles up to maxRetryDelay.
	firstRetryDelay = 10 * time.Second
	maxRetryDelay   = 5 * time.Minute

	// maxCriticalRetryDelay replaces maxRetryDelay while a critical problem is undelivered.
	maxCriticalRetryDelay = 30 * time.Second

	// maxRetryAfter limits how long a receiver can postpone messages with a Retry-After header.
	maxRetryAfter = time.Hour

	// A change that the receiver rejects even on its own and shortened is tried maxAttempts times, at intervals of
	// rejectionDelay.
	maxAttempts    = 3
	rejectionDelay = 30 * time.Second
)

// retry is the stage that decides when the next message may follow a delivery. It sends nothing itself: a later round
// builds the failed message again, from newer facts.
func (n *Notifier) retry(d *delivery) {
	n.attemptedUrgent = map[urgentKey]bool{}
	for _, urgent := range d.report.urgent {
		n.attemptedUrgent[urgent] = true
	}
	if d.delivered {
		n.nextMessageAt = time.Now().Add(n.settings.MinInterval)
	}

	n.resends = resends{rejectedAt: d.resendAt}
	if slices.ContainsFunc(d.unsettled(), n.attempts.isProbe) {
		n.resends.probesAt = time.Now().Add(rejectionDelay)
	}

	hasFailed := d.failure != nil
	if hasFailed {
		n.retries.admitsNews = d.admitsNews
	}
	switch {
	case hasFailed && d.withheldCritical:
		n.retries.fail(d.failure, min(n.longestDelay(), maxCriticalRetryDelay))
	case hasFailed:
		n.retries.fail(d.failure, n.longestDelay())
	case !d.stoppedEarly:
		n.retries = backoff{}
	case len(d.changes) == 0:
		// Nothing is left to retry, so the next run can end the backoff.
		n.retries.expedite()
	}

	// A refresh that stopped early has not repeated all problems, so it stays due.
	if d.report.isRefresh && !d.stoppedEarly {
		n.scheduleRefresh()
	}
}

// longestDelay returns the limit of the backoff. It is at most the refresh interval, so that a receiver that has
// restarted gets the open problems as soon as a refresh would have brought them.
func (n *Notifier) longestDelay() time.Duration {
	if n.settings.RefreshInterval > 0 {
		return min(n.settings.RefreshInterval, maxRetryDelay)
	}
	return maxRetryDelay
}

// resends has the due times of the rejected changes that have attempts left, and of the probes; see [attempts.isProbe].
// Each time is zero if no such change waits.
type resends struct{ rejectedAt, probesAt time.Time }

func hasCome(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }

// A backoff spaces out the attempts to deliver something. Its zero value means that nothing has failed.
type backoff struct {
	failures    int
	nextAttempt time.Time

	// notBefore is the earliest time that the receiver allows with Retry-After. Even urgent messages respect it.
	notBefore time.Time

	// admitsNews is true if the failure was a refusal of single messages, which delays only their own retries.
	admitsNews bool

	// err describes the last failure for the status.
	err error
}

// fail records a failed attempt. The next one is at most maxDelay away, unless the receiver asks for a longer delay.
func (b *backoff) fail(err error, maxDelay time.Duration) {
	b.failures++
	b.err = fmt.Errorf("%w; will retry", err)
	delay := feed.Backoff{First: firstRetryDelay, Max: maxDelay}.Delay(b.failures)

	if response, ok := errors.AsType[*statusError](err); ok {
		b.notBefore = time.Now().Add(response.retryAfter)
		if response.retryAfter > delay {
			delay = response.retryAfter
			shown := textfmt.ShortDuration(delay.Round(time.Second))
			b.err = fmt.Errorf("%w after %s, as the receiver asks", b.err, shown)
		}
	}
	b.nextAttempt = time.Now().Add(delay)
}

// expedite allows the next attempt as soon as the receiver does, and starts over with the shortest delay.
func (b *backoff) expedite() {
	b.failures = 0
	b.nextAttempt = b.notBefore
}

// admitNews allows an attempt for new messages if the failure does not concern them. The delays keep growing.
func (b *backoff) admitNews() {
	if b.admitsNews {
		b.nextAttempt = b.notBefore
	}
}

func (b *backoff) isWaiting() bool { return time.Now().Before(b.nextAttempt) }
