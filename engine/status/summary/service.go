package summary

import (
	"cmp"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// A ServiceSummary is a virtual server in short.
type ServiceSummary struct {
	Service   string           `json:"service"` // its key
	Name      string           `json:"name"`
	Policy    string           `json:"policy"`
	Condition assess.Condition `json:"condition"`
	Summary   string           `json:"summary,omitempty"` // what is wrong, behind its name: "is on its sorry server"
	Problem   string           `json:"problem,omitempty"`
	Reason    string           `json:"reason,omitempty"`  // see [model.Decision.Reason]
	Closure   string           `json:"closure,omitempty"` // see [assess.ClosureText]
	Troubles  []assess.Trouble `json:"troubles,omitempty"`
	Monitor   bool             `json:"monitor,omitempty"`
	Starting  bool             `json:"starting,omitempty"`  // it waits for the first results
	Traffic   []float32        `json:"traffic,omitempty"`   // see [status.History]
	Diagnosed bool             `json:"diagnosed,omitempty"` // it is bad only because of findings, or because no director holds its VIP
	Impaired  bool             `json:"impaired,omitempty"`  // it has servers, and is bad only because of another critical problem
	assess.Totals

	// Ailing counts those of Up that are forced, degraded, suspect or failing.
	Ailing int `json:"ailing,omitempty"`

	// FailingOpen is true if it is bad because its clients go to servers that fail their checks. They may still be served.
	FailingOpen bool `json:"failing_open,omitempty"`

	Open     []problem.Problem `json:"-"`
	Problems []ProblemGroup    `json:"problems,omitempty"` // those of Open that Summary and Troubles do not show, with their lines as text

	// Lines is empty unless the site is small; see [View.Small].
	Lines []ServerLine `json:"lines,omitempty"`

	// Matches has the first of the servers that [Query.Find] has found, and MoreMatches counts the others.
	Matches     []ServerLine `json:"matches,omitempty"`
	MoreMatches int          `json:"more_matches,omitempty"`

	// outcome is that of an outage, and empty if it is not known.
	outcome assess.Outcome

	closure closureFacts

	names phrase.DomainFinder
}

// OfService returns the row of a virtual server.
func OfService(policy string, s *status.ServiceStatus) ServiceSummary {
	a := assess.OfService(policy, s)
	r := ServiceSummary{
		Service: s.Service, Name: s.Name, Policy: policy, Reason: s.Reason, Monitor: s.Monitor, Traffic: s.Traffic,
		Starting: s.IsStarting(), Totals: a.Totals, Troubles: a.Troubles, Open: a.Open,
	}
	for i := range s.Servers {
		r.names.AddName(s.Servers[i].Name)
		if isAiling(&s.Servers[i]) {
			r.Ailing++
		}
	}
	for _, srv := range s.Outline {
		r.names.AddName(srv.Name)
	}
	r.Problems = slices.DeleteFunc(GroupProblems(r.Open), ProblemGroup.IsShownByState)
	for i, g := range r.Problems {
		r.Problems[i].Text = g.Line()
		r.Problem = cmp.Or(r.Problem, g.Line())
	}
	r.Problem = cmp.Or(s.Problem, r.Problem)
	r.Condition, r.Summary = r.judge(&a)
	missing := a.Gap
	outage, isAffected := assess.FirstNamed(r.Open, problem.ServiceAffected)
	lacksServers := isAffected && missing.Link != assess.WeightLink
	// A command does not see all that the daemon does, so the gap counts only if it is the one that was reported.
	if isAffected && outage.Effect == missing.Effect {
		r.outcome = missing.Outcome
	}
	r.FailingOpen = outage.FailingOpen && r.outcome == assess.GoToFailing
	r.Impaired = r.Condition == assess.Bad && !lacksServers
	if r.Condition != assess.Bad && missing.Link == assess.NetworkLink {
		r.Condition, r.Summary = missing.Condition, missing.Effect
		r.Diagnosed = r.Condition == assess.Bad
	}
	r.noteClosure(s)
	return r
}

// problemSentence returns Problem for a headline, where a problem of servers needs them as its subject.
func (r *ServiceSummary) problemSentence(d phrase.Domain) string {
	for _, g := range r.Problems {
		if g.Server != "" && g.Text == r.Problem {
			return d.List(g.servers, g.Count) + " " + g.Statement()
		}
	}
	return r.Problem
}

// leaveOut removes a domain from the names in the sentences of the row.
func (r *ServiceSummary) leaveOut(d phrase.Domain) {
	for i, g := range r.Problems {
		r.Problems[i].Text = g.lineWithout(d)
		if r.Problem == g.Line() {
			r.Problem = r.Problems[i].Text
		}
	}
}

// hasOutage reports whether the virtual server lacks servers. Only that makes a director ineligible: a finding may
// affect few clients and apply to all directors, which would then all withdraw from a site that mostly works.
func (r *ServiceSummary) hasOutage() bool {
	return r.Condition == assess.Bad && !r.Diagnosed && !r.Impaired
}

func (r *ServiceSummary) judge(a *assess.Service) (assess.Condition, string) {
	isTakenOut := func(t assess.Trouble) bool { return t.State != model.StateDown }
	if p, found := assess.FirstNamed(r.Open, problem.ServiceAffected); found {
		return assess.Bad, p.Effect
	}
	if down, _ := assess.FirstNamed(r.Open, problem.ServerDown); down.Severity == problem.Critical {
		return assess.Bad, "has " + r.UpText()
	}
	for _, p := range r.Open {
		if p.Severity == problem.Critical {
			return assess.Bad, "has a critical problem"
		}
	}
	if p, found := assess.FirstNamed(r.Open, problem.RoleMissing); found {
		return assess.Warn, p.Effect
	}
	switch {
	case len(r.Problems) > 1:
		return assess.Warn, "has " + textfmt.Count(len(r.Problems), "problem")
	case len(r.Problems) > 0:
		return assess.Warn, "has a problem"
	case len(r.Open) > 0:
		return assess.Warn, a.HowManyUp()
	case slices.ContainsFunc(r.Troubles, isTakenOut):
		return assess.Hand, a.HowManyUp()
	}
	return assess.Well, ""
}

// isAiling leaves out the servers that a row counts as unchecked or as being at weight 0.
func isAiling(srv *status.ServerStatus) bool {
	return assess.IsUp(srv) && !srv.Unchecked && !srv.IsWeightless() && lineOfServer(srv).Condition == assess.Warn
}
