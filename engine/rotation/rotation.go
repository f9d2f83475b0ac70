package rotation

import (
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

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
