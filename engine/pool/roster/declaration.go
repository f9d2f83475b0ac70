package roster

import (
	"cmp"
	"net/netip"
	"slices"

	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
)

// A removed server that still gets clients outlives its declaration, because the next version of the policy does not
// mention it. This file rebuilds that declaration, with its checks, after a reload or a restart.

// Redeclaration returns the declaration with which a removed server continues after a reload.
func Redeclaration(service *model.Service, srv *server.Server) server.Declaration {
	saved := srv.Saved(nil)
	decl := *srv.Declared()
	decl.Tags = saved.Removed.Tags

	removed := removedServer{listing: *saved.Removed, savedChecks: saved.Checks, beforeReload: decl}
	donor := removed.findChecks(service)
	decl.Checks = donor.Checks
	decl.Rule = donor.Rule
	decl.Combiner = donor.Combiner
	return server.Declaration{Server: &decl, Origin: srv.Origin()}
}

// Former returns the declarations of the servers that are not listed, but may have been getting clients when the state
// was saved. The state may be nil.
func (r *Roster) Former(service *model.Service, saved *model.SavedService) (all []server.Declaration) {
	if saved == nil {
		return nil
	}
	postponed := cmp.Or(saved.Step, &model.SavedStep{}).Held
	isPostponed := map[netip.AddrPort]bool{}
	for _, addr := range postponed {
		isPostponed[addr] = true
	}

	// A drain without a deadline does not outlast the removal of its server.
	mayBeSticky := map[netip.AddrPort]bool{}
	for _, d := range saved.Drains {
		mayBeSticky[d.Addr] = service.Spec.Persistence > 0 && !d.Until.IsZero()
	}

	isSaved := map[netip.AddrPort]bool{}
	for _, srv := range saved.Servers {
		isSaved[srv.Addr] = true
		wasInUse := srv.Removed != nil || srv.Serves || isPostponed[srv.Addr] || mayBeSticky[srv.Addr]
		if wasInUse && r.Find(srv.Addr) == nil {
			all = append(all, savedDeclaration(service, srv))
		}
	}

	// Releases before 0.8.0 saved only the address of a server whose removal max_change had postponed. Such a server gets
	// the checks of its virtual server, unless it does not suit that any more.
	for _, addr := range postponed {
		if isSaved[addr] || r.Find(addr) != nil {
			continue
		}
		decl, err := service.Joining(model.DynamicServer{Addr: addr, Weight: savedWeight(saved, addr)})
		if err == nil {
			all = append(all, server.Declaration{Server: &decl})
		}
	}
	return all
}

// savedWeight returns the declared weight of an address, as far as a saved command knows it. Any other weight would
// look like an edit of the policy, and end that command.
func savedWeight(saved *model.SavedService, addr netip.AddrPort) int {
	const defaultWeight = 1
	for _, command := range cmp.Or(saved.Commands, &model.SavedOverrides{}).Records {
		if command.Server == addr && command.Declared != 0 {
			return command.Declared
		}
	}
	return defaultWeight
}

// savedDeclaration returns the declaration with which a removed server continues after a restart.
func savedDeclaration(service *model.Service, saved model.SavedServer) server.Declaration {
	// A server that was removed while LuaVS was stopped has no saved name or tags.
	listing := model.Added{DynamicServer: model.DynamicServer{Addr: saved.Addr, Name: saved.Addr.String(), Weight: saved.Declared}}
	if saved.Removed != nil {
		listing = *saved.Removed
	}

	decl := removedServer{listing: listing, savedChecks: saved.Checks}.findChecks(service)
	decl.Name = listing.Name
	decl.Tags = listing.Tags
	decl.Destination.Addr = saved.Addr
	decl.Destination.Weight = saved.Declared
	decl.Drain = max(saved.Drain, service.Drain)
	return server.Declaration{Server: &decl, Origin: listing.Origin}
}

// Only the identity of a health check is saved, and a check in Lua ends with its policy. A removed server therefore
// borrows its checks from a declaration that has the same ones. Other checks would say nothing about it.

// A removedServer is what is known about a server that the policy no longer has.
type removedServer struct {
	// listing says how it last belonged to its virtual server.
	listing model.Added

	savedChecks []model.SavedCheck

	// beforeReload is its declaration in the replaced policy. It is zero after a restart.
	beforeReload model.Server
}

// findChecks returns a declaration whose checks the server can borrow, or one without checks if there is none.
func (s removedServer) findChecks(service *model.Service) model.Server {
	// An added or discovered server follows the checks of its virtual server, even if they have been edited.
	isDynamic := s.listing.Origin != ""
	defaults, err := service.Joining(s.listing.DynamicServer)
	usesDefaults := isDynamic || s.hadChecksOf(defaults)
	if err == nil && usesDefaults {
		return defaults
	}

	// The server has declared checks of its own.
	if s.canBorrowFrom(s.beforeReload) {
		return s.beforeReload
	}
	for _, neighbour := range service.Servers {
		if s.canBorrowFrom(neighbour) {
			return neighbour
		}
	}
	return model.Server{}
}

func (s removedServer) hadChecksOf(decl model.Server) bool { return HasChecks(decl, s.savedChecks) }

// HasChecks reports whether a declaration has the checks that a server was saved with.
func HasChecks(decl model.Server, checks []model.SavedCheck) bool {
	return slices.EqualFunc(decl.Checks, checks, func(c model.Check, saved model.SavedCheck) bool {
		return cmp.Or(monitor.HistoryKey(&c), c.ID) == saved.ID
	})
}

func (s removedServer) canBorrowFrom(decl model.Server) bool {
	return IsPortable(decl) && s.hadChecksOf(decl)
}

// IsPortable reports whether the checks of a declaration work for any server, and after their policy has been replaced.
func IsPortable(decl model.Server) bool {
	return decl.Combiner == nil && !slices.ContainsFunc(decl.Checks, isTiedToDeclaration)
}

// isTiedToDeclaration reports whether a check may need more than the address of a server, such as its policy's code.
func isTiedToDeclaration(c model.Check) bool {
	_, awaitsReports := c.Probe.(model.PassiveCheck)
	needsOnlyAddress := c.Shared || c.ViaService || awaitsReports
	return !needsOnlyAddress || c.Evaluator != nil
}
