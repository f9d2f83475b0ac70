package rotation

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/hint"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
	"luavs/ipvs"
)

// A Service is what the rules know of a virtual server. They change none of it.
type Service struct {
	Decl    *model.Service
	Servers server.List
	Removed map[netip.AddrPort]*server.Server // servers that stay in rotation until the next decision applies
	Sysctls hint.Sysctls
	Now     time.Time

	// Of the decisions so far.
	Members   []ipvs.Destination // sorted by address
	Initial   []ipvs.Destination // in rotation when the kernel was first read; until the first decision
	Quorum    model.Quorum
	Settled   bool // the first one was made
	Exclusive bool // see [model.Decision]
	Leaving   bool // the service is no longer declared

	// ExpectsServers reports whether a decision may still wait for the checks of new servers. Nil: it may not.
	ExpectsServers func() bool

	// Of the kernel.
	Actual   *ipvs.Entry // nil: it does not have the service
	Applied  *ipvs.Entry // see [plan.Wish]
	Draining []model.Drain
	Step     plan.ChangeStep
	Rejected bool // it has rejected the last change

	// BackupAt has the addresses of this host if it is a VRRP backup for the VIP, and is nil otherwise.
	BackupAt map[netip.Addr]bool
}

// ServerOrRemoved returns the server with an address, which may be one that was removed and is still in
// rotation, or nil.
func (s Service) ServerOrRemoved(addr netip.AddrPort) *server.Server {
	return cmp.Or(s.Servers.Find(addr), s.Removed[addr])
}

// isDown reports whether a server is known to be down, or was when it was removed.
func (s Service) isDown(addr netip.AddrPort) bool {
	srv := s.ServerOrRemoved(addr)
	return srv != nil && srv.Health() == health.StateDown
}

// hasServer reports whether some members give clients to a server, and not only to a sorry server.
func (s Service) hasServer(members []ipvs.Destination) bool {
	return slices.ContainsFunc(members, func(d ipvs.Destination) bool { return d.Weight > 0 && s.ServerOrRemoved(d.Addr) != nil })
}

// finder returns a function that finds servers by address, for a rule that looks up many.
func (s Service) finder() func(netip.AddrPort) *server.Server {
	index := s.Servers.Index()
	return func(addr netip.AddrPort) *server.Server { return index.Find(0, addr) }
}
