package notify

import "time"

// This file asks the [peers] to deliver what this director cannot. Their [relay] acts on the requests.

// relayRequestFor returns the request that this director has made for a change, if any.
func (ps *peers) relayRequestFor(c change) (request sharedChange, exists bool) {
	for _, request := range ps.states.own().RelayRequests {
		if request.Alert.id() == c.id() {
			return request, true
		}
	}
	return sharedChange{}, false
}

// requestRelay asks the others to deliver some changes, the most urgent first, and withdraws all other requests.
func (ps *peers) requestRelay(changes []change, retryAfter time.Duration) {
	var requests []sharedChange
	for _, c := range changes {
		if c.relayed != nil || c.isOfflinePage || len(requests) == maxSharedChanges {
			continue
		}
		request := ps.stamped(c)
		request.RetryAfter = retryAfter
		request.IsRepeat = c.isRepeat
		// The others have already begun to wait for an earlier request, which they know by its stamp.
		earlier, exists := ps.relayRequestFor(c)
		if exists && !ps.log.covers(earlier) {
			request.Stamp = earlier.Stamp
		}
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
