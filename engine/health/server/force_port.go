package server

// If a separate health port refuses the checks of a forced server, either its agent is dead or the whole server refuses
// this director. Only the second is a reason for a failover, and the probe of the clients' port tells them apart.

// minRefusedProbes keeps a quick restart of the application from moving the VIP, even if its checks have a fall of 1.
const minRefusedProbes = 2

// mayHaveDeadAgent reports whether the server is forced, and looks dead because another port refuses a check.
func (srv *Server) mayHaveDeadAgent() bool {
	return srv.IsForced() && srv.isDeadBy(srv.isRefusedElsewhere)
}

// refusesForcedProbes reports whether the clients' port has refused as many probes as would take the checks down.
func (srv *Server) refusesForcedProbes() bool {
	needed := minRefusedProbes
	for _, c := range srv.decl.Checks {
		needed = max(needed, c.Limits.Fall)
	}
	return srv.IsForced() && int(srv.history.force.refusedProbes) >= needed
}

func (srv *Server) forgetRefusedProbes() {
	if srv.HasForce() && srv.history.force.refusedProbes > 0 {
		srv.history.force.refusedProbes = 0
		srv.DropView()
	}
}
