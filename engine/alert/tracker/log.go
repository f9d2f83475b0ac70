package tracker

import (
	"cmp"
	"log/slog"
	"slices"

	"luavs/engine/model/problem"
)

// loggedAtSource has the kinds that are always logged where they arise, as findings are.
var loggedAtSource = []problem.Name{
	problem.ServerDown, problem.ServerSuspect, problem.ServerIgnored,
	problem.KernelRejected, problem.ServiceForeign, problem.ServiceContested, problem.PinFailed,
	problem.DecisionFailed, problem.DecisionProblem, problem.RemovalsDelayed,
	problem.SourceFailed, problem.SorryPageFailed, problem.Isolated, problem.ChecksLate,
	problem.VIPUnfit, problem.VIPFault, problem.ClusterUnreachable,
	problem.PolicyRejected, problem.PolicyRestarted, problem.PolicyUnsaved,
	problem.StateUnwritable, problem.StateLost, problem.TLSFilesInvalid,
	problem.DashboardFailed, problem.DiagnosisFailed, problem.ListenerFailed,
}

// Log logs the change, unless its source has done so. The log therefore names every kind of problem, also a new one.
func (c Change) Log(log *slog.Logger) {
	// A silenced problem may persist, so the log must not claim that it is over.
	if c.Dismissed {
		return
	}

	p := c.Problem
	if p.Name.Kind().IsFinding || slices.Contains(loggedAtSource, p.Name) {
		return
	}

	switch p.Name {
	case problem.ServiceAffected:
		if c.isBeginning() {
			log.Warn("clients of virtual server are affected", about(p, "problem", p.Effect, "reason", p.Evidence)...)
		} else {
			log.Info("clients of virtual server are no longer affected", about(p)...)
		}
	case problem.ServerFull, problem.ServerDoubted:
		if c.isBeginning() {
			log.Warn("server stays in use despite weak evidence", about(p, "reason", p.Evidence)...)
		}
	case problem.ServerDegraded:
		if c.isBeginning() {
			log.Warn("server degraded", about(p, "reason", p.Evidence)...)
		} else {
			log.Info("server no longer degraded", about(p)...)
		}
	default:
		if c.isBeginning() {
			log.Warn("problem found", about(p, "name", p.Name, "reason", cmp.Or(p.Evidence, p.Effect))...)
		} else {
			log.Info("problem resolved", about(p, "name", p.Name)...)
		}
	}
}

// about returns the attributes that identify the subject of a problem, followed by the details.
func about(p problem.Problem, details ...any) (attrs []any) {
	for _, attr := range []slog.Attr{
		slog.String("policy", p.Policy),
		slog.String("service", p.ServiceName),
		slog.String("server", p.Server),
		slog.String("for", p.VIP),
	} {
		if attr.Value.String() != "" {
			attrs = append(attrs, attr)
		}
	}
	return append(attrs, details...)
}
