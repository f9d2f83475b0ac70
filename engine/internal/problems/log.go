package problems

import (
	"log/slog"

	"luavs/engine/model"
)

// Log writes the change to the log if clients may feel it, and no other line would give its cause. A server can lose its
// weight without changing its state, and so a virtual server can lose all its servers without a line about any of them.
func (c Change) Log(log *slog.Logger) {
	p, begins := c.Problem, c.Kind == model.EventProblem
	log = log.With("policy", p.Policy, "service", p.ServiceName)
	switch {
	case c.Dismissed:
	case p.Name == model.ProblemServiceAffected && begins:
		log.Warn("clients of virtual server are affected", "problem", p.Effect, "reason", p.Evidence)
	case p.Name == model.ProblemServiceAffected:
		log.Info("clients of virtual server are no longer affected")
	case p.Name == model.ProblemServerDegraded && begins:
		log.Warn("server degraded", "server", p.Server, "reason", p.Evidence)
	case p.Name == model.ProblemServerDegraded:
		log.Info("server no longer degraded", "server", p.Server)
	}
}
