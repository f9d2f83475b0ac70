package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/outlook"
	"luavs/engine/status"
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

// problems are what is wrong, by a sum of what it is about. The alert is empty if only the sum was saved.
type problems map[uint32]alert

// A report compares what is wrong now with what was told.
type report struct {
	own, servers             origin
	refresh                  bool // it repeats the open problems
	provisional              bool // it has kept problems open that may be over, and no event will say so
	told, now                problems
	gone                     problems // of told, those that it has not met
	notes                    []string // those that count as delivered
	affected, down, resolved lines
	findings                 findingNews
	changes                  []change
}

// A change is an alert to deliver.
type change struct {
	alert
	withhold func() // records in the report that it was not delivered, so that the next report has it again
}

// lines have one line for each thing that happened, with all that it happened to.
type lines []line

type line struct {
	what  string
	names []string
}

func (all *lines) add(name, what string) {
	find := func() int { return slices.IndexFunc(*all, func(l line) bool { return l.what == what }) }
	if len(*all) >= maxLines && find() < 0 {
		what = "down, for other reasons"
	}
	if find() < 0 {
		*all = append(*all, line{what: what})
	}
	l := &(*all)[find()]
	l.names = append(l.names, name)
}

func (all lines) texts(prefix string) (texts []string) {
	for _, l := range all {
		texts = append(texts, prefix+journal.List(l.names, len(l.names))+" "+l.what)
	}
	return texts
}

func (r *report) addIsolation(now *bool) {
	const what, over = "responds to this director; LuaVS takes none out for now", "reaches servers again"
	a := alert{Name: isolated, Severity: critical, Summary: "No server " + what}
	switch began, ended := r.compare("isolated", a, "the director "+over, now != nil && *now, now == nil); {
	case began:
		r.affected.add("No server", what)
	case ended:
		r.resolved.add("the director", over)
	}
}

// compare records whether something is wrong. If that is not known, it stays as it was told. Over is the
// summary for the end of the problem.
func (r *report) compare(about string, present alert, over string, wrong, unknown bool) (began, ended bool) {
	id := sum(about)
	a, was := r.told[id]
	is := wrong && !unknown || unknown && was
	if !was && !is {
		return false, false
	}
	delete(r.gone, id)
	present.Kind, present.Summary = problemKind, checks.Printable(present.Summary, maxSummary)
	if a.Key == "" {
		a = r.servers.identify(present, id)
	}
	if !is {
		r.addChange(id, a.resolvedAs(over))
		return false, true
	}
	r.now[id] = a
	if !unknown {
		a.Summary = present.Summary
	}
	if !was || r.refresh {
		r.addChange(id, a)
	}
	return !was, false
}

func (r *report) addChange(id uint32, a alert) {
	r.changes = append(r.changes, change{a, func() {
		if before, was := r.told[id]; was {
			r.now[id] = before
		} else {
			delete(r.now, id)
		}
	}})
}

func (r *report) addService(v *engine.ServiceView) {
	const serves, up = "serves its clients again", "up again"
	s := status.Reading{View: v}.Status()
	row := outlook.RowOf(v.Policy, &s)
	a := alert{Name: serviceAffected, Severity: critical, Service: s.Name, Summary: s.Name + " " + row.Summary}
	switch began, ended := r.compare(s.Service, a, s.Name+" "+serves, row.Condition == outlook.Bad, !s.Settled); {
	case began:
		r.affected.add(s.Name, row.Summary)
	case ended:
		r.resolved.add(s.Name, serves)
	}
	for _, srv := range s.Servers {
		down := srv.State == engine.StateDown // a server in maintenance may fail
		name, what := srv.Name+" in "+s.Name, "down: "+srv.Reason
		a := alert{Name: serverDown, Severity: warning, Service: s.Name, Server: srv.Name, Summary: name + " " + what}
		switch began, ended := r.compare(s.Service+" "+srv.Addr, a, name+" "+up, down, !down && srv.State != engine.StateUp); {
		case began:
			r.down.add(name, what)
		case ended:
			r.resolved.add(name, up)
		}
	}
	if !s.Settled {
		r.carryOverAbsent(s.Name)
	}
}

// carryOverAbsent keeps the problems of servers open that a service lacks while it starts: its source may yet list them.
func (r *report) carryOverAbsent(service string) {
	for id, a := range r.gone {
		if a.Service != service {
			continue
		}
		delete(r.gone, id)
		r.now[id], r.provisional = a, true
		if r.refresh {
			r.addChange(id, a)
		}
	}
}

// addRemoved resolves the problems that the report has not met. Call it after all services were added.
func (r *report) addRemoved() {
	if len(r.gone) > 0 {
		r.resolved.add(outlook.Count(len(r.gone), "problem"), "ended with servers that were removed")
	}
	for _, id := range slices.Sorted(maps.Keys(r.gone)) {
		a := r.gone[id]
		if a.Key == "" {
			a = r.servers.identify(alert{Name: removed, Severity: warning}, id)
		}
		r.addChange(id, a.resolvedAs(cmp.Or(a.Server, a.Service, "a server")+" was removed"))
	}
}

func (r *report) addFindings(news findingNews) {
	const over = "no longer found"
	r.findings = news
	for _, name := range slices.Sorted(maps.Keys(news.open)) {
		began := slices.ContainsFunc(news.began, func(f status.Finding) bool { return f.Name == name })
		if began || r.refresh {
			r.changes = append(r.changes, change{news.alert(r.own, name), func() { news.withhold(name) }})
		}
	}
	for _, name := range news.cleared {
		r.resolved.add(string(name), over)
		a := news.alert(r.own, name).resolvedAs(string(name) + " " + over)
		r.changes = append(r.changes, change{a, func() { news.withhold(name) }})
	}
}

func (r *report) addNotes(notes []string) {
	r.notes = notes
	for _, note := range notes {
		withhold := func() { r.notes = slices.DeleteFunc(r.notes, func(other string) bool { return other == note }) }
		r.changes = append(r.changes, change{r.own.remark(noteKind, note), withhold})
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
	if !withResolved {
		r.resolved = nil
	}
	var all []string
	for _, part := range []struct {
		kind  string
		texts []string
	}{{problemKind, slices.Concat(r.affected.texts(""), r.findings.problemLines(), r.down.texts(""))}, {noteKind, r.notes}, {resolvedKind, r.resolved.texts("Resolved: ")}} {
		if all = append(all, part.texts...); len(all) > 0 {
			m.Kind, m.Subject = cmp.Or(m.Kind, part.kind), all[0]
		}
	}
	if open := len(r.now) + len(r.findings.open); open > 0 {
		all = append(all, "", fmt.Sprintf("Open now: %s. luavs status says more.", outlook.Count(open, "problem")))
	}
	m.Text = strings.Join(all, "\n")
	return m
}
