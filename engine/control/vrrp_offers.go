package control

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status/assess"
	"luavs/ipvs"
)

// Offers returns what this director would serve as master, for the comparison with its peers.
func (e *Engine) Offers(ctx context.Context, vips []vrrp.Status) (cluster.Offers, error) {
	offers := cluster.Offers{Services: map[string]cluster.OfferedService{}}
	holders := assess.VIPHoldersOf(vips)
	err := e.readLoops(ctx, everyLoop, func(l policyLoop) {
		offers.HasNotifier = offers.HasNotifier || len(l.config.notifiers) > 0
		isOwn := addressTest(l.monitors.Machine)
		isIsolated := l.monitors.IsIsolated()
		for key, s := range l.services.declared {
			if key.IsMonitor() {
				continue
			}
			offered := s.offered(holders, isOwn)
			if isIsolated {
				offered.Ability = cluster.AbilityUndecided
			}
			offers.Services[key.String()] = offered
		}
	})
	return offers, err
}

func (s *service) offered(holders assess.VIPHolders, isOwn func(netip.Addr) bool) cluster.OfferedService {
	addr := s.key().Addr.Addr()
	d := cluster.OfferedService{Name: s.decl.Name, Addr: addr, CheckLag: s.longestTimeToFall()}
	d.Ability = s.ability()
	d.Servers, d.ServersOrSelf = s.serverDigests(isOwn)
	d.VIP = holders.VIPOf(addr)
	d.IsLocal = d.VIP == "" && isOwn(addr)

	// The sites that announce one address may well have their own servers.
	neverFailsOver := holders.Announces(addr) || addr.IsLoopback()
	d.IsExempt = neverFailsOver || slices.Contains(s.decl.Silence, problem.PeerDiffers)
	return d
}

func (s *service) ability() cluster.Ability {
	r := s.readiness()
	switch {
	case r == lacksServerList:
		return cluster.AbilityFails
	case r == awaitsEvidence, !s.isSettled():
		return cluster.AbilityUndecided
	case r == ready && s.hasNoWeight():
		return cluster.AbilityFails
	case r == ready:
		return cluster.AbilityServes
	}
	return cluster.AbilityFails
}

// hasNoWeight reports whether a service has servers, of which none is declared with a weight or has got one otherwise.
func (s *service) hasNoWeight() bool {
	servers := s.roster.Listed()
	isDeclaredWithWeight := func(srv *server.Server) bool { return hasWeight(srv.Declared().Destination) }
	isServing := func(d ipvs.Destination) bool { return hasWeight(d) && s.server(d.Addr) != nil }
	return len(servers) > 0 && !slices.ContainsFunc(servers, isDeclaredWithWeight) && !slices.ContainsFunc(s.members, isServing)
}

func (s *service) longestTimeToFall() (longest time.Duration) {
	for _, srv := range s.roster.Listed() {
		for _, m := range srv.Checks() {
			longest = max(longest, m.TimeToFall())
		}
	}
	return longest
}

// serverDigests returns [cluster.Offer.Servers] and [cluster.Offer.ServersOrSelf]. They cover the servers to which the
// director's own files give a weight, because other sources may give each director a different list.
func (s *service) serverDigests(isOwn func(netip.Addr) bool) (servers, serversOrSelf uint32) {
	for _, srv := range s.roster.Listed() {
		if srv.Declared().Destination.Weight == 0 || !s.isFromFile(srv.Origin()) {
			continue
		}
		addr := srv.Addr()
		digest := addressDigest(addr)
		servers += digest
		if isOwn(addr.Addr()) {
			digest = addressDigest(netip.AddrPortFrom(netip.IPv4Unspecified(), addr.Port()))
		}
		serversOrSelf += digest
	}
	return servers, serversOrSelf
}

// isFromFile reports whether the origin of a server is the policy or a source.file.
func (s *service) isFromFile(origin string) bool {
	isItsFile := func(d model.Discovery) bool { return d.IsFile && d.ID == origin }
	return origin == "" || slices.ContainsFunc(s.decl.Sources, isItsFile)
}

// addressDigest must never change, because different releases compare sums of its results.
func addressDigest(addr netip.AddrPort) uint32 {
	// A zone is the name of an interface, which may differ between directors.
	withoutZone := netip.AddrPortFrom(addr.Addr().WithZone(""), addr.Port())
	sum := sha256.Sum256([]byte(withoutZone.String()))
	return binary.BigEndian.Uint32(sum[:])
}
