// Package lease times the records in which a director tells the others that it is running a job or a repair. Such a record
// counts only while it is renewed, so no crash or rollback can block that work for long.
package lease

import (
	"sync"
	"time"
)

const (
	// duration is how long a lease is held after a renewal. Directors of all releases must agree on it.
	duration = 15 * time.Second

	renewalInterval = duration / 3
)

// IsHeld reports whether a lease still counts, given its last renewal by the clock of this director.
func IsHeld(renewed time.Time) bool { return time.Since(renewed).Abs() < duration }

// Keep calls renew now, and then from another goroutine as often as a lease needs. No call follows once stop has returned.
func Keep(renew func()) (stop func()) {
	renew()

	var renewing sync.WaitGroup
	ended := make(chan struct{})
	renewing.Go(func() {
		for {
			select {
			case <-time.After(renewalInterval):
				renew()
			case <-ended:
				return
			}
		}
	})
	return func() {
		close(ended)
		renewing.Wait()
	}
}
