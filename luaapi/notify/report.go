package notify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/engine/outlook"
)

// A Message is what people are told.
type Message struct {
	Kind    string `json:"kind"` // "problem", "resolved", "note" or "test"
	Subject string `json:"subject"`
	Text    string `json:"text"`
	Host    string `json:"host"`
	Policy  string `json:"policy"`
}

const (
	maxLines   = 20  // of each part of a message
	maxAlerts  = 100 // of a message
	maxSummary = 500 // bytes
	maxShort   = 100 // bytes of a summary that the receiver has rejected at its full length

	maxMailSubject = 120 // bytes
	maxBriefNames  = maxMailSubject / 2
)

// A report compares what is wrong now with what was told.
type report struct {
	own, shared, pair *book
	refresh           bool     // it repeats the open problems
	notes             []string // those that count as delivered
	changes           []change

	urgentAge time.Duration             // see [Notifier.urgentAge]
	urgent    []news                    // that was not reported before
	critical  map[model.ProblemKey]bool // the critical problems that were open when it was made
	addresses map[string]string         // of virtual servers by name, if a finding needs them
}

// A news is a problem that has begun, or a finding that has spread.
type news struct {
	id    problemID
	reach int
}

// A change is an alert to deliver.
type change struct {
	alert
	line     line   // for a message that sums up
	isOpen   bool   // it is about a problem that is not over
	withhold func() // records in the report that it was not delivered, so that the next report has it again
}

func (c change) isCriticalProblem() bool { return c.Kind == problemKind && c.Severity == critical }

// shortened returns a change for a receiver that has rejected it. That of a problem quotes no server any more.
func (c change) shortened() change {
	text := c.Summary
	if c.Kind != noteKind {
		text = fmt.Sprintf("%s: %s (shortened)", c.subject(), c.Name)
	}
	c.line = line{what: checks.Printable(text, maxShort)}
	c.Summary = c.line.text()
	if c.Kind == resolvedKind {
		c.alert = c.resolvedAs(c.Summary)
	}
	return c
}

func (r *report) addNotes(notes []string) {
	r.notes = slices.Clone(notes)
	for _, note := range notes {
		withhold := func() { r.notes = slices.DeleteFunc(r.notes, func(other string) bool { return other == note }) }
		r.changes = append(r.changes, change{alert: r.own.from.remark(noteKind, note), line: line{what: note}, withhold: withhold})
	}
}

// sortedChanges returns the changes to deliver, the most urgent first.
func (r *report) sortedChanges(withResolved bool) []change {
	changes := slices.DeleteFunc(slices.Clone(r.changes), func(c change) bool { return c.Kind == resolvedKind && !withResolved })
	kinds, severities := []string{problemKind, noteKind, resolvedKind}, []severity{critical, warning, info}
	slices.SortStableFunc(changes, func(a, b change) int {
		return cmp.Or(
			slices.Index(kinds, a.Kind)-slices.Index(kinds, b.Kind),
			slices.Index(severities, a.Severity)-slices.Index(severities, b.Severity),
			rank(model.ProblemName(a.Name))-rank(model.ProblemName(b.Name)),
		)
	})
	return changes
}

// noticeOf returns the message for sorted changes. Its text either sums them up, or has a line for each.
func (r *report) noticeOf(changes []change, sumUp bool) notice {
	var alerts []alert
	for _, c := range changes[:min(len(changes), maxAlerts)] {
		alerts = append(alerts, c.alert)
	}
	if !sumUp {
		return noticeOf(alerts...)
	}
	m := newNotice(r.sumUp(changes), alerts)
	m.headline = r.sumUp(inBrief(changes)).Subject
	return m
}

// inBrief returns changes whose lines suit the subject of a mail.
func inBrief(changes []change) []change {
	changes = slices.Clone(changes)
	for i := range changes {
		changes[i].line.facts, changes[i].line.isBrief = "", true
	}
	return changes
}

// sumUp returns a message with one line for each cause of some sorted changes.
func (r *report) sumUp(changes []change) Message {
	var began, ended []line
	var notes []string
	for _, c := range changes {
		switch c.Kind {
		case problemKind:
			began = append(began, c.line)
		case noteKind:
			notes = append(notes, c.Summary)
		default:
			ended = append(ended, c.line)
		}
	}
	endings := paragraph(resolvedPrefix, ended)
	all := slices.Concat(paragraph("", began), notes, endings)
	m := Message{Kind: changes[0].Kind, Subject: all[0]}
	endsOutage := slices.ContainsFunc(changes, func(c change) bool { return c.Kind == resolvedKind && c.Severity == critical })
	if endsOutage && m.Kind != resolvedKind { // a pager may show only the subject
		m.Subject += "; " + endings[0]
	}
	if open := len(r.own.now) + len(r.shared.now) + len(r.pair.now); open > 0 {
		all = append(all, "", fmt.Sprintf("LuaVS now has %s in total. Run luavs status for details.", outlook.Count(open, "open problem")))
	}
	m.Text = strings.Join(all, "\n")
	return m
}
