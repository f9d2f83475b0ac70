package summary

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// A Digest describes an incident as the dashboard does: by virtual server, with how many of its servers are affected,
// why, and only then which. Where room is short, it drops host names first, then causes, and virtual servers last.
//
// If the same servers are affected in many virtual servers, it names those servers first.
type Digest struct {
	entries []entry
	lead    string // begins each headline; see [sharedServers]
}

// DigestOf returns the digest of some statements, of which the most urgent must come first.
func DigestOf(statements []Statement) (d Digest) {
	if len(statements) == 1 {
		return Digest{entries: []entry{statements[0].entry()}}
	}
	d.lead = sharedServers(statements)
	indexOf := map[string]int{}
	for _, s := range statements {
		_, hasEntry := indexOf[s.Subject]
		if !hasEntry && !s.IsSentence {
			indexOf[s.Subject] = len(d.entries)
		}
		if s.Server == "" {
			d.entries = append(d.entries, s.entry())
			continue
		}
		if !hasEntry {
			d.entries = append(d.entries, entry{
				subjects: []string{s.Subject}, effect: s.Row.Summary, policyReason: s.Row.Reason, isAboutServers: true,
			})
		}
		d.entries[indexOf[s.Subject]].addServer(s)
	}
	return d
}

const (
	// maxDigestLines is how many entries get a line of their own. The others share one of up to maxDigestLine bytes.
	maxDigestLines = 20
	maxDigestLine  = 2000
)

// Lines returns a line for each virtual server or other subject, which begins with prefix and is followed by advice.
// Subjects of which the same is said share a line, as when one machine fails behind several virtual servers.
func (d Digest) Lines(prefix string) (lines []string) {
	entries := merge(d.entries, phrase.WithHosts)
	for i, e := range entries {
		if i == maxDigestLines {
			return append(lines, prefix+Digest{entries: entries[i:]}.Headline(maxDigestLine))
		}
		lines = append(lines, prefix+e.line())
		for _, advice := range e.advice {
			if !slices.Contains(lines, "  "+advice) {
				lines = append(lines, "  "+advice)
			}
		}
	}
	return lines
}

// IsSingle reports whether the first of [Digest.Lines] says everything but the advice.
func (d Digest) IsSingle() bool { return len(merge(d.entries, phrase.WithHosts)) == 1 }

// Line returns the whole digest in one line, with as much detail as fits in about so many bytes.
func (d Digest) Line(room int) string {
	for _, level := range []phrase.Detail{phrase.WithHosts, phrase.WithAges} {
		if line := d.sentences(level); len(line) <= room {
			return line
		}
	}
	return d.Headline(room)
}

// Headline is like [Digest.Line], but leaves host names and addresses to the text that follows it. If there is no room
// for the causes of each subject, it gives the most frequent one, unless that would displace a subject.
func (d Digest) Headline(room int) string {
	cause := d.mainCause()
	rest := room - len(d.lead)
	for _, line := range []string{d.sentences(phrase.WithCauses), d.sentences(phrase.WithEffects) + cause, d.namesOnly(rest) + cause} {
		if len(line) <= rest {
			return d.lead + line
		}
	}
	return d.Title(room)
}

// Title is like [Digest.Headline], but leaves out the causes too.
func (d Digest) Title(room int) string {
	rest := room - len(d.lead)
	if line := d.sentences(phrase.WithEffects); len(line) <= rest {
		return d.lead + line
	}
	return d.lead + d.namesOnly(rest)
}

func (d Digest) sentences(level phrase.Detail) string {
	var texts []string
	for _, e := range merge(d.entries, level) {
		texts = append(texts, strings.TrimSuffix(e.text(level), "."))
	}
	return strings.Join(texts, ". ")
}

// mainCause returns a sentence to append with the most frequent reason, or "" if no server has one.
func (d Digest) mainCause() string {
	servers := map[string]int{}
	commonest, total := "", 0
	for _, e := range d.entries {
		for _, g := range e.groups {
			total += g.Count
			if g.Reason == "" || g.Reason == phrase.OtherCauses {
				continue
			}
			servers[g.Reason] += g.Count
			if servers[g.Reason] > servers[commonest] {
				commonest = g.Reason
			}
		}
	}
	if commonest == "" {
		return ""
	}
	label := ". Main cause"
	if 2*servers[commonest] <= total {
		label = ". One of several causes"
	}
	if last := d.entries[len(d.entries)-1]; len(last.groups) == 0 {
		label += " for the servers" // It would otherwise read as the cause of the last problem.
	}
	return label + ": " + commonest
}

// namesOnly says what has happened to the most urgent subjects, and only names the others.
func (d Digest) namesOnly(room int) string {
	entries := merge(d.entries, phrase.WithEffects)
	line := entries[0].textWithin(phrase.WithEffects, room)
	var others []string
	for _, e := range entries[1:] {
		for _, subject := range e.subjects {
			others = append(others, cmp.Or(subject, "the director"))
		}
	}
	if len(others) == 0 {
		return line
	}
	line += ". Others: "
	return line + phrase.ListWithin(others, room-len(line))
}

// maxEvidence limits the evidence of an entry, in bytes.
const maxEvidence = 500

// An entry is what a [Digest] says about one subject, or about several alike. See [Statement] for its fields.
type entry struct {
	subjects      []string
	effect, facts string
	isSentence    bool
	evidence      string
	briefEvidence string   // replaces evidence that has host names
	explained     []string // see [model.RowSummary.Explained]
	policyReason  string
	groups        []phrase.ServerGroup
	advice        []string

	// isAboutServers is true if the subjects have no news of their own, so that the effect only describes them.
	isAboutServers bool
}

// addServer adds a statement about a real server to the group with its state and reason.
func (e *entry) addServer(s Statement) {
	if s.problem == problem.ServerDown && slices.Contains(e.explained, s.Evidence) {
		return
	}
	next := phrase.ServerGroup{State: s.Effect, Reason: textfmt.Printable(s.Evidence, phrase.MaxGroupReason)}
	isSame := func(g phrase.ServerGroup) bool { return g.State == next.State && g.Reason == next.Reason }
	overflows := len(e.groups) >= assess.MaxTroubles && !slices.ContainsFunc(e.groups, isSame)
	if overflows && next.Reason != "" {
		next.Reason = phrase.OtherCauses
	}
	if !slices.ContainsFunc(e.groups, isSame) {
		e.groups = append(e.groups, next)
		e.advice = slices.Concat(e.advice, s.Advice)
	}
	g := &e.groups[slices.IndexFunc(e.groups, isSame)]
	g.Count++
	g.Names = append(g.Names, s.Server)
}

func (e entry) text(level phrase.Detail) string { return e.textWithin(level, maxDigestLine) }

// textWithin returns the entry as a sentence, with as many of its subjects as fit.
func (e entry) textWithin(level phrase.Detail, room int) string {
	predicate := e.predicate(level, len(e.subjects))
	if e.isSentence {
		return strings.TrimSpace(predicate)
	}
	return phrase.ListWithin(e.subjects, room-len(e.effect)) + predicate
}

// predicate returns what follows so many subjects.
func (e entry) predicate(level phrase.Detail, subjects int) (text string) {
	if e.effect != "" {
		text = " " + phrase.Agree(e.effect, subjects)
	}
	if level == phrase.WithHosts {
		text += e.facts
	}
	causes := e.causes(level)
	isComplete := level == phrase.WithEffects && e.effect != ""
	if isComplete || len(causes) == 0 {
		return text
	}
	return text + ": " + strings.Join(causes, "; ")
}

// causes returns the evidence, the groups of servers and the reason of the policy.
func (e entry) causes(level phrase.Detail) (all []string) {
	evidence := e.evidence
	if level < phrase.WithHosts {
		evidence = cmp.Or(e.briefEvidence, evidence)
	}
	if evidence != "" {
		all = append(all, evidence)
	}
	for _, g := range e.groups {
		all = append(all, g.Text(level))
	}
	if e.policyReason != "" {
		all = append(all, phrase.PolicyText(e.policyReason))
	}
	return all
}

// merge combines the entries that differ only in their subjects at a level of detail.
func merge(entries []entry, level phrase.Detail) (merged []entry) {
	type saying struct{ subject, predicate string }
	isSaid := map[saying]bool{}
	indexOf := map[string]int{}
	for _, e := range entries {
		predicate := e.predicate(level, 1)
		subjects := e.subjects
		if _, isKnown := indexOf[predicate]; !isKnown {
			indexOf[predicate] = len(merged)
			e.subjects = nil
			merged = append(merged, e)
		}
		into := &merged[indexOf[predicate]]
		for _, subject := range subjects {
			if !isSaid[saying{subject, predicate}] {
				isSaid[saying{subject, predicate}] = true
				into.subjects = append(into.subjects, subject)
			}
		}
	}
	return merged
}

// A machine can be behind dozens of virtual servers, whose names would push its own out of sight, so it comes first.
const (
	// fewNames is how many names a reader takes in at a glance.
	fewNames = 3

	// maxLead limits the list of servers that begins a headline, in bytes.
	maxLead = 40
)

// sharedServers returns a text such as "web1: " if the statements are about a few servers in many virtual servers. It
// returns "" if the most urgent one is about something else, such as an outage.
func sharedServers(statements []Statement) string {
	servers, services := map[string]bool{}, map[string]bool{}
	for _, s := range statements {
		if s.Server != "" {
			servers[s.Server] = true
			services[s.Subject] = true
		}
	}
	areShared := len(services) > fewNames && len(servers) <= fewNames
	if !areShared || statements[0].Server == "" {
		return ""
	}
	return phrase.ListWithin(slices.Sorted(maps.Keys(servers)), maxLead) + ": "
}

// line returns the entry in full. With many subjects, it reads "web1 down: refused. a, b, c, d have 1 of 2 servers up".
func (e entry) line() string {
	if !e.isAboutServers || len(e.subjects) <= fewNames {
		return e.text(phrase.WithHosts)
	}
	var news []string
	for _, g := range e.groups {
		text := g.List() + " " + phrase.Agree(g.State, g.Count)
		if g.Reason != "" {
			text += ": " + g.Reason
		}
		news = append(news, text)
	}
	separator := ". "
	if e.effect == "" {
		separator = ", in "
	}
	e.groups = nil
	return strings.Join(news, "; ") + separator + e.text(phrase.WithHosts)
}

func (r *ServiceSummary) entry(now time.Time) entry {
	e := entry{subjects: []string{r.Name}, effect: r.Summary, policyReason: r.Reason}
	for _, t := range r.Troubles {
		g := t.Group()
		g.Age = t.AgeText(now)
		e.groups = append(e.groups, g)
	}
	var evidence []string
	for _, g := range r.Problems {
		if g.Server == "" {
			evidence = append(evidence, g.Evidence)
		} else {
			e.groups = append(e.groups, phrase.ServerGroup{State: g.Effect, Reason: g.Evidence, Names: g.servers, Count: g.Count})
		}
	}
	e.evidence = textfmt.Printable(strings.Join(evidence, "; "), maxEvidence)
	return e
}

// Line returns the verdict and every row that needs attention in one line of about so many bytes. The view must come
// from [Look], and not from its JSON form.
func (v View) Line(room int) string {
	o := v.Summary
	if len(o.diagnosed) > 0 {
		o.Title = clientsOf(o.diagnosed, room/2) + " are affected"
	}
	var d Digest
	for _, r := range v.Rows {
		isInTitle := len(o.diagnosed) > 0 && r.Diagnosed && len(r.Open) == 0
		if slices.Contains([]assess.Condition{assess.Bad, assess.Warn}, r.Condition) && !isInTitle {
			d.entries = append(d.entries, r.entry(v.Now))
		}
	}
	verdict := o.String()
	isComplete := o.topic == aboutRows && len(d.entries) == 1 && len(verdict) <= room
	switch {
	case isComplete || len(d.entries) == 0:
		return verdict
	case o.topic == aboutRows && o.Services[o.Condition] == 1:
		return d.Line(room) // It begins with the title.
	case o.topic == aboutRows:
		verdict = o.Title
	}
	verdict = strings.TrimSuffix(verdict, ".") + ". "
	return verdict + d.Line(room-len(verdict))
}
