package daemon

import (
	"luavs/engine/hint"
	"luavs/engine/status"
)

// addListenerHints adds a hint to a virtual server for each real server in rotation that runs on the director itself,
// if nothing listens where its connections arrive.
func addListenerHints(s *status.ServiceStatus, listeners hint.Listeners) {
	if s.Monitor {
		return
	}
	for _, member := range s.View.Serving() {
		if member.Weight > 0 {
			s.Hint = joinNonEmpty("; ", s.Hint, listeners.Of(s.View.Spec.ServiceKey, member.Addr, member.Forward))
		}
	}
}
