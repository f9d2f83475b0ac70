package control

import (
	"log/slog"
	"net/netip"
	"time"

	"luavs/engine/control/mirror"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/membership"
	"luavs/engine/pool/override"
	"luavs/engine/pool/roster"
	"luavs/engine/rotation"
	"luavs/engine/rotation/drain"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// A service is the state of one virtual server that the loop's policy declares, or has declared until recently. Only
// the loop uses it, except for cache. There may be thousands of services, so the small fields are grouped at the end to
// avoid padding.
type service struct {
	// env is all that the service may use of its loop.
	env *serviceEnv
	// decl is the declaration. A reload replaces it, but never changes it in place.
	decl *model.Service
	// roster has the servers, including removed ones that still get clients.
	roster roster.Roster
	// listed merges the declared, added and discovered servers, from which the roster is built.
	listed membership.List
	// entry is what the kernel holds.
	entry mirror.Entry

	// adminStates holds the drains and maintenance of each server; see admin_state.go. It is nil until the first one is set.
	adminStates map[netip.AddrPort]model.AdminStateSet
	// closure is nil unless the service is closed or reopening; see admin_state_closure.go.
	closure *closure
	// waiver is nil unless a drain is suspended because no other server can take the clients.
	waiver *waiver
	// commands is lent by the store for as long as the loop is responsible for the service. It is nil in a preview.
	commands *override.Service

	// lastGood is the last decision that the policy function made without an error, or nil. If the function has only
	// ever failed, it is the substitute that decideFallback has stored.
	lastGood *model.DecisionRecord
	// beforeStart is nil except for a while after a start with an empty table, or while admin states interrupt a quorum.
	beforeStart *rotation.PreviousState
	// decisionError says why the last call of the policy function failed. It is empty after a success.
	decisionError string
	// reason, remarks, roles and quorum are what the last decision has said about the service.
	reason  string
	remarks *remarks
	roles   *namedRoles
	quorum  model.Quorum
	doubts  rotation.Doubts
	waits   decisionWaits
	// failOpenWatch is nil until the first decision with fail_open or a forced server.
	failOpenWatch *failOpenWatch

	// members holds the destinations that are in rotation, sorted by address; see setMembers.
	members []ipvs.Destination
	// drains holds the destinations that are being removed. It is nil until the first drain.
	drains *drain.List
	// changeStep is the current step of max_change, or nil if the service has no such limit.
	changeStep *limitedChange

	// lastSaved is only set while the service is being removed. It is the state when the service was last declared.
	lastSaved *model.SavedService
	cache     viewCache
	history   status.Recorder

	pending pendingSteps
	phase   phase
	// removing is true once the service is no longer declared.
	removing bool
	// owned is true once this daemon owns the service. Until then it may turn out to be another program's.
	owned bool
	// deciding is true while the policy function is running.
	deciding bool
	// decisions counts the calls of the policy function that have returned. It wraps around.
	decisions uint8
	// exclusive is [model.Decision.Exclusive] of the last good decision.
	exclusive bool
	// noneCompetes is true while it is known that no server competes for writes, so that [service.hasOneWriter] need not
	// search them again for each forced server. It is false before the first search.
	noneCompetes bool
	// failingOpen is [model.Decision.FailingOpen] of the decision that applies.
	failingOpen bool
	// sorryServers knows whether the members only stand in for the servers during an outage.
	sorryServers rotation.SorryServers
	// quorumReported is true if the last decision has said whether the service has its quorum. It is a field of its own
	// because the saved state has it separately, as QuorumTold.
	quorumReported bool
	// stickyLogged is true once we have warned that persistence returns clients to draining servers.
	stickyLogged bool
	// standingID is zero until the service is first rated for VRRP.
	standingID vrrp.ServiceID
}

// A serviceEnv is the part of a loop that its services may use. Work that needs more, such as changing the kernel's
// table, saving state or looking up another service, belongs to the loop.
//
// Other goroutines may only use name and log. In a preview only name is set.
type serviceEnv struct {
	// name is the name of the policy.
	name    string
	log     *slog.Logger
	queue   schedule.Queue
	changes changeQueue
	events  eventLog
	// departed knows the names of the servers that have left. All loops share it.
	departed *roster.Departed
	// boot is [Options.Boot].
	boot string
	// readTable reads services from the kernel.
	readTable func(...ipvs.ServiceKey) (ipvs.Table, error)
	// pollDrains makes the loop read the connection counts of draining destinations, until none is left.
	pollDrains func(now time.Time)
}

// A phase says how far the loop has come with taking charge of a service.
//
//	unread ──the kernel is read──▶ starting ──first results──▶ checked ──the first decision──▶ settled
//	                     └──▶ foreign ──others have deleted it──▶ starting
//
// A reload takes a service from checked back to starting; see forgetAwaitedServers. A service that we have yet to create
// can become foreign in any phase, if another program creates it first; see isForeign.
//
// A service that is no longer declared keeps its phase while it is removed. If it is declared again while it drains,
// it continues as settled; see takeBack.
type phase uint8

const (
	// phaseUnread lasts until the service's entry has been read from the kernel.
	phaseUnread phase = iota
	// phaseForeign means that the entry belongs to another program, and is never changed.
	phaseForeign
	// phaseStarting waits for the first check results. Servers may enter the rotation, but only those that are taken out
	// or down leave it.
	phaseStarting
	// phaseChecked waits for the first decision.
	phaseChecked
	// phaseSettled is normal operation, in which each decision applies.
	phaseSettled
)

// enter sets the phase that follows from a reading of the kernel, and allows the checks of its servers to run.
func (s *service) enter(p phase) {
	s.phase = p
	for _, srv := range s.roster.All() {
		srv.SetReady()
	}
}

// isManaged reports whether the loop has taken charge of the service: it has looked the service up in the kernel's
// table, and has not found an entry that it must leave to another program.
func (s *service) isManaged() bool { return s.phase >= phaseStarting }

// isSettled reports whether the first decision was made.
func (s *service) isSettled() bool { return s.phase == phaseSettled }

func (s *service) key() ipvs.ServiceKey { return s.decl.Spec.ServiceKey }

// server returns the listed server with an address, or nil.
func (s *service) server(addr netip.AddrPort) *server.Server { return s.roster.FindListed(addr) }

// size estimates the cost of copying the service, in servers.
func (s *service) size() int { return 1 + len(s.roster.Listed()) }

// isRemoved reports whether a server is no longer listed, but has yet to leave.
func (s *service) isRemoved(addr netip.AddrPort) bool { return s.roster.FindRemoved(addr) != nil }
