package server

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/reason"
)

// SetWeight sets the configured weight, and recomputes the effective weight from it.
func (srv *Server) SetWeight(weight int, now time.Time) {
	srv.weight = int32(weight)
	srv.updateWeight(now)
	srv.DropView()
}

// SetZeroedByOperator says whether an operator has set the weight to 0. The next [Server.SetWeight] applies that.
func (srv *Server) SetZeroedByOperator(isZeroed bool) (hasChanged bool) {
	hasChanged = srv.isZeroedByOperator != isZeroed
	srv.isZeroedByOperator = isZeroed
	return hasChanged
}

// IsZeroed reports whether an operator or an agent has asked for no new clients, which outweighs any computed weight.
func (srv *Server) IsZeroed() bool { return srv.isZeroed }

// Advice returns the adjustments of the weight that the server's checks and its Combiner currently ask for. It is
// called at every update, so it allocates nothing in the usual case that there are none.
func (srv *Server) Advice() []check.Advice {
	var all []check.Advice
	for _, m := range srv.checks {
		if advice := m.Advice(); advice.Kind != check.NoAdvice {
			all = append(all, advice)
		}
	}
	if c := srv.combined; c != nil && c.advice.Kind != check.NoAdvice {
		all = append(all, c.advice)
	}
	return all
}

// updateWeight computes the effective weight from the configured weight, the advice of the checks and the slow start.
func (srv *Server) updateWeight(now time.Time) {
	sum := model.NewWeightSum(srv.Weight())
	isDrainAdvised := false
	for _, advice := range srv.Advice() {
		sum.Add(advice)
		isDrainAdvised = isDrainAdvised || advice.IsDrain
	}

	// Weight 0 is one more way in which checks keep a server out, so a force overrules it.
	if srv.IsForced() && sum.Weight() == 0 {
		sum = model.NewWeightSum(srv.Weight())
		isDrainAdvised = false
	}
	srv.isZeroed = srv.isZeroedByOperator || isDrainAdvised
	if srv.isZeroed {
		sum = model.NewWeightSum(0)
	}

	weight := sum.Weight()
	if r := srv.recovery; r != nil {
		r.fullWeight = weight
		sum.Scale *= r.advanceSlowStart(srv.decl.SlowStart, now)
		weight = sum.Weight()
		r.lowersWeight = weight < r.fullWeight
	}

	// See [Server.AwaitRegistry] for why a starting server has no weight.
	if srv.registry.isStarting() {
		weight = 0
	}

	if weight != srv.effectiveWeight {
		srv.effectiveWeight = weight
		srv.DropView()
	}
	srv.updateImpairment(now)
}

// reweighting relies on commands and reloads to have updated the weight before the snapshot.
func (srv *Server) reweighting(before snapshot) reason.WeightCause {
	staysUp := before.state == model.StateUp && srv.state == model.StateUp
	switch {
	case !staysUp, before.isStarting, srv.effectiveWeight == before.effectiveWeight:
		return reason.NoWeightCause
	case srv.fullWeight() != before.fullWeight:
		return reason.ByAdvice
	case srv.IsRamping():
		return reason.BySlowStartStep
	}
	return reason.BySlowStartEnd
}

// fullWeight returns the effective weight apart from a slow start.
func (srv *Server) fullWeight() int {
	if srv.IsRamping() {
		return srv.recovery.fullWeight
	}
	return srv.effectiveWeight
}

// IsRamping reports whether a slow start lowers the weight.
func (srv *Server) IsRamping() bool { return srv.recovery != nil && srv.recovery.lowersWeight }

// advanceSlowStart returns the fraction of its weight that the server has at now, during a slow start of the given
// length. It ends the slow start when the fraction reaches 1.
func (r *recovery) advanceSlowStart(length time.Duration, now time.Time) float64 {
	if !r.isInSlowStart() {
		return 1
	}
	fraction := model.SlowStart(length, now.Sub(r.slowStartSince))
	if fraction == 1 {
		r.slowStartSince = time.Time{}
	}
	return fraction
}

// Suspension says since when and why passive health checks suspect the server, and is zero if they do not. A suspect
// server has weight 0 in the kernel, but that does not change the weights that this package computes.
func (srv *Server) Suspension() model.Suspension {
	if srv.suspension == nil {
		return model.Suspension{}
	}
	return *srv.suspension
}

// SetSuspension records that the server is suspect. A suspension without a reason clears that.
func (srv *Server) SetSuspension(s model.Suspension) {
	srv.suspension = nil
	if s.Reason != "" {
		srv.suspension = new(s)
	}
	srv.DropView()
}
