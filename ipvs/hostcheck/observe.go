package hostcheck

import "luavs/ipvs"

// CanObserve reports whether a server of a service can be spared clients by weight 0, after its traffic has cast
// suspicion on it.
func CanObserve(s ipvs.Service) bool {
	mayBeTCP := s.Protocol == ipvs.TCP || s.FWMark != 0
	return mayBeTCP && !s.OnePacket && !RefusesClients(s)
}

// ObserveHint says why observe cannot help a service; empty if it can.
func ObserveHint(s ipvs.Service) string {
	switch {
	case CanObserve(s):
		return ""
	case RefusesClients(s):
		return "observe has no effect, because the scheduler " + s.Scheduler + " refuses the clients of a server with weight 0; use sh or mh with their fallback"
	}
	return "observe has no effect, because it watches only TCP connections; shorten the interval of the checks instead"
}
