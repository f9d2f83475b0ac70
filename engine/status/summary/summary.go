package summary

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/vrrp"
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
	first    ServiceSummary
	count    int
	causes   map[cause]assess.Trouble
	down     downServers
	machines machineCounter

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
		g = &group{first: r, causes: map[cause]assess.Trouble{}, machines: machineCounter{}}
		t.groups[r.Condition] = g
	}
	g.count++
	g.isMixed = g.isMixed || r.Summary != g.first.Summary
	if outage, _ := assess.FirstNamed(r.Open, problem.ServiceAffected); outage.FailingOpen {
		g.failingOpen++
	}
	g.down.add(r.Open)
	g.machines.add(r.Open)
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

// A verdict has the fields of an [Summary] that depend on which problem matters most.
type verdict struct {
	condition   assess.Condition
	title, text string
	topic       topic
	diagnosed   []string
}

// A topic is what a verdict is about.
type topic int

const (
	aboutDirector     topic = iota // something that the title names
	aboutOtherProblem              // a problem of the director that only the text names
	aboutDirectorLine              // a director that is not ready, although that is no problem that would alert
	aboutYield
	aboutRows // virtual servers
	aboutStart
	aboutNothing // all is well
)

const hasOtherProblem = "LuaVS has a problem"

func directorVerdict(c assess.Condition, title, text string) verdict {
	return verdict{condition: c, title: title, text: text}
}

// verdict returns the condition, and words for the problem that matters most. It is the only source of the condition,
// so that displays, scripts and monitoring agree.
func (t *Tally) verdict(s status.Status, ofDirector []problem.Problem) verdict {
	isolation, isIsolated := assess.FirstNamed(ofDirector, problem.Isolated)
	cutOff, isCutOff := assess.FirstNamed(ofDirector, problem.CutOff)
	vacancy, hasNoMaster := assess.FirstNamed(ofDirector, problem.NoMaster)
	unserved, isUnserved := assess.FirstNamed(ofDirector, problem.VIPUnserved)
	doubt, mayLackVIP := assess.FirstNamed(ofDirector, problem.VIPUnconfirmed)
	rejection, hasRejection := assess.FirstNamed(ofDirector, problem.PolicyRejected)
	idleness, isIdle := assess.FirstNamed(ofDirector, problem.NoPolicy)
	criticalAlert, hasCriticalAlert := firstAlert(ofDirector, problem.Critical)
	warningAlert, hasWarningAlert := firstAlert(ofDirector, problem.Warning)
	findings := findingsAmong(ofDirector)
	others := problemLines(ofDirector)
	unready, hasUnreadyDirector := firstUnreadyDirector(s)
	yielded := slices.IndexFunc(s.VIPs, func(vip vrrp.Status) bool { return !vip.Yield.Since.IsZero() })
	firstLine := func(text string) string { line, _, _ := strings.Cut(text, "\n"); return line }
	switch {
	case isIsolated:
		return directorVerdict(assess.Bad, "No server responds to this director", isolation.Evidence)
	case isCutOff:
		return directorVerdict(assess.Bad, "Most servers do not respond to this director", cutOff.Evidence)
	case hasNoMaster:
		return directorVerdict(assess.Bad, vacancy.VIP+" "+vacancy.Effect, vacancy.Evidence)
	case isUnserved:
		return directorVerdict(assess.Bad, unserved.VIP+" "+unserved.Effect, unserved.Evidence)
	case len(findings) > 0 && t.outages == 0:
		affected := affectedBy(findings)
		return verdict{condition: assess.Bad, title: AffectedText(affected), text: findingsText(findings), diagnosed: affected}
	case t.groups[assess.Bad] != nil:
		return t.verdictOn(assess.Bad, s.Now)
	case hasCriticalAlert:
		return alertVerdict(assess.Bad, criticalAlert)
	case hasRejection:
		return directorVerdict(assess.Warn, textfmt.Count(len(s.Problems), "policy file")+" not applied", firstLine(rejection.Evidence))
	case mayLackVIP:
		return directorVerdict(assess.Warn, "A VIP may be missing", doubt.Evidence)
	case t.groups[assess.Warn] != nil:
		return t.verdictOn(assess.Warn, s.Now)
	case hasWarningAlert:
		return alertVerdict(assess.Warn, warningAlert)
	case len(others) > 0:
		return verdict{condition: assess.Warn, title: hasOtherProblem, text: firstLine(others[0]), topic: aboutOtherProblem}
	case isIdle:
		return directorVerdict(assess.Warn, "No policy is active", idleness.Evidence)
	case hasUnreadyDirector:
		return unready.verdict()
	case t.closed.count > 0:
		return t.closed.verdict()
	case yielded >= 0:
		return verdict{condition: assess.Hand, title: "This director has yielded", text: VIPText(s.VIPs[yielded], s.Now), topic: aboutYield}
	case t.groups[assess.Hand] != nil:
		return t.verdictOn(assess.Hand, s.Now)
	case t.starting > 0:
		text := "Waiting for the first check results of " + textfmt.Count(t.starting, "virtual server")
		return verdict{condition: assess.Well, title: "Starting", text: text, topic: aboutStart}
	}
	return verdict{condition: assess.Well, title: "All is well", text: t.totals.ProvenText(), topic: aboutNothing}
}

// titleOf returns the title of a verdict on the rows of one condition.
func (t *Tally) titleOf(c assess.Condition) string {
	g := t.groups[c]
	switch {
	case g.count == 1:
		return g.first.Name + " " + g.first.Summary
	case g.failingOpen == g.count && !g.isMixed:
		return fmt.Sprintf("%d virtual servers %s", g.count, phrase.Agree(g.first.Summary, g.count))
	case g.failingOpen == g.count:
		return fmt.Sprintf("%d virtual servers %s", g.count, phrase.Agree(assess.FailsOpen, g.count))
	case c == assess.Bad:
		return fmt.Sprintf("Clients of %d virtual servers are affected", g.count)
	case c == assess.Warn:
		return fmt.Sprintf("%d virtual servers need attention", g.count)
	}
	return fmt.Sprintf("%d virtual servers have servers drained or in maintenance", g.count)
}

// verdictOn tells of one row of a condition by its servers, and of several by the machines or the troubles that they
// have in common.
func (t *Tally) verdictOn(c assess.Condition, now time.Time) verdict {
	g := t.groups[c]
	g.first.leaveOut(t.names.Domain)
	var why []string
	if g.first.Problem != "" {
		why = append(why, g.first.problemSentence(t.names.Domain))
	}
	if g.count == 1 && g.first.Closure != "" {
		why = append(why, g.first.Closure)
		return verdict{condition: c, title: t.titleOf(c), text: strings.Join(why, "; "), topic: aboutRows}
	}
	if g.count == 1 {
		for _, trouble := range g.first.Troubles {
			why = append(why, trouble.TextWithout(t.names.Domain, now))
		}
		outage, isAffected := assess.FirstNamed(g.first.Open, problem.ServiceAffected)
		if isAffected && g.first.Starting && len(why) == 0 {
			// No server has failed, so only the problem says what is missing.
			why = append(why, outage.Evidence)
		}
		why = why[:min(phrase.MaxReasons, len(why))]
		if g.first.Reason != "" {
			why = append(why, phrase.PolicyText(g.first.Reason))
		}
		return verdict{condition: c, title: t.titleOf(c), text: strings.Join(why, "; "), topic: aboutRows}
	}
	causes := slices.SortedFunc(maps.Values(g.causes), byWeight)
	machines, named := g.down.sentences(t.names.Domain, now)
	if named > 0 {
		why = append(why, machines...)
		causes = slices.DeleteFunc(causes, func(cause assess.Trouble) bool { return cause.State == model.StateDown })
	}
	unnamed := t.down - named
	for _, cause := range causes[:min(max(0, phrase.MaxReasons-len(why)), len(causes))] {
		why = append(why, fmt.Sprintf("%s %s%s: %s", g.machines.serversText(cause), cause.StateText(), cause.AgeText(now), cause.Reason))
		if cause.State == model.StateDown {
			unnamed -= cause.Count
		}
	}
	if unnamed > 0 {
		why = append(why, textfmt.Count(unnamed, "other server")+" down")
	}
	return verdict{condition: c, title: t.titleOf(c), text: strings.Join(why, "; "), topic: aboutRows}
}

func byWeight(a, b assess.Trouble) int {
	return cmp.Or(assess.ByState(a, b), b.Count-a.Count, cmp.Compare(a.Reason, b.Reason))
}
