package notify

import (
	"slices"
	"time"
)

// This file asks the [peers] to deliver what this director cannot. Their [relay] acts on the requests.

// relayRequestFor returns the request that this director has made for a change, if any. A waiting note counts as one, so
// that it keeps its stamp when its delivery fails.
func (ps *peers) relayRequestFor(c change) (request sharedChange, exists bool) {
	own := ps.states.own()
	for _, request := range slices.Concat(own.WaitingNotes, own.RelayRequests) {
		if request.Alert.id() == c.id() {
			return request, true
		}
	}
	return sharedChange{}, false
}

// request returns a change in the form in which the others are asked to deliver it. They may already be waiting for an
// earlier request, or be delivering it, so it keeps the stamp by which they know that.
func (ps *peers) request(c change) sharedChange {
	request := ps.stamped(c)
	earlier, exists := ps.relayRequestFor(c)
	if exists && !ps.log.covers(earlier) {
		request.Stamp = earlier.Stamp
	}
	return request
}

// requestRelay asks the others to deliver some changes, the most urgent first, and withdraws all other requests.
func (ps *peers) requestRelay(changes []change, retryAfter time.Duration) {
	var requests []sharedChange
	for _, c := range changes {
		if c.relayed != nil || c.isOfflinePage || len(requests) == maxSharedChanges {
			continue
		}
		request := ps.request(c)
		request.RetryAfter = retryAfter
		request.IsRepeat = c.isRepeat
		requests = append(requests, request)
	}
	next := ps.currentState()
	next.RelayRequests = requests
	ps.states.publish(next)
}

// wasRelayed reports whether another director has delivered a change of this one. An open problem is a change only if
// the notification log lacks it, or if a refresh repeats it.
func (ps *peers) wasRelayed(c change, refreshInterval time.Duration) bool {
	if c.isOpen {
		needsRelay := len(ps.states.own().RelayRequests) > 0
		return c.isRepeat && needsRelay && ps.log[c.Key].Stamp.isWithin(refreshInterval)
	}
	request, exists := ps.relayRequestFor(c)
	return exists && ps.log.covers(request)
}
