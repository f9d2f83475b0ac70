package observe

import "luavs/ipvs"

// hashesPort is the scheduler flag sh-port or mh-port.
const hashesPort = ipvs.SchedFlag2

// hasStickyClients reports whether it matters to the clients of a service which server they reach. Another one may
// lack their sessions, or be a standby.
func hasStickyClients(s ipvs.Service) bool {
	switch {
	case s.Persistence > 0:
		return true
	case s.Scheduler == "sh", s.Scheduler == "mh":
		return s.SchedFlags&hashesPort == 0 // with it, each connection may go elsewhere anyway
	}
	return s.Scheduler == "fo" || s.Scheduler == "ovf"
}
