package mirror

import (
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
)

// The kernel's settings decide what becomes of the clients of a server that leaves.

// Hint returns advice for the operator about clients that get no service now, will lose it when the next server leaves,
// or may reach a different server through other directors. It returns "" if there is nothing to say.
func (e *Entry) Hint(decl *model.Service, members []ipvs.Destination, isDraining bool) string {
	spec := decl.Spec
	var all []string
	lacksWeight := func(d ipvs.Destination) bool { return d.Weight == 0 }
	hasWeightZero := isDraining || slices.ContainsFunc(members, lacksWeight)
	if text := e.Sysctls.OfDrain(spec); text != "" && hasWeightZero {
		all = append(all, text)
	}
	if text := e.Sysctls.OfRemoval(spec); text != "" {
		all = append(all, text)
	}
	if text := e.Sysctls.OfConnections(spec); text != "" && e.removals.affectClients(isDraining) {
		all = append(all, text)
	}
	if text := e.HashOrder.Hint(); text != "" {
		all = append(all, text)
	}
	if !e.Sysctls.Proxy {
		all = append(all, hostcheck.ServerHints(spec, slices.Concat(members, decl.SorryServers))...)
	}
	return strings.Join(all, "; ")
}

// SessionsHint says what an admin state means for sticky clients. It is empty if they fare as the operator must expect.
func (e *Entry) SessionsHint(decl *model.Service, m model.AdminState) string {
	returnsClients := e.Sysctls.ReturnsClients(decl.Spec)
	switch {
	case m.Sessions == returnsClients:
		return ""
	case returnsClients:
		return "persistence returns known clients to this server only until it is removed, at the latest when it has no open " +
			"connection; --sessions waits for them, and sysctl -w net.ipv4.vs.expire_quiescent_template=1 moves them immediately"
	case decl.Spec.Persistence == 0:
		return "--sessions has no effect in " + decl.Name + ", which has no persistence"
	case e.Sysctls.Proxy:
		return "--sessions needs IPVS; the built-in proxy moves the clients of a draining server with their next connection"
	}
	return "--sessions has no effect, because net.ipv4.vs.expire_quiescent_template=1 moves the clients of a draining server"
}

// strandedTimeout is how long clients can remain tied to a removed server: the kernel's default timeout for
// established TCP connections.
const strandedTimeout = 15 * time.Minute

// removals tracks whether clients of a service may still be tied to a server that has left it, so that idle and stable
// services get no hint about such clients.
type removals struct {
	hadClients bool
	// last is when a server was last removed from the kernel.
	last time.Time
}

// recordReading records whether a reading of the kernel shows that the service has had clients.
func (r *removals) recordReading(e *ipvs.Entry) {
	if e != nil && e.Stats.Connections > 0 {
		r.hadClients = true
	}
}

// recordChange records whether a change that was made in the kernel has removed a server.
func (r *removals) recordChange(before, after *ipvs.Entry) {
	if before != nil && after != nil && lacksServerOf(after, before) {
		r.last = time.Now()
	}
}

// lacksServerOf reports whether other has a destination that e does not have. Both must be sorted by address.
func lacksServerOf(e, other *ipvs.Entry) bool {
	wanted := other.Destinations
	for i := range e.Destinations {
		if len(wanted) > 0 && wanted[0].Addr == e.Destinations[i].Addr {
			wanted = wanted[1:]
		}
	}
	return len(wanted) > 0
}

// affectClients reports whether a service with clients has lost a server recently, or is about to.
func (r *removals) affectClients(isDraining bool) bool {
	if !r.hadClients {
		return false
	}
	return isDraining || time.Since(r.last) < strandedTimeout
}
