package summary

import (
	"cmp"
	"slices"
	"strings"

	"luavs/engine/status/phrase"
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
