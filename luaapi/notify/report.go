package notify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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
)

// A report compares what is wrong now with what was told.
type report struct {
	own, shared  *book
	refresh      bool     // it repeats the open problems
	notes        []string // those that count as delivered
	began, ended lines
	changes      []change

	removed   int // outages that ended with their servers
	forgotten int // other problems that ended, and of which only the ID was saved
}

// A change is an alert to deliver.
type change struct {
	alert
	withhold func() // records in the report that it was not delivered, so that the next report has it again
}

func (r *report) addNotes(notes []string) {
	r.notes = notes
	for _, note := range notes {
		withhold := func() { r.notes = slices.DeleteFunc(r.notes, func(other string) bool { return other == note }) }
		r.changes = append(r.changes, change{r.own.from.remark(noteKind, note), withhold})
	}
}

// A parcel is a message with the changes that it delivers.
type parcel struct {
	notice  notice
	changes []change
}

// parcels returns the messages for the difference, the most urgent first. Each has at most batch alerts.
// If batch is zero, one message sums up all.
func (r *report) parcels(withResolved bool, batch int) (all []parcel) {
	changes := slices.DeleteFunc(slices.Clone(r.changes), func(c change) bool { return c.Kind == resolvedKind && !withResolved })
	if len(changes) == 0 {
		return nil
	}
	kinds, severities := []string{problemKind, noteKind, resolvedKind}, []severity{critical, warning, info}
	slices.SortStableFunc(changes, func(a, b change) int {
		return cmp.Or(
			slices.Index(kinds, a.Kind)-slices.Index(kinds, b.Kind),
			slices.Index(severities, a.Severity)-slices.Index(severities, b.Severity),
			rank(model.ProblemName(a.Name))-rank(model.ProblemName(b.Name)),
		)
	})
	if batch == 0 {
		listed := alertsOf(changes[:min(len(changes), maxAlerts)])
		return []parcel{{newNotice(r.message(withResolved), listed), changes}}
	}
	for part := range slices.Chunk(changes, batch) {
		all = append(all, parcel{noticeOf(alertsOf(part)...), part})
	}
	return all
}

func alertsOf(changes []change) (alerts []alert) {
	for _, c := range changes {
		alerts = append(alerts, c.alert)
	}
	return alerts
}

// message returns the message that sums up the difference.
func (r *report) message(withResolved bool) (m Message) {
	var ended []string
	if withResolved {
		ended = r.endedTexts()
	}
	var all []string
	for _, part := range []struct {
		kind  string
		texts []string
	}{{problemKind, r.began.texts("")}, {noteKind, r.notes}, {resolvedKind, ended}} {
		if all = append(all, part.texts...); len(all) > 0 {
			m.Kind, m.Subject = cmp.Or(m.Kind, part.kind), all[0]
		}
	}
	if open := len(r.own.now) + len(r.shared.now); open > 0 {
		all = append(all, "", fmt.Sprintf("Open now: %s. luavs status says more.", outlook.Count(open, "problem")))
	}
	m.Text = strings.Join(all, "\n")
	return m
}
