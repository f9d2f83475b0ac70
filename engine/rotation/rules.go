package rotation

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/engine/pool/roster"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// Each rule reads a [Service], and passes a [Rotation] on to the next one. The rules of a stage are in the file that is
// named after it, except for paceWeights in pace.go.

// A Stage is a group of rules that run at the same point of the engine's cycle.
type Stage uint8

// The stages run in this order.
const (
	// Decide runs when the policy has made a decision.
	Decide Stage = iota

	// Admit runs whenever the members (the selected destinations) change. That also happens without a decision, for
	// example when an operator drains a server.
	Admit

	// Place runs before the kernel is updated, and computes the entry that the IPVS table should hold.
	Place

	// Arrange runs after the kernel has been updated.
	Arrange
)

// A rule is one step between the policy's decision and the kernel.
type rule struct {
	name  string
	stage Stage
	apply func(Service, Rotation) Rotation

	// explain describes what the rule has done to one address, or returns "" if the rule has left it alone. It is nil
	// for a rule that never overrides the policy.
	explain func(outcome) string

	// reason gets the text of explain in the status of a server. It is zero if the rule concerns no server, or if the
	// server's own state already says the same.
	reason reason.Reason
}

// rules lists all rules in the order in which they run. Each gets the result of the previous one, so a later rule
// overrides an earlier one. Each function says what its rule does, and why.
var rules = []rule{
	{name: "requested weight 0", stage: Decide, apply: restoreZeros, explain: explainZero},
	{name: "backup tiers", stage: Decide, apply: dropIdleBackups, explain: explainIdleBackup, reason: reason.IdleBackup},
	{name: "replacement", stage: Decide, apply: awaitReplacement, explain: explainReplacement, reason: reason.Replacement},
	{name: "weight zero", stage: Decide, apply: dropUnusableZeros, explain: explainUnusableZero, reason: reason.UnusableZero},
	{name: "sorry page", stage: Decide, apply: addSorryPage, explain: explainSorryPage},

	{name: "drains and maintenance", stage: Admit, apply: dropTakenOut, explain: explainAdminState},
	{name: "deselection", stage: Admit, apply: findDepartures, explain: explainDeparture, reason: reason.Finishing},

	{name: "suspects", stage: Place, apply: zeroSuspects, explain: explainSuspect},
	{name: "table entry", stage: Place, apply: makeEntry},
	{name: "max_change", stage: Place, apply: limitChange, explain: explainPostponed, reason: reason.Postponed},
	{name: "pace of weights", stage: Place, apply: paceWeights},
	{name: "rejected steps", stage: Place, apply: guardRemovals, explain: explainRejected, reason: reason.Rejected},

	{name: "VRRP pin", stage: Arrange, apply: pinLocalServer, explain: explainPin, reason: reason.Pinned},
	{name: "hash order", stage: Arrange, apply: allowSorting},
}

// Apply runs the rules of one stage.
func Apply(stage Stage, s Service, r Rotation) Rotation {
	for _, rule := range rules {
		if rule.stage == stage {
			r = rule.apply(s, r)
		}
	}
	return r
}

// ApplyAll runs all stages for a decision. It also returns the members after [Admit], which are those that the
// engine would store. They can differ from r.Members, because [Place] sets some weights to 0.
func ApplyAll(s Service, decision model.Decision) (r Rotation, members []ipvs.Destination) {
	r = Rotation{Members: decision.Members, Quorum: decision.Quorum}
	r = Apply(Decide, s, r)
	r = Apply(Admit, s, r)

	// The engine records the decision at this point, so the remaining stages must see it as the current one.
	s.Members = r.Members
	s.Settled = true

	r = Apply(Place, s, r)
	r = Apply(Arrange, s, r)
	return r, s.Members
}

// A Service is the input of the rules: a snapshot of one virtual server. The rules never modify it.
type Service struct {
	// Decl is the virtual server as the policy declares it.
	Decl *model.Service

	// Servers are its real servers, with their health.
	Servers server.List

	// Find returns the one of Servers that has an address, or nil. The rules call it for every member, so it must not
	// search the whole list.
	Find func(netip.AddrPort) *server.Server

	// Roster also has the servers that are no longer listed, but may still get clients.
	Roster *roster.Roster

	// Sysctls are the kernel settings that determine what happens to clients when their server leaves the rotation.
	Sysctls hostcheck.Sysctls

	// Now is needed only for the time window of the policy's max_change setting, and for the pace of weights.
	Now time.Time

	// WrittenAt is when LuaVS last changed the entry. It is zero if new weights must not wait.
	WrittenAt time.Time

	// Members are the destinations that are currently selected, sorted by address.
	Members []ipvs.Destination

	// Quorum says whether enough servers were up at the last decision.
	Quorum model.Quorum

	// Settled is true once the policy's first decision has been applied.
	Settled bool

	// Exclusive is true if the last decision forbids deselected servers to finish their connections, as is needed
	// for a database that must not have two writers.
	Exclusive bool

	// Leaving is true if the policy no longer declares the virtual server, so that it is being deleted.
	Leaving bool

	// ExpectsServers reports whether new servers are still being checked and are worth waiting for. If it is nil, no
	// decision waits.
	ExpectsServers func() bool

	// Actual is the entry that the kernel holds, or nil if it does not have the virtual server.
	Actual *ipvs.Entry

	// Applied is the entry that LuaVS last wrote. It differs from Actual if another program has changed the table.
	Applied *ipvs.Entry

	// Draining are the former members that stay in the table with weight 0 until their connections finish.
	Draining []model.Drain

	// Step records the removals that count towards max_change in the current time window.
	Step plan.ChangeStep

	// Rejected is true if the kernel has rejected the last change.
	Rejected bool

	// BackupAt has the addresses of this host while it is a VRRP backup for the virtual server's address. It is nil
	// otherwise.
	BackupAt map[netip.Addr]bool
}

// ServerOrRemoved returns the server with an address, even if it has been removed and is only still in rotation.
// It returns nil if the address does not belong to a server.
func (s Service) ServerOrRemoved(addr netip.AddrPort) *server.Server {
	return cmp.Or(s.Find(addr), s.Roster.FindRemoved(addr))
}

// isDown reports whether the server with an address is known to be down.
func (s Service) isDown(addr netip.AddrPort) bool {
	srv := s.ServerOrRemoved(addr)
	return srv != nil && srv.Health() == model.StateDown
}

// hasServer reports whether one of the members is a real server with a positive weight. A sorry server, which only
// stands in during an outage, does not count.
func (s Service) hasServer(members []ipvs.Destination) bool {
	return slices.ContainsFunc(members, func(d ipvs.Destination) bool {
		return d.Weight > 0 && s.ServerOrRemoved(d.Addr) != nil
	})
}

// hasServerUp reports whether one of the members has a positive weight, is up, and is not dead in spite of a force.
func (s Service) hasServerUp(members []ipvs.Destination) bool {
	return slices.ContainsFunc(members, func(d ipvs.Destination) bool {
		srv := s.Find(d.Addr)
		return d.Weight > 0 && srv != nil && srv.Health() == model.StateUp && !srv.Failed()
	})
}

// isTakenOut reports whether the server with an address is drained or in maintenance.
func (s Service) isTakenOut(addr netip.AddrPort) bool {
	srv := s.ServerOrRemoved(addr)
	return srv != nil && srv.IsTakenOut()
}

// mayServe reports whether a server is neither down nor drained nor in maintenance. That includes a server that has
// not been checked yet.
func mayServe(srv *server.Server) bool {
	return srv.Health() != model.StateDown && !srv.IsTakenOut()
}

// A Rotation starts as the policy's decision, and collects the results of the rules as it passes through them.
// Its slices may be shared with the caller, so a rule copies a slice before it modifies it.
type Rotation struct {
	// Members are the selected destinations with their weights, sorted by address.
	Members []ipvs.Destination

	// Quorum says whether enough servers are up. It is empty if neither the policy nor a rule has defined that.
	Quorum model.Quorum

	// Tier is the tier of the backup servers that get the clients, or 0 if no backups are needed. [Decide] sets it.
	Tier int

	// StandIns are the members that the decision would remove, but that stay until new servers have been checked.
	// [Decide] sets them.
	StandIns []ipvs.Destination

	// Departures are the destinations that were members before and no longer are. [Admit] sets them.
	Departures []Departure

	// Desired is the entry that the IPVS table should hold eventually, or nil if the virtual server should not exist.
	// It is the same pointer as [Service.Actual] if nothing has to change. [Place] sets it and the next five fields.
	Desired *ipvs.Entry

	// Entry is what the table should hold now: Desired, plus the servers whose removal is delayed by the policy's
	// max_change setting. It is [Service.Actual] while new weights wait.
	Entry *ipvs.Entry

	// Step is the new state of the max_change limit. The caller passes it back as [Service.Step].
	Step plan.ChangeStep

	// Paced is true if the change is one of weights that can wait, whether or not they still do.
	Paced bool

	// WeightsDue is when the new weights in Desired are to be written. It is zero unless they wait.
	WeightsDue time.Time

	// Guarded are the sorted addresses that Entry takes out of rotation although they may be healthy. See
	// [Rotation.MustWait].
	Guarded []netip.AddrPort

	// Pin is the destination that must get all new connections, or zero if there is none. [Arrange] sets it.
	Pin ipvs.Destination

	// MaySort is true if it is safe to reorder the destinations in the kernel now. [Arrange] sets it.
	MaySort bool
}

// Waits reports whether the decision has been set aside until new servers have been checked.
func (r Rotation) Waits() bool { return len(r.StandIns) > 0 }

// MustWait reports whether a removal has to be deferred if the kernel has rejected a new server or a higher weight.
// Removing a healthy server whose replacement is missing could leave the virtual server without any working server.
func (r Rotation) MustWait(step plan.Step) bool {
	return plan.HasAddr(r.Guarded, step.Destination.Addr)
}
