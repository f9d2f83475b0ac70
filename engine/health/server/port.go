package server

import (
	"slices"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/ipvs"
)

// A separate health port can respond although the application has stopped. If no check is known to use the port of the
// clients, a probe therefore finds out whether that port refuses connections. Both fail_open and a force use it.

// StartPortProbe reports whether the caller should now run [model.Service.PortProbe], and then pass the result to
// [Server.PortProbed]. The argument says whether the virtual server has any use for failed servers at present.
func (srv *Server) StartPortProbe(needsFailedServers bool) bool {
	isNeededForForce := needsFailedServers && srv.mayHaveDeadAgent() && srv.hasUncheckedPort()
	if !isNeededForForce {
		// No further probe would notice that the port has reopened.
		srv.forgetRefusedProbes()
	}
	if srv.isProbingPort || srv.port == model.PortHidden || !srv.hasUncheckedPort() {
		return false
	}
	if srv.health == model.StateUp {
		srv.isProbingPort = !srv.isPortVisible()
	} else {
		dependsOnPort := srv.stillResponds || srv.port == model.PortClosed
		isNeededToFailOpen := needsFailedServers && dependsOnPort
		srv.isProbingPort = isNeededToFailOpen || isNeededForForce
	}
	return srv.isProbingPort
}

// PortProbed records the result of a probe. A timeout does not close the port, because a full listen queue causes one.
func (srv *Server) PortProbed(r check.Result) {
	srv.isProbingPort = false
	switch {
	case r.Outcome == check.Pass:
		srv.port = model.PortOpen
		srv.forgetRefusedProbes()
	case r.Outcome == check.Fail && !srv.isPortVisible():
		srv.port = model.PortHidden
	case isRefusal(r) && srv.mayHaveDeadAgent():
		srv.history.force.refusedProbes++
	case isRefusal(r) && srv.health == model.StateDown:
		srv.port = model.PortClosed
	}
}

// isPortVisible reports whether the port is known to accept the probe whenever it accepts clients. With direct routing
// or a tunnel, the application may listen only on the VIP, and a firewall mark may stand for UDP. One probe must then
// pass first.
func (srv *Server) isPortVisible() bool {
	isDestinationOfClients := srv.decl.Destination.Forward == ipvs.NAT && srv.service.Spec.Protocol == ipvs.TCP
	return isDestinationOfClients || srv.port == model.PortOpen || srv.port == model.PortClosed
}

// hasUncheckedPort reports whether fail_open or a force depends on a clients' port that no check is known to use.
func (srv *Server) hasUncheckedPort() bool {
	isForcedWithAgent := srv.HasForce() && slices.ContainsFunc(srv.decl.Checks, srv.connectsElsewhere)
	if srv.service.FailOpen != model.FailOpenAll && !isForcedWithAgent {
		return false
	}
	if srv.service.PortProbe == nil || srv.Addr().Port() == 0 || len(srv.checks) == 0 {
		return false
	}
	return !slices.ContainsFunc(srv.decl.Checks, func(c model.Check) bool { return srv.connectsToPort(c) || c.ViaService })
}

// connectsToPort reports whether a check uses the port of the clients. Only the checks that can run on demand are known
// to connect to their target.
func (srv *Server) connectsToPort(c model.Check) bool {
	return c.OnDemand && c.Target(srv.Addr()) == srv.Addr()
}

// connectsElsewhere reports whether a check names another address or port than that of the clients.
func (srv *Server) connectsElsewhere(c model.Check) bool { return c.Target(srv.Addr()) != srv.Addr() }

// updatePort forgets what the probes have found when the server comes up, since it may now listen elsewhere.
func (srv *Server) updatePort(before model.State) {
	if srv.port == model.PortUntested {
		return
	}
	hasComeUp := srv.health == model.StateUp && before != model.StateUp
	if hasComeUp || !srv.hasUncheckedPort() {
		srv.port = model.PortUntested
	}
}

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
