package server

import (
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
)

// SetWeight sets the configured weight, from which the effective one follows.
func (srv *Server) SetWeight(weight int, now time.Time) {
	srv.weight, srv.view = weight, nil
	srv.updateWeight(now)
}

// Advice returns the adjustments of the weight that its checks make now. Without any, it allocates nothing.
func (srv *Server) Advice() (all []checks.Advice) {
	add := func(advice checks.Advice) {
		if advice.Kind != checks.NoAdvice {
			all = append(all, advice)
		}
	}
	for _, m := range srv.checks {
		add(m.Advice())
	}
	if c := srv.combined; c != nil {
		add(c.advice)
	}
	return all
}

// updateWeight computes the effective weight from the configured one, the advice of the checks
// and the slow start, and reports whether it changed.
func (srv *Server) updateWeight(now time.Time) bool {
	sum := health.NewWeightSum(srv.weight)
	for _, advice := range srv.Advice() {
		sum.Add(advice)
	}
	full := sum.Weight()
	if r := srv.recovery; r != nil && !r.slowStartSince.IsZero() {
		part := health.SlowStart(srv.decl.SlowStart, now.Sub(r.slowStartSince))
		sum.Scale *= part
		if part == 1 {
			r.slowStartSince = time.Time{}
		}
	}
	old := srv.effectiveWeight
	srv.effectiveWeight = sum.Weight()
	if r := srv.recovery; r != nil {
		r.lowersWeight = srv.effectiveWeight < full
	}
	if srv.registry.isStarting() {
		srv.effectiveWeight = 0
	}
	if srv.effectiveWeight != old {
		srv.view = nil
	}
	return srv.effectiveWeight != old
}

// Suspension returns why the server has weight 0 in the kernel, whatever its weight is here.
func (srv *Server) Suspension() model.Suspension {
	if srv.suspension == nil {
		return model.Suspension{}
	}
	return *srv.suspension
}

// SetSuspension begins a suspension, or ends it with the zero one.
func (srv *Server) SetSuspension(s model.Suspension) {
	srv.suspension, srv.view = nil, nil
	if s.Reason != "" {
		srv.suspension = &s
	}
}
