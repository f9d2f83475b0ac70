package readiness

import (
	"crypto/sha256"
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status/assess"
	"luavs/ipvs/plan"
)

// Offer returns what the director would serve of a virtual server as master. The test isOwn selects its own addresses.
func (s *Service) Offer(holders assess.VIPHolders, isOwn func(netip.Addr) bool) cluster.OfferedService {
	addr := s.key().Addr.Addr()
	d := cluster.OfferedService{Name: s.Decl.Name, Addr: addr, CheckLag: s.longestTimeToFall()}
	d.Ability = s.offeredAbility()
	d.Servers, d.ServersOrSelf = s.serverDigests(isOwn)
	d.VIP = holders.VIPOf(addr)
	d.IsLocal = d.VIP == "" && isOwn(addr)

	// The sites that announce one address may well have their own servers.
	neverFailsOver := holders.Announces(addr) || addr.IsLoopback()
	d.IsExempt = neverFailsOver || slices.Contains(s.Decl.Silence, problem.PeerDiffers)
	return d
}

func (s *Service) offeredAbility() cluster.Ability {
	r := s.readiness()
	switch {
	case s.Checks.IsIsolated():
		return cluster.AbilityUndecided
	case r == lacksServerList:
		return cluster.AbilityFails
	case r == awaitsEvidence, !s.IsSettled:
		return cluster.AbilityUndecided
	case r == ready && s.hasNoWeight():
		return cluster.AbilityFails
	case r == ready:
		return cluster.AbilityServes
	}
	return cluster.AbilityFails
}

// hasNoWeight reports whether a service has servers, of which none is declared with a weight or has got one otherwise.
func (s *Service) hasNoWeight() bool {
	hasWeight := func(srv *server.Server) bool {
		member, _ := plan.Find(s.Members, srv.Addr())
		return srv.Declared().Destination.Weight > 0 || member.Weight > 0
	}
	return len(s.Servers) > 0 && !slices.ContainsFunc(s.Servers, hasWeight)
}

func (s *Service) longestTimeToFall() (longest time.Duration) {
	for _, srv := range s.Servers {
		for _, m := range srv.Checks() {
			longest = max(longest, m.TimeToFall())
		}
	}
	return longest
}

// serverDigests returns [cluster.Offer.Servers] and [cluster.Offer.ServersOrSelf]. They cover the servers to which the
// director's own files give a weight, because other sources may give each director a different list.
func (s *Service) serverDigests(isOwn func(netip.Addr) bool) (servers, serversOrSelf uint32) {
	for _, srv := range s.Servers {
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
func (s *Service) isFromFile(origin string) bool {
	isItsFile := func(d model.Discovery) bool { return d.IsFile && d.ID == origin }
	return origin == "" || slices.ContainsFunc(s.Decl.Sources, isItsFile)
}

// addressDigest must never change, because different releases compare sums of its results.
func addressDigest(addr netip.AddrPort) uint32 {
	// A zone is the name of an interface, which may differ between directors.
	withoutZone := netip.AddrPortFrom(addr.Addr().WithZone(""), addr.Port())
	sum := sha256.Sum256([]byte(withoutZone.String()))
	return binary.BigEndian.Uint32(sum[:])
}
