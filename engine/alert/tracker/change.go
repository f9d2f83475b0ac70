package tracker

import (
	"cmp"
	"log/slog"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

// A Change is the beginning or the end of a reported problem.
type Change struct {
	// Kind is [model.EventProblem] for a beginning and [model.EventResolved] for an end.
	Kind    model.EventKind
	Problem problem.Problem

	// Dismissed is true if the problem ends because a policy lists it in a [problem.Silence], although its cause may
	// persist. Users read that it "was silenced". The code avoids that word, because [problem.Problem.Silenced] is
	// something else: a problem that is withheld while the director has lost its network.
	Dismissed bool
}

// Reason describes the change in one sentence, for the event handlers of policies.
func (c Change) Reason() string {
	if c.Dismissed {
		return "silenced: " + c.Problem.Text()
	}
	return c.Problem.Text()
}

func (c Change) isBeginning() bool { return c.Kind == model.EventProblem }

// Record adds the change to the event history, which luavs events prints.
func (c Change) Record(history *history.Log) {
	// Some kinds of problem are skipped, because the history already has other events for them, such as "down" and "up"
	// for a server. No such event occurs when a silence in the policy dismisses the problem, so that is recorded here.
	if c.Problem.Name.Kind().HasOwnEvents && !c.Dismissed {
		return
	}

	const noOperator = ""
	policy := cmp.Or(c.Problem.Policy, "the director")
	kind, reason := c.historyEntry()
	history.Add(policy, historySubject(c.Problem), kind, reason, noOperator)
}

// historyEntry returns the kind and the text of the change's entry in the event history. Each end of a problem has the
// kind Cleared, and only the text tells whether the problem was fixed or dismissed.
func (c Change) historyEntry() (kind history.Kind, reason string) {
	name := string(c.Problem.Name)
	switch {
	case c.Dismissed:
		return history.Cleared, name + " was silenced"
	case !c.isBeginning():
		return history.Cleared, name
	case c.Problem.Name.Kind().IsFinding:
		// The network diagnosis uses names such as "rp-filter", which do not say what goes wrong. The full text does.
		return history.Problem, name + ": " + c.Problem.Text()
	case c.Problem.Name == problem.ServiceAffected:
		// Its evidence would only repeat the entries of the servers.
		return history.Problem, name + ": it " + c.Problem.Effect
	}
	return history.Problem, name + ": " + c.Problem.Evidence
}

// historySubject returns the subject under which the event history files a problem.
func historySubject(p problem.Problem) history.Subject {
	// The problem of a virtual IP is filed under the same subject as its VRRP events.
	if p.VIP != "" {
		id := p.VIPName // such as "web"
		label := p.VIP  // such as "vrrp web"
		return history.Subject{Service: id, Name: label}
	}
	return history.Subject{Service: p.Service, Name: p.ServiceName, Server: p.Server, Addr: p.Addr}
}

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
