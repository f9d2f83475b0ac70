package roster

import (
	"cmp"
	"slices"

	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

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
