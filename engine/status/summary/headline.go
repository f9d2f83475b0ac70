package summary

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// A Headline is the verdict as the terminal and the dashboard show it. It names all that is wrong, and leaves the causes
// to the lines and problems below it. Scripts read the verdict of an [Summary] instead, so these words may change.
type Headline struct {
	// Condition is that of the summary.
	Condition assess.Condition `json:"condition"`
	Title     string           `json:"title"`

	// Text says whether clients are served, if that is known.
	Text string `json:"text"`
}

// addGlance sets Pair or Directors, and Headline, for which it needs PeerNames. It gets all rows of a small site with
// their lines, and none of a large one.
func (o *Summary) addGlance(s status.Status, rows []ServiceSummary) {
	lines := directorLinesOf(s)
	if len(lines) > pairSize {
		o.Directors = lines
	} else {
		o.Pair = lines
	}
	for i, g := range o.Open {
		o.Open[i].InLines = isInDirectorLines(g.Problem, lines)
	}
	switch {
	case s.Stopping != nil:
		o.Headline = Headline{o.Condition, o.Title, o.Text}
	case o.Condition == assess.Bad:
		o.Headline = o.outageHeadline(rows)
	default:
		o.Headline = o.calmHeadline(s, rows)
	}
}

// outageHeadline names only what affects clients.
func (o *Summary) outageHeadline(rows []ServiceSummary) Headline {
	var outages clauses
	for _, r := range rows {
		switch {
		case r.FailingOpen:
			outages.add(r.Name, assess.FailsOpen) // The lines of its servers have the cause.
		case r.Condition == assess.Bad:
			outages.add(r.Name, r.Summary)
		}
	}
	isMonitor := func(r ServiceSummary) bool { return r.Condition == assess.Bad && r.Monitor }
	isIsolation := func(g ProblemGroup) bool { return g.Name == problem.Isolated }
	isVacancy := func(g ProblemGroup) bool { return g.Name == problem.NoMaster && g.Evidence == o.Text }
	isUnserved := func(g ProblemGroup) bool { return g.Name == problem.VIPUnserved && g.Evidence == o.Text }
	switch {
	case slices.ContainsFunc(o.Open, isIsolation):
		return Headline{assess.Bad, o.Title, o.asSeenHere(AffectedText(nil))}
	case slices.ContainsFunc(o.Open, isVacancy):
		return Headline{assess.Bad, o.Title, AffectedText(nil)}
	case slices.ContainsFunc(o.Open, isUnserved):
		return Headline{assess.Bad, o.Title, AffectedText(nil) + ", unless the check is wrong"}
	case o.topic != aboutRows || len(outages) == 0:
		return Headline{assess.Bad, o.Title, o.Text}
	}
	h := Headline{Condition: assess.Bad, Title: strings.Join(outages.texts("virtual server"), ", ")}
	if !slices.ContainsFunc(rows, isMonitor) { // A critical monitor has no clients of its own.
		h.Text = o.asSeenHere(o.outageClientsText(rows))
	}
	return h
}

// outageClientsText says what the clients of the bad rows get. There must be at least one. It does not call clients
// affected while they reach a server, because only its check may be broken.
func (o *Summary) outageClientsText(rows []ServiceSummary) string {
	var outcomes clauses
	for _, r := range rows {
		if r.Condition == assess.Bad {
			outcomes.add(r.Name, string(cmp.Or(r.outcome, assess.AreAffected)))
		}
	}
	first := outcomes[0]
	switch {
	case len(o.Findings) > 0: // A fault of the network can keep clients from any server.
		return AffectedText(nil)
	case len(outcomes) > 1:
		return outcomesText(outcomes)
	case assess.Outcome(first.summary) == assess.AreAffected:
		return AffectedText(nil)
	case len(first.subjects) > 1:
		return "Their clients " + first.summary
	}
	return "Its clients " + first.summary
}

// asSeenHere qualifies a sentence about clients on a backup, which cannot know it from its own checks.
func (o *Summary) asSeenHere(sentence string) string {
	if o.Pair == nil || o.Pair[0].Role == vrrp.Master {
		return sentence
	}
	return "This is the backup; " + strings.ToLower(sentence[:1]) + sentence[1:] + " if " + o.Pair[1].Name + " sees the same"
}

// calmHeadline is for a director whose clients are not known to be affected.
func (o *Summary) calmHeadline(s status.Status, rows []ServiceSummary) Headline {
	h := Headline{Condition: o.Condition}
	titles := append(closureTitles(rows, s.Now), o.directorTitles()...)
	for _, l := range o.DirectorLines() {
		if l.summary != "" {
			titles = append(titles, l.title())
		}
	}
	isLarge := len(rows) == 0
	if isLarge && o.topic == aboutRows {
		h.Title, h.Text = strings.Join(append([]string{o.Title}, titles...), ", "), o.Text
		return h
	}
	if o.Condition != assess.Well {
		titles = append(titles, troubleTitles(rows, o.Domain)...)
	}
	h.Title = cmp.Or(strings.Join(titles, ", "), o.Title)
	h.Text = o.clientsText(s, rows)
	return h
}

// problemsOfPeer are the kinds that a headline names by the [DirectorLine] of the peer.
var problemsOfPeer = []problem.Name{problem.PeerUnreachable, problem.DirectorStopped, problem.PeerDiffers}

// directorTitles returns what is wrong with the director, unless the lines of the directors say that better.
func (o *Summary) directorTitles() []string {
	isVague := o.topic == aboutRows || o.topic == aboutNothing || o.topic == aboutOtherProblem
	hasLines := o.DirectorLines() != nil
	isAboutLine := o.topic == aboutYield || o.topic == aboutDirectorLine
	isInLines := hasLines && isAboutLine
	if !isVague && !isInLines {
		return []string{o.Title}
	}
	isUnnamed := func(g ProblemGroup) bool {
		isNamedByLines := hasLines && slices.Contains(problemsOfPeer, g.Name)
		return g.Service == "" && !g.InLines && !isNamedByLines
	}
	if slices.ContainsFunc(o.Open, isUnnamed) {
		return []string{hasOtherProblem}
	}
	return nil
}

// clientsText says whether clients are served, and how many servers are up.
func (o *Summary) clientsText(s status.Status, rows []ServiceSummary) string {
	servers := o.Totals.ProvenText()
	stillServing := forcedAgainstChecks(rows)
	switch master := o.otherMaster(); {
	case o.topic == aboutStart, len(s.Policies) == 0:
		return o.textOfNoProblem()
	case s.OnlyVIPs && o.Totals.Servers == 0:
		return holdersText(s, o.PeerNames)
	case s.OnlyVIPs: // The servers are those of monitors.
		return holdersText(s, o.PeerNames) + "; " + servers
	case master != "":
		return "Clients go through " + master + "; " + servers
	case slices.ContainsFunc(rows, isClosed):
		return closedClientsText(rows)
	case len(stillServing) > 0:
		return o.Domain.List(stillServing, len(stillServing)) + " still " + phrase.Agree("gets clients", len(stillServing)) + "; " + servers
	case o.Condition == assess.Well || !isKnownToBeServed(s, o.Open, rows):
		return servers
	}
	return "Clients are served; " + servers
}

// forcedAgainstChecks names the servers that get clients although their checks fail.
func forcedAgainstChecks(rows []ServiceSummary) (names []string) {
	for _, r := range rows {
		for _, l := range r.Lines {
			if l.State == forcedState && l.checked == model.StateDown && l.Clients == getsClients {
				names = append(names, l.Name)
			}
		}
	}
	return phrase.Distinct(names)
}

// textOfNoProblem returns Text, unless that is the error of a file, which displays show in full below.
func (o *Summary) textOfNoProblem() string {
	if slices.ContainsFunc(o.Open, func(g ProblemGroup) bool { return g.Name == problem.PolicyRejected }) {
		return "No policy is active"
	}
	return o.Text
}

// otherMaster returns the name of the peer if that is master.
func (o *Summary) otherMaster() string {
	if o.Pair == nil || o.Pair[0].Role == vrrp.Master || o.Pair[1].Role != vrrp.Master {
		return ""
	}
	return o.Pair[1].Name
}

// doubtfulProblems are the warnings under which clients may well be failing.
var doubtfulProblems = []problem.Name{
	problem.VIPUnconfirmed, problem.OutageUnconfirmed, problem.ServiceForeign, problem.ServiceContested,
}

// isKnownToBeServed reports whether this director has clients, and serves all of them. That no outage is known does
// not prove it.
func isKnownToBeServed(s status.Status, open []ProblemGroup, rows []ServiceSummary) bool {
	isDoubt := func(g ProblemGroup) bool { return slices.Contains(doubtfulProblems, g.Name) }
	isBackup := func(vip vrrp.Status) bool { return vip.State != vrrp.Master }
	isUnproven := func(r ServiceSummary) bool {
		lacksPasses := !r.Monitor && !checksConfirmRotation(r.Lines)
		return r.Starting || r.closure.isReopening || lacksPasses
	}
	isBalanced := func(r ServiceSummary) bool { return !r.Monitor }
	if slices.ContainsFunc(open, isDoubt) || slices.ContainsFunc(s.VIPs, isBackup) || hasUnloadedFile(s) || isIncomplete(s) {
		return false
	}
	return slices.ContainsFunc(rows, isBalanced) && !slices.ContainsFunc(rows, isUnproven)
}

// checksConfirmRotation reports whether a server that gets clients here passes its checks, and none fails them. The
// condition of a row cannot tell that, because a force counts as up, and an outage can be silenced.
func checksConfirmRotation(lines []ServerLine) bool {
	servesWith := func(verdict model.State) bool {
		return slices.ContainsFunc(lines, func(l ServerLine) bool { return l.Clients == getsClients && l.checked == verdict })
	}
	return servesWith(model.StateUp) && !servesWith(model.StateDown)
}

// hasUnloadedFile reports whether a policy file was rejected, and has no earlier version that is still active.
func hasUnloadedFile(s status.Status) bool {
	return slices.ContainsFunc(assess.DirectorProblems(s), func(p problem.Problem) bool {
		isItsPolicy := func(policy status.PolicyStatus) bool { return policy.Name == p.Part }
		return p.Name == problem.PolicyRejected && !slices.ContainsFunc(s.Policies, isItsPolicy)
	})
}

// closureTitles returns texts such as "web is closed by maria for another 59m".
func closureTitles(rows []ServiceSummary, now time.Time) []string {
	var closures clauses
	for _, r := range rows {
		switch c := r.closure.current; {
		case c != nil:
			author := authorOf(model.AdminState{By: c.By, Owner: c.Owner})
			closures.add(r.Name, closedSummary+" "+authorText(author, c.Expires, now))
		case r.closure.isReopening:
			closures.add(r.Name, reopeningSummary)
		}
	}
	return closures.texts("virtual server")
}

// closedClientsText says what the clients of closed virtual servers get. There must be at least one.
func closedClientsText(rows []ServiceSummary) string {
	var outcomes clauses
	for _, r := range rows {
		if isClosed(r) {
			outcomes.add(r.Name, string(r.closure.outcome))
		}
	}
	return outcomesText(outcomes)
}

func outcomesText(outcomes clauses) string {
	return "Clients of " + strings.Join(outcomes.texts("virtual server"), "; those of ")
}

func isClosed(r ServiceSummary) bool { return r.closure.current != nil }

// maxSubjectWidth limits the names of one clause of a headline, in bytes. More are only counted.
const maxSubjectWidth = 40

// A clause is some subjects, and what is true of each, such as "is down".
type clause struct {
	subjects []string
	summary  string
}

// clauses are in the order in which their summaries were first added.
type clauses []clause

func (all *clauses) add(subject, summary string) {
	at := slices.IndexFunc(*all, func(c clause) bool { return c.summary == summary })
	if at < 0 {
		at = len(*all)
		*all = append(*all, clause{summary: summary})
	}
	(*all)[at].subjects = append((*all)[at].subjects, subject)
}

// texts returns a text such as "web1 and web2 are down" for each clause. The noun is for counting subjects.
func (all clauses) texts(noun string) (texts []string) {
	for _, c := range all {
		names := phrase.Distinct(c.subjects)
		subject := phrase.JoinWithAnd(names)
		if len(names) > 1 && len(subject) > maxSubjectWidth {
			subject = textfmt.Count(len(names), noun)
		}
		texts = append(texts, subject+" "+phrase.Agree(c.summary, len(names)))
	}
	return texts
}

// troubleTitles names the servers that do not simply work, the worst first, and then the virtual servers that have a
// problem which no line shows.
func troubleTitles(rows []ServiceSummary, d phrase.Domain) []string {
	var servers, services clauses
	open := slices.DeleteFunc(slices.Clone(rows), isClosed) // All servers of the others are out.
	for _, c := range assess.Conditions {
		for _, r := range open {
			for _, l := range r.Lines {
				if l.Condition == c && l.summary != "" {
					servers.add(d.Trim(l.Name)+whereText(l, open), l.summary)
				}
			}
		}
	}
	for _, r := range rows {
		hasOwnProblem := slices.ContainsFunc(r.Problems, func(g ProblemGroup) bool { return !g.InLines })
		if hasOwnProblem {
			services.add(r.Name, r.closure.otherSummary)
		}
	}
	return append(servers.texts("server"), services.texts("virtual server")...)
}

// whereText names the virtual servers in which a server has its state, if it has another state elsewhere.
func whereText(line ServerLine, rows []ServiceSummary) string {
	var services []string
	isMixed := false
	for _, r := range rows {
		for _, other := range r.Lines {
			switch {
			case other.Name != line.Name:
			case other.summary == line.summary:
				services = append(services, r.Name)
			default:
				isMixed = true
			}
		}
	}
	if !isMixed {
		return ""
	}
	return " (" + strings.Join(phrase.Distinct(services), ", ") + ")"
}
