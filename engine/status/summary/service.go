package summary

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// A Condition is how a virtual server, or the director, is for clients.
type Condition string

// The conditions.
const (
	Bad  Condition = "bad"  // clients are affected
	Warn Condition = "warn" // clients are served, but something is wrong
	Hand Condition = "hand" // nothing but drains and maintenance
	Well Condition = "well"
)

// Conditions are all of them, the worst first.
var Conditions = []Condition{Bad, Warn, Hand, Well}

// A ServiceSummary is a virtual server in short.
type ServiceSummary struct {
	Service   string    `json:"service"` // its key
	Name      string    `json:"name"`
	Policy    string    `json:"policy"`
	Condition Condition `json:"condition"`
	Summary   string    `json:"summary,omitempty"` // what is wrong, behind its name: "is on its sorry server"
	Problem   string    `json:"problem,omitempty"`
	Reason    string    `json:"reason,omitempty"`  // see [model.Decision.Reason]
	Closure   string    `json:"closure,omitempty"` // see [ClosureText]
	Troubles  []Trouble `json:"troubles,omitempty"`
	Monitor   bool      `json:"monitor,omitempty"`
	Starting  bool      `json:"starting,omitempty"`  // it waits for the first results
	Traffic   []float32 `json:"traffic,omitempty"`   // see [status.History]
	Diagnosed bool      `json:"diagnosed,omitempty"` // it is bad only because of findings, or because no director holds its VIP
	Impaired  bool      `json:"impaired,omitempty"`  // it has servers, and is bad only because of another critical problem
	Totals

	// Ailing counts those of Up that are forced, degraded, suspect or failing.
	Ailing int `json:"ailing,omitempty"`

	// FailingOpen is true if it is bad because its clients go to servers that fail their checks. They may still be served.
	FailingOpen bool `json:"failing_open,omitempty"`

	Open     []problem.Problem `json:"-"`
	Problems []ProblemGroup    `json:"problems,omitempty"` // those of Open that Summary and Troubles do not show, with their lines as text

	// Lines is empty unless the site is small; see [View.Small].
	Lines []ServerLine `json:"lines,omitempty"`

	// outcome is that of an outage, and empty if it is not known.
	outcome outcome

	closure closureFacts

	names domainFinder
}

// Totals are figures of one virtual server, or of all.
type Totals struct {
	Servers     int     `json:"servers"`
	Up          int     `json:"up"`
	Unchecked   int     `json:"unchecked,omitempty"` // those of Up whose state proves nothing
	Connections int     `json:"connections"`         // active ones
	Rate        float32 `json:"rate"`                // new connections per second
	ByteRate    float32 `json:"byte_rate"`
}

// A Trouble is the servers of a virtual server that are out for one reason. Those that are up have weight 0.
type Trouble struct {
	State   model.State `json:"state"`
	Names   []string    `json:"names"` // the first three
	Count   int         `json:"count"`
	Since   time.Time   `json:"since"`           // of the earliest
	Latest  time.Time   `json:"latest,omitzero"` // when the last of them got this state
	Reason  string      `json:"reason"`
	By      string      `json:"by,omitempty"`
	Drained bool        `json:"drained,omitempty"` // they are draining, and have left the IPVS table
	Did     string      `json:"did"`               // what became of them
}

// textWithout returns a sentence such as "2 servers down for 4m: connection refused (web1, web2)". The names lack d.
func (t Trouble) textWithout(d Domain, now time.Time) string {
	return t.What(now) + " (" + d.List(t.Names, t.Count) + ")"
}

// What describes the trouble without the names, as in "2 servers down for 4m: connection refused".
func (t Trouble) What(now time.Time) string {
	g := serverGroup{state: t.stateText() + t.ageText(now) + t.byText(), reason: t.Reason, count: t.Count}
	return g.text(withCauses)
}

// group returns the trouble without its age, so that it stays true in a message that is read later.
func (t Trouble) group() serverGroup {
	if t.Did == keptInRotation {
		t.Reason += ", but " + keptInRotation
	}
	return serverGroup{state: t.stateText() + t.byText(), reason: t.Reason, names: t.Names, count: t.Count}
}

// ageText returns how long the trouble has lasted, to follow its state. It is not known since when a weight is 0.
func (t Trouble) ageText(now time.Time) string {
	if t.State == model.StateUp {
		return ""
	}
	return " for " + ageRange(t.Since, t.Latest, now)
}

// byText returns who has taken the servers out, to follow their state.
func (t Trouble) byText() string {
	if t.By == "" {
		return ""
	}
	return " by " + t.By
}

// stateText returns the state, to follow the names of the servers.
func (t Trouble) stateText() string {
	switch {
	case t.Drained:
		return "drained"
	case t.State == model.StateMaintenance:
		return "in maintenance"
	case t.State == model.StateUp:
		return "at weight 0"
	}
	return t.State.String()
}

// rowOfServers returns the part of a row that describes the servers, without any verdict.
func rowOfServers(s *status.ServiceStatus) ServiceSummary {
	r := ServiceSummary{Service: s.Service, Name: s.Name, Reason: s.Reason, Monitor: s.Monitor, Traffic: s.Traffic, Starting: s.IsStarting(), Totals: totalsOf(s)}
	if !s.Leaving && slices.ContainsFunc(s.Servers, isOut) {
		r.Troubles = troubles(s)
	}
	return r
}

// OfService returns the row of a virtual server.
func OfService(policy string, s *status.ServiceStatus) ServiceSummary {
	r := rowOfServers(s)
	r.Policy = policy
	for i := range s.Servers {
		r.names.addName(s.Servers[i].Name)
		if isAiling(&s.Servers[i]) {
			r.Ailing++
		}
	}
	missing := r.gapOf(s)
	r.Open = r.serviceProblems(s, missing)
	r.Problems = slices.DeleteFunc(GroupProblems(r.Open), ProblemGroup.IsShownByState)
	for i, g := range r.Problems {
		r.Problems[i].Text = g.Line()
		r.Problem = cmp.Or(r.Problem, g.Line())
	}
	r.Problem = cmp.Or(s.Problem, r.Problem)
	r.Condition, r.Summary = r.judge()
	outage, isAffected := firstNamed(r.Open, problem.ServiceAffected)
	lacksServers := isAffected && missing.link != weightLink
	// A command does not see all that the daemon does, so the gap counts only if it is the one that was reported.
	if isAffected && outage.Effect == missing.effect {
		r.outcome = missing.outcome
	}
	r.FailingOpen = outage.FailingOpen && r.outcome == goToFailing
	r.Impaired = r.Condition == Bad && !lacksServers
	if r.Condition != Bad && missing.link == networkLink {
		r.Condition, r.Summary = missing.condition, missing.effect
		r.Diagnosed = r.Condition == Bad
	}
	r.noteClosure(s)
	return r
}

// problemSentence returns Problem for a headline, where a problem of servers needs them as its subject.
func (r *ServiceSummary) problemSentence(d Domain) string {
	for _, g := range r.Problems {
		if g.Server != "" && g.Text == r.Problem {
			return d.List(g.servers, g.Count) + " " + g.Statement()
		}
	}
	return r.Problem
}

// leaveOut removes a domain from the names in the sentences of the row.
func (r *ServiceSummary) leaveOut(d Domain) {
	for i, g := range r.Problems {
		r.Problems[i].Text = g.lineWithout(d)
		if r.Problem == g.Line() {
			r.Problem = r.Problems[i].Text
		}
	}
}

func totalsOf(s *status.ServiceStatus) Totals {
	t := Totals{Servers: len(s.Servers), Rate: s.Rate(), ByteRate: s.ByteRate}
	for i := range s.Servers {
		srv := &s.Servers[i]
		t.Connections += int(srv.Active)
		if !isUp(srv) && !srv.Standby {
			continue
		}
		t.Up++
		if srv.Unchecked {
			t.Unchecked++
		}
	}
	for _, m := range s.Members {
		if m.Guest {
			t.Connections += int(m.Active)
		}
	}
	return t
}

func (t Totals) plus(o Totals) Totals {
	return Totals{
		Servers: t.Servers + o.Servers, Up: t.Up + o.Up, Unchecked: t.Unchecked + o.Unchecked,
		Connections: t.Connections + o.Connections, Rate: t.Rate + o.Rate, ByteRate: t.ByteRate + o.ByteRate,
	}
}

func (t Totals) upText() string {
	return fmt.Sprintf("%d of %s up", t.Up, textfmt.Count(t.Servers, "server"))
}

// ProvenText says how many servers are known to be up, and how many only count as up.
func (t Totals) ProvenText() string {
	switch {
	case t.Unchecked == 0:
		return t.upText()
	case t.Unchecked == t.Servers:
		return textfmt.Count(t.Unchecked, "server") + " unchecked"
	}
	return fmt.Sprintf("%d of %s up, %d unchecked", t.Up-t.Unchecked, textfmt.Count(t.Servers, "server"), t.Unchecked)
}

// hasOutage reports whether the virtual server lacks servers. Only that makes a director ineligible: a finding may
// affect few clients and apply to all directors, which would then all withdraw from a site that mostly works.
func (r *ServiceSummary) hasOutage() bool { return r.Condition == Bad && !r.Diagnosed && !r.Impaired }

func (r *ServiceSummary) judge() (Condition, string) {
	isTakenOut := func(t Trouble) bool { return t.State != model.StateDown }
	if p, found := firstNamed(r.Open, problem.ServiceAffected); found {
		return Bad, p.Effect
	}
	if down, _ := firstNamed(r.Open, problem.ServerDown); down.Severity == problem.Critical {
		return Bad, "has " + r.upText()
	}
	for _, p := range r.Open {
		if p.Severity == problem.Critical {
			return Bad, "has a critical problem"
		}
	}
	if p, found := firstNamed(r.Open, problem.RoleMissing); found {
		return Warn, p.Effect
	}
	switch {
	case len(r.Problems) > 1:
		return Warn, "has " + textfmt.Count(len(r.Problems), "problem")
	case len(r.Problems) > 0:
		return Warn, "has a problem"
	case len(r.Open) > 0:
		return Warn, "has " + r.upText() + r.weightlessText()
	case slices.ContainsFunc(r.Troubles, isTakenOut):
		return Hand, "has " + r.upText() + r.weightlessText()
	}
	return Well, ""
}

// weightlessText qualifies the number of servers that are up, if some of them get no clients.
func (r *ServiceSummary) weightlessText() string {
	count := 0
	for _, t := range r.Troubles {
		if t.State == model.StateUp {
			count += t.Count
		}
	}
	if count == 0 {
		return ""
	}
	return fmt.Sprintf(", %d of them at weight 0", count)
}

func firstNamed(all []problem.Problem, name problem.Name) (problem.Problem, bool) {
	at := slices.IndexFunc(all, func(p problem.Problem) bool { return p.Name == name })
	if at < 0 {
		return problem.Problem{}, false
	}
	return all[at], true
}

// isAiling leaves out the servers that a row counts as unchecked or as being at weight 0.
func isAiling(srv *status.ServerStatus) bool {
	return isUp(srv) && !srv.Unchecked && !srv.IsWeightless() && lineOfServer(srv).Condition == Warn
}

func isStandby(s status.ServerStatus) bool { return s.Standby }

// maxTroubles is how many reasons of a virtual server are told apart.
const maxTroubles = 5

const (
	noNewConnections = "gets no new connections"
	keptInRotation   = "kept in rotation"
)

// isOut reports whether a server gets no clients, for another reason than that the policy does not need it yet.
func isOut(srv status.ServerStatus) bool {
	if isUp(&srv) {
		return srv.IsWeightless()
	}
	return srv.State != model.StateUnknown && !srv.Standby
}

// reasonOfState says why a server is not up. It leaves out the further reasons, which would split servers that have
// failed alike into several groups.
func reasonOfState(srv *status.ServerStatus) string {
	if len(srv.Why) == 0 {
		return srv.Reason
	}
	return srv.Why[0].Text
}

// whyWeightless leaves out the results of the checks if a command has taken the weight.
func whyWeightless(srv status.ServerStatus) string {
	if srv.Weight == 0 {
		return cmp.Or(srv.WeightReason, "set by a command")
	}
	return srv.StateReason()
}

// byState puts servers that are down first, and those that are up last.
func byState(a, b Trouble) int {
	order := []model.State{model.StateDown, model.StateDraining, model.StateMaintenance, model.StateUp}
	return slices.Index(order, a.State) - slices.Index(order, b.State)
}

// troubles returns the servers that are out, first those that are down.
func troubles(s *status.ServiceStatus) (all []Trouble) {
	did := map[string]string{}
	for _, m := range s.Members {
		did[m.Addr] = [...]string{"has weight 0", keptInRotation}[min(1, m.Weight)]
	}
	for _, d := range s.Draining {
		did[d.Addr] = noNewConnections
	}
	for _, srv := range s.Servers {
		if !isOut(srv) {
			continue
		}
		t := Trouble{State: srv.State, Since: srv.StateSince(), Reason: reasonOfState(&srv), Drained: srv.IsDrained(), Did: cmp.Or(did[srv.Addr], "out of rotation")}
		if srv.IsForcedButDead() {
			t.State = model.StateDown
		}
		if srv.AdminState != nil {
			t.By = srv.AdminState.By
		}
		if srv.IsWeightless() {
			t.Reason = whyWeightless(srv)
			t.Did = noNewConnections
		}
		if s.Critical {
			t.Did = "critical monitor"
		} else if s.Monitor {
			t.Did = "monitor only"
		}
		all = addTrouble(all, t, srv.Name)
	}
	slices.SortStableFunc(all, byState)
	return all
}

func addTrouble(all []Trouble, t Trouble, name string) []Trouble {
	same := func(o Trouble) bool {
		return o.State == t.State && o.Drained == t.Drained && o.Reason == t.Reason && o.By == t.By && o.Did == t.Did
	}
	if len(all) >= maxTroubles && !slices.ContainsFunc(all, same) {
		t.Reason, t.By = otherCauses, ""
	}
	i := slices.IndexFunc(all, same)
	if i < 0 {
		i, all = len(all), append(all, t)
	}
	all[i].Count++
	if all[i].Count <= 3 {
		all[i].Names = append(all[i].Names, name)
	}
	if t.Since.Before(all[i].Since) {
		all[i].Since = t.Since
	}
	all[i].Latest = schedule.Latest(all[i].Latest, t.Since)
	return all
}
