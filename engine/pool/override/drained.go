package override

import (
	"net/netip"

	"luavs/engine/ha/cluster"
	"luavs/engine/health/server"
)

// Drained returns the servers with an admin state whose drain has finished here, each with the revision of the commands that keep it
// out. It includes those that other directors drain and this one does not have.
func (sc *Service) Drained(servers server.List, hasFinished func(netip.AddrPort) bool) cluster.Revisions {
	drained := cluster.Revisions{}
	shared := sc.shared()
	if shared == nil {
		return drained
	}
	add := func(addr netip.AddrPort) {
		if hasFinished(addr) {
			drained[addr.String()] = sc.merged[addr.String()]
		}
	}
	for _, srv := range servers {
		if srv.IsTakenOut() {
			add(srv.Addr())
		}
	}
	for _, r := range sc.records {
		k := KeyOf(r)
		lacksServer := r.Idle || isAbsent(r)
		if k.Setting == AdminStates && lacksServer && shared.read(k).state == live {
			add(r.Server)
		}
	}
	return drained
}

// AddDrainedClosure adds to the result of [Service.Drained] that a closure has drained all servers here. The
// reports on single servers cannot show that, because the directors may list different ones.
func (sc *Service) AddDrainedClosure(drained cluster.Revisions) {
	if sc.shared() != nil {
		drained[AllServers.String()] = sc.merged[AllServers.String()]
	}
}
