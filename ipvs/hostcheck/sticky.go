package hostcheck

import "luavs/ipvs"

// These IPVS schedulers send a client to the same server each time, until that server is unavailable or full.
const (
	sourceHashing = "sh"
	maglevHashing = "mh"
	failover      = "fo"
	overflow      = "ovf"
)

// hashPortFlag is the scheduler flag that ipvsadm calls sh-port or mh-port.
const hashPortFlag = ipvs.SchedFlag2

// HasStickyClients reports whether it matters to the clients of a service which server they reach. Another server may
// lack their sessions, or be a standby.
func HasStickyClients(s ipvs.Service) bool {
	if s.Persistence > 0 {
		return true
	}
	switch s.Scheduler {
	case sourceHashing, maglevHashing:
		// If the client's port is hashed too, each of its connections may reach another server anyway.
		return s.SchedFlags&hashPortFlag == 0
	case failover, overflow:
		return true
	default:
		return false
	}
}
