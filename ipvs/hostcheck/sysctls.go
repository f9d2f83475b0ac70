package hostcheck

import (
	"os"
	"slices"
	"strings"

	"luavs/ipvs"
)

// Sysctls are those variables. The zero value has the defaults of the kernel.
type Sysctls struct {
	// ExpireTemplates is expire_quiescent_template: persistence leads no client to a server with
	// weight 0 (ip_vs_check_template in net/netfilter/ipvs/ip_vs_conn.c).
	ExpireTemplates bool

	// ExpireFlows is expire_nodest_conn: a packet to a removed server begins a new connection, and is
	// not dropped (ip_vs_in in net/netfilter/ipvs/ip_vs_core.c).
	ExpireFlows bool

	// Proxy is set if a process forwards, and not the kernel: it can reach a loopback address.
	Proxy bool
}

// A reader reads variables of net.ipv4.vs. Some kernels of the engine are readers.
type reader interface {
	Sysctl(name string) (string, error)
}

// ReadSysctls returns the variables of a kernel, such as an [ipvs.Client]. What it cannot read has its default.
func ReadSysctls(kernel any) Sysctls {
	k, ok := kernel.(reader)
	if !ok {
		return Sysctls{}
	}
	isSet := func(name string) bool {
		value, err := k.Sysctl(name)
		return err == nil && value != "0"
	}
	_, proxy := kernel.(interface{ Unsupported(ipvs.Change) error })
	return Sysctls{ExpireTemplates: isSet("expire_quiescent_template"), ExpireFlows: isSet("expire_nodest_conn"), Proxy: proxy}
}

// LocalSysctls returns the variables of this machine, for programs without access to its IPVS table.
func LocalSysctls() Sysctls { return ReadSysctls(files("/proc/sys/net/ipv4/vs/")) }

// files is a directory with one file for each variable.
type files string

func (f files) Sysctl(name string) (string, error) {
	text, err := os.ReadFile(string(f) + name)
	return strings.TrimSpace(string(text)), err
}

// ReturnsClients reports whether persistence leads the known clients of a server back to it while it
// has weight 0.
func (v Sysctls) ReturnsClients(s ipvs.Service) bool { return s.Persistence > 0 && !v.ExpireTemplates }

// RefusesClients reports whether the scheduler refuses clients whose server has weight 0.
func RefusesClients(s ipvs.Service) bool {
	switch s.Scheduler {
	case "dh":
		return true
	case "sh", "mh":
		return s.SchedFlags&ipvs.SchedFlag1 == 0
	}
	return false
}

// hasFlows reports whether clients may go on sending from the port of an old connection. Those of TCP
// connect again from another port.
func hasFlows(s ipvs.Service) bool {
	hasUDPFlows := s.Protocol == ipvs.UDP && !s.OnePacket
	return hasUDPFlows || s.Protocol == ipvs.SCTP
}

// KeepsClients reports whether there are clients of a server with weight 0 that go nowhere else. If it is
// down, they have no service until it is removed.
func (v Sysctls) KeepsClients(s ipvs.Service) bool {
	return v.ReturnsClients(s) || RefusesClients(s) || hasFlows(s)
}

// OfDrain says which clients are refused while a server has weight 0, and what to do; empty if none are. Clients that
// persistence returns to the server are served, and a drain may be meant to keep them.
func (v Sysctls) OfDrain(s ipvs.Service) string {
	switch {
	case !RefusesClients(s):
		return ""
	case s.Scheduler == "dh" && s.FWMark == 0: // lblc would hash the one VIP too.
		return "dh refuses the clients of a draining server; the scheduler mh sends them elsewhere"
	case s.Scheduler == "dh":
		return "dh refuses the clients of a draining server; the scheduler lblc sends them elsewhere"
	}
	return s.Scheduler + ` refuses the clients of a draining server; add "` + s.Scheduler + `-fallback" to scheduler_flags`
}

// OfRemoval says what happens to clients of a server that is removed at once, and what to do; empty if
// they go to another server.
func (v Sysctls) OfRemoval(s ipvs.Service) string {
	if v.ExpireFlows || !hasFlows(s) {
		return ""
	}
	return "clients that keep their port get no response for minutes after their server is removed; sysctl -w net.ipv4.vs.expire_nodest_conn=1 sends them elsewhere"
}

// OfConnections is OfRemoval for TCP, and for firewall marks, which may carry it. It applies to nearly every
// service, so it is only worth showing while a server with clients leaves.
func (v Sysctls) OfConnections(s ipvs.Service) string {
	if v.ExpireFlows || hasFlows(s) || s.Protocol == ipvs.UDP {
		return ""
	}
	return "clients of a removed server hang, even on new connections from the same port; sysctl -w net.ipv4.vs.expire_nodest_conn=1 sends them elsewhere"
}

// Of returns the hints that follow from the settings of a service alone.
func (v Sysctls) Of(s ipvs.Service) []string {
	return slices.DeleteFunc([]string{v.OfDrain(s), v.OfRemoval(s)}, func(text string) bool { return text == "" })
}
