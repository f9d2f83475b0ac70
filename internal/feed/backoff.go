package feed

import "time"

// A Backoff is a delay that doubles with each attempt, up to a limit. The caller counts the attempts.
type Backoff struct {
	First time.Duration
	Max   time.Duration // applies to First too
}

// Delay returns the delay after so many attempts in a row: none before the first, then First, twice that, and
// so on. It never overflows.
func (b Backoff) Delay(attempts int) time.Duration {
	if attempts < 1 {
		return 0
	}
	doublings := attempts - 1
	if b.First > b.Max>>doublings {
		return b.Max
	}
	return b.First << doublings
}
