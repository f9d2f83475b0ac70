package observe

import "luavs/ipvs"

// The schedulers that send a client to the same server each time.
const (
	sourceHashing = "sh"
	maglevHashing = "mh"
	failover      = "fo"
	overflow      = "ovf"
)

// hashesPort is the scheduler flag sh-port or mh-port.
const hashesPort = ipvs.SchedFlag2

// hasStickyClients reports whether it matters to the clients of a service which server they reach. Another one may
// lack their sessions, or be a standby.
func hasStickyClients(s ipvs.Service) bool {
	switch {
	case s.Persistence > 0:
		return true
	case s.Scheduler == sourceHashing, s.Scheduler == maglevHashing:
		return s.SchedFlags&hashesPort == 0 // with it, each connection may go elsewhere anyway
	}
	return s.Scheduler == failover || s.Scheduler == overflow
}
