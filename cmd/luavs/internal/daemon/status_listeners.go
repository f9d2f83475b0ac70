package daemon

import (
	"net/netip"

	"luavs/engine/hint"
	"luavs/engine/status"
	"luavs/ipvs"
)

// addListenerHints adds a hint to a virtual server for each real server in rotation that runs on the director itself,
// if nothing listens where its connections arrive.
func addListenerHints(s *status.ServiceStatus, listeners hint.Listeners) {
	key, err := ipvs.ParseServiceKey(s.Service)
	if err != nil || s.Monitor {
		return
	}
	for _, member := range s.Members {
		if member.Weight == 0 {
			continue
		}
		addr, err := netip.ParseAddrPort(member.Addr)
		if err != nil {
			continue
		}
		forward, err := ipvs.ParseForwardMethod(member.Forward)
		if err != nil {
			continue
		}
		s.Hint = joinNonEmpty("; ", s.Hint, listeners.Of(key, addr, forward))
	}
}
