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
	"luavs/internal/textfmt"
)

// Of all that is wrong with a director, one thing gives the summary its condition, its title and its text.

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
			names := t.names.Domain.List(trouble.Names, trouble.Count)
			why = append(why, trouble.What(now)+" ("+names+")")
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
		why = append(why, fmt.Sprintf("%s %s%s: %s", g.down.countText(cause), cause.StateText(), cause.AgeText(now), cause.Reason))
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

// firstAlert returns the first firing alert of a policy that has a severity.
func firstAlert(all []problem.Problem, severity problem.Severity) (problem.Problem, bool) {
	for _, p := range all {
		if p.Name == problem.AlertFiring && p.Severity == severity {
			return p, true
		}
	}
	return problem.Problem{}, false
}

func alertVerdict(c assess.Condition, alert problem.Problem) verdict {
	return directorVerdict(c, "Alert "+alert.Subject()+" "+alert.Effect, alert.Evidence)
}

// noteStop adds a stop to the verdict, unless it is nil. A stop is no problem, so the condition stays, and a problem
// keeps the title.
func (o *Summary) noteStop(stop *status.Stopping) {
	if stop == nil {
		return
	}
	const title = "LuaVS is stopping"
	waiting := "Waiting for " + cmp.Or(textfmt.ShortList(stop.WaitsFor, phrase.MaxReasons, ", "), "its shutdown to complete")
	if o.Condition == assess.Well || o.Condition == assess.Hand {
		o.Title, o.Text = title, waiting
		o.topic = aboutDirector
		return
	}
	o.Text = strings.TrimSpace(title + ". " + waiting + ". " + o.Text)
}
