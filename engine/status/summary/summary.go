package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// A Summary is the verdict on a director.
type Summary struct {
	Condition assess.Condition         `json:"condition"`
	Title     string                   `json:"title"`
	Text      string                   `json:"text"`               // since when and why
	Problems  []string                 `json:"problems,omitempty"` // of files, policies and the saved state
	Services  map[assess.Condition]int `json:"services"`
	Totals    assess.Totals            `json:"totals"`
	Unfit     string                   `json:"unfit,omitempty"` // why the director should not get clients, by its checks
	VIPs      []string                 `json:"vips,omitempty"`  // see [VIPText]
	Share     string                   `json:"share,omitempty"` // see [ShareText]

	Readiness string `json:"readiness,omitempty"` // see [ReadinessText]

	Lacks []string `json:"lacks,omitempty"` // why the director would not serve all that its peer serves

	Findings []status.Finding `json:"findings,omitempty"` // the first of those that affect clients
	Hints    []string         `json:"hints,omitempty"`    // from [FailoverHints], on memory, and from [HintLines]

	Pauses []string `json:"pauses,omitempty"` // the paused notifiers, and the first other pauses

	Open []ProblemGroup `json:"open_problems,omitempty"` // all problems, the critical ones first

	Domain phrase.Domain `json:"domain,omitempty"`

	// Starting counts the virtual servers that wait for their first results, and have no other condition.
	Starting int `json:"starting,omitempty"`

	// PeerNames is for displays that print other texts about VIPs. Only [Look] sets it.
	PeerNames model.PeerNames `json:"peer_names,omitempty"`

	// Headline is what displays show in place of Title and Text. Pair takes the place of VIPs, Share and
	// Readiness, unless it is empty. Only [Look] sets these two.
	Headline Headline       `json:"headline,omitzero"`
	Pair     []DirectorLine `json:"pair,omitempty"`

	// Directors takes the place of Pair, which never has more than two lines, for three or more directors that have only
	// VIPs. Displays use [Summary.DirectorLines].
	Directors []DirectorLine `json:"directors,omitempty"`

	// topic is what Title and Text describe.
	topic topic

	// diagnosed has all virtual servers that Title would name if it had room, if it is about findings.
	diagnosed []string
}

// String returns the verdict in one line.
func (o Summary) String() string { return strings.TrimSpace(o.Title + ". " + o.Text) }

// DirectorLines returns the line of this director and those of its peers, or nil.
func (o Summary) DirectorLines() []DirectorLine {
	if o.Directors != nil {
		return o.Directors
	}
	return o.Pair
}

// A Tally adds up rows for a summary. The zero Tally has none.
type Tally struct {
	totals   assess.Totals
	starting int
	outages  int // rows that are bad regardless of findings
	down     int // servers
	groups   map[assess.Condition]*group
	problems problemGroups
	closed   closedRows
	names    phrase.DomainFinder
}

// A group is the rows of one condition.
type group struct {
	first  ServiceSummary
	count  int
	causes map[cause]assess.Trouble
	down   downServers

	// failingOpen counts the rows whose virtual servers fail open.
	failingOpen int

	// isMixed is true if the rows have different summaries.
	isMixed bool
}

type cause struct {
	state  string
	reason string
}

// Add counts a row.
func (t *Tally) Add(r ServiceSummary) {
	t.totals = t.totals.Plus(r.Totals)
	t.problems.add(r.Open)
	t.closed.add(r)
	t.names.Merge(r.names)
	if r.Starting && r.Condition == assess.Well {
		t.starting++
	}
	if r.hasOutage() {
		t.outages++
	}
	if t.groups == nil {
		t.groups = map[assess.Condition]*group{}
	}
	g := t.groups[r.Condition]
	if g == nil {
		g = &group{first: r, causes: map[cause]assess.Trouble{}}
		t.groups[r.Condition] = g
	}
	g.count++
	g.isMixed = g.isMixed || r.Summary != g.first.Summary
	if outage, _ := assess.FirstNamed(r.Open, problem.ServiceAffected); outage.FailingOpen {
		g.failingOpen++
	}
	g.down.add(r.Open)
	for _, next := range r.Troubles {
		if next.State == model.StateDown {
			t.down += next.Count
		}
		c := cause{next.StateText(), next.Reason}
		before, known := g.causes[c]
		next.Count += before.Count
		if known && before.Since.Before(next.Since) {
			next.Since = before.Since
		}
		next.Latest = schedule.Latest(next.Latest, before.Latest)
		g.causes[c] = next
	}
}

// Summary returns the verdict on the rows, and on what a status says beside its services.
func (t *Tally) Summary(s status.Status) Summary {
	ofDirector := assess.DirectorProblems(s)
	o := Summary{Totals: t.totals, Services: map[assess.Condition]int{}, Problems: problemLines(ofDirector), Unfit: t.unfit(s), Share: ShareText(s.Share)}
	for _, vip := range s.VIPs {
		o.VIPs = append(o.VIPs, VIPText(vip, s.Now))
	}
	for c, g := range t.groups {
		o.Services[c] = g.count
	}
	o.Starting = t.starting
	o.Readiness = ReadinessText(s.Share)
	o.Lacks = ownLosses(s.Share)
	o.Pauses = pauseLines(s)
	o.Domain = t.names.Domain
	o.Findings, o.Hints = diagnosedProblems(s), slices.Concat(FailoverHints(s), usageHints(s.Policies), HintLines(s.Findings))
	o.Open = append(GroupProblems(ofDirector), t.problems...)
	o.Open = problemGroups(o.Open).worstFirst()
	v := t.verdict(s, ofDirector)
	o.Condition, o.Title, o.Text = v.condition, v.title, v.text
	o.topic, o.diagnosed = v.topic, v.diagnosed
	o.noteStop(s.Stopping)
	return o
}

// usageHints returns a line for each limit that a policy has reached or is near.
func usageHints(policies []status.PolicyStatus) (lines []string) {
	for _, p := range policies {
		for _, hint := range p.Usage.Hints() {
			lines = append(lines, "HINT "+p.Name+": "+hint)
		}
	}
	return lines
}

// maxProblems is how many lines of problems a summary has.
const maxProblems = 10

// problemLines returns the first problems of files, policies, VIPs and the saved state as text.
func problemLines(ofDirector []problem.Problem) (lines []string) {
	for _, p := range ofDirector {
		hasOwnTitle := p.Name.Kind().IsFinding || p.Name == problem.CutOff || p.Name == problem.NoPolicy
		if hasOwnTitle || p.Silenced || len(lines) == maxProblems {
			continue
		}
		if p.Name == problem.AlertFiring {
			p.Evidence = p.Text()
		}
		if of := cmp.Or(p.VIP, p.Policy); of != "" {
			p.Evidence = of + ": " + p.Evidence
		}
		lines = append(lines, p.Evidence)
	}
	return lines
}

// maxPauses is how many pauses a summary describes, besides those of notifiers.
const maxPauses = 3

// pauseLines describes the first pauses, and counts the others. A pause is not a problem, so nothing else would remind
// an operator that a job or a remedy does not run. A paused notifier is never left out, because it hides other faults.
func pauseLines(s status.Status) []string {
	var notifiers, others []string
	for _, policy := range s.Policies {
		for _, p := range policy.Pauses {
			line := fmt.Sprintf("%s %s is paused for another %s, by %s", p.Kind, p.Name, phrase.Age(p.Until.Sub(s.Now)), cmp.Or(p.By, "an operator"))
			if p.Why != "" {
				line += ": " + p.Why
			}
			if p.Kind == model.PauseNotifier {
				notifiers = append(notifiers, line)
			} else {
				others = append(others, line)
			}
		}
	}
	if more := len(others) - maxPauses; more > 1 {
		others = append(others[:maxPauses], textfmt.AndMore(more)+" pauses; see luavs jobs")
	}
	return append(notifiers, others...)
}
