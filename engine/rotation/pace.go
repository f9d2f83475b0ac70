package rotation

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// At every change of a destination, the kernel's wrr returns to the first server of its list. If changes come about as
// often as connections, the last servers never get their turn. The rule in this file therefore collects new weights.

const (
	// turnsPerWrite is how many connections each server should get between two writes. A write costs a server at most
	// one turn, so this bounds the error at about one in eight.
	turnsPerWrite = 8

	// connectionsPerClient is an estimate. With persistence, only the first connection of a client takes a turn.
	connectionsPerClient = 10

	// maxWeightDelay limits how long new weights wait, however few clients there are.
	maxWeightDelay = 30 * time.Second
)

// RestartsRound reports whether a write to the table would now cost some servers their turn.
func (s Service) RestartsRound() bool {
	hasClients := s.Actual != nil && s.Actual.Stats.ConnectionRate > 0
	return hasClients && s.Decl.Spec.Scheduler == "wrr" && !s.Sysctls.Proxy
}

// paceWeights lets new weights wait until wrr has served a few rounds since the last write. A change that cannot wait
// takes them along.
func paceWeights(s Service, r Rotation) Rotation {
	needsRepair := s.Actual != s.Applied || s.Rejected
	if s.WrittenAt.IsZero() || needsRepair || !s.RestartsRound() {
		return r
	}
	r.Paced = onlyShiftsWeights(s.Actual, r.Entry)
	if !r.Paced {
		return r
	}

	due := s.WrittenAt.Add(weightDelay(s.Actual))
	if s.Now.Before(due) {
		r.Entry = s.Actual
		r.WeightsDue = due
	}
	return r
}

// weightDelay returns the time between two writes to an entry, whose rate of connections must not be 0.
func weightDelay(e *ipvs.Entry) time.Duration {
	connections := 0
	for _, d := range e.Destinations {
		if d.Weight > 0 {
			connections += turnsPerWrite
		}
	}
	if e.Persistence > 0 {
		connections *= connectionsPerClient
	}
	delay := time.Duration(connections) * time.Second / time.Duration(e.Stats.ConnectionRate)
	return min(delay, maxWeightDelay)
}

// onlyShiftsWeights reports whether two entries differ, but only in weights above 0, and no server loses half its
// weight relative to the others, as an overloaded one does.
func onlyShiftsWeights(have, want *ipvs.Entry) bool {
	if want == nil || plan.SameSettings(have, want) {
		return false
	}
	if want.Service != have.Service || len(want.Destinations) != len(have.Destinations) {
		return false
	}

	haveTotal, wantTotal := totalWeight(have), totalWeight(want)
	for i := range have.Destinations {
		before, after := have.Destinations[i].Destination, want.Destinations[i].Destination
		if !isSameButForWeight(before, after) {
			return false
		}
		isHalved := relativeWeight(after, wantTotal) <= relativeWeight(before, haveTotal)/2
		if before.Weight > 0 && isHalved {
			return false
		}
	}
	return true
}

// isSameButForWeight reports whether a destination keeps its other settings, and neither enters nor leaves rotation.
func isSameButForWeight(before, after ipvs.Destination) bool {
	if (before.Weight == 0) != (after.Weight == 0) {
		return false
	}
	before.Weight = after.Weight
	return before == after
}

// relativeWeight divides the weight of a destination by that of all others. It is infinite for the only server in
// rotation, which therefore always counts as halved: it has no turn to lose, so its weight need not wait.
func relativeWeight(d ipvs.Destination, total float64) float64 {
	weight := float64(d.Weight)
	return weight / (total - weight)
}

func totalWeight(e *ipvs.Entry) (total float64) {
	for _, d := range e.Destinations {
		total += float64(d.Weight)
	}
	return total
}

// delayedWeight explains a server whose new weight waits.
func (n Notes) delayedWeight(view *model.ServiceView, addr netip.AddrPort) reason.Reason {
	written := plan.DestinationAt(n.Lagging, addr)
	if written == nil || written.Weight == view.IntendedWeight(addr) {
		return reason.None
	}
	return reason.WeightDelay.With(fmt.Sprintf("IPVS still has weight %d", written.Weight))
}
