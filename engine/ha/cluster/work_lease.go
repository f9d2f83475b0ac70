package cluster

import (
	"sync"
	"time"
)

// This file times the records in which a director tells the others that it is running a job or a repair. Such a record
// counts only while it is renewed, so no crash or rollback can block that work for long.

const (
	// workLeaseTime is how long a lease is held after a renewal. Directors of all releases must agree on it.
	workLeaseTime = 15 * time.Second

	renewalInterval = workLeaseTime / 3
)

// IsLeaseHeld reports whether a lease still counts, given its last renewal by the clock of this director.
func IsLeaseHeld(renewed time.Time) bool { return time.Since(renewed).Abs() < workLeaseTime }

// KeepLease calls renew now, and then from another goroutine as often as a lease needs. No call follows once stop has
// returned.
func KeepLease(renew func()) (stop func()) {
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
