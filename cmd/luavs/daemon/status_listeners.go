package daemon

import (
	"net/netip"

	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/ipvs/hostcheck"
)

// addListenerHints adds a hint to a virtual server for each real server in rotation that runs on the director itself,
// if nothing listens where its packets arrive.
func addListenerHints(s *status.ServiceStatus, sockets hostcheck.Sockets) {
	if s.Monitor {
		return
	}
	for _, member := range s.View.Serving() {
		if member.Weight == 0 {
			continue
		}
		if missing, isMissing := sockets.FindMissing(s.View.Spec.ServiceKey, member); isMissing {
			s.Hint = phrase.JoinNonEmpty("; ", s.Hint, missing.Hint())
		}
	}
}

// loopHint returns a hint if a real server is the proxy's own listener, which then also answers its checks.
func loopHint(s *status.ServiceStatus) string {
	if s.Proxy == nil || !s.Proxy.Itself.IsValid() {
		return ""
	}
	return "the server " + s.Proxy.Itself.String() + " is the proxy itself, so it gets no clients whatever its check says; give it another port"
}

// otherFamilyHint returns a hint if the proxy serves a virtual server at the wildcard of the other address family. That
// is no problem, because it is a way to give IPv6 clients a site that has only IPv4, or the reverse.
func otherFamilyHint(s *status.ServiceStatus) string {
	const cure = "; to serve both families, omit the flag and use 0.0.0.0 and [::] as the VIPs"
	at, err := netip.ParseAddrPort(s.ServedAt)
	isIPv4 := s.View.Spec.Addr.Addr().Is4()
	switch {
	case err != nil, !at.Addr().IsUnspecified(), at.Addr().Is4() == isIPv4:
		return ""
	case isIPv4:
		return "the proxy gets no IPv4 clients, because --proxy-listen :: accepts only IPv6" + cure
	}
	return "the proxy gets no IPv6 clients, because --proxy-listen 0.0.0.0 accepts only IPv4" + cure
}
