package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"luavs/engine/journal"
	"luavs/engine/model"
)

// A problemID is a sum of the key of a problem. It is saved, and is part of the keys of alerts, so it never changes.
type problemID uint32

func idOf(key model.ProblemKey) problemID {
	switch {
	case key.Name == model.ProblemServerDown:
		return problemID(sum(key.Owner + " " + key.Addr))
	case key.Name == model.ProblemServiceAffected:
		return problemID(sum(key.Owner))
	case key.Name == model.ProblemIsolated:
		return problemID(sum(string(key.Name)))
	case key.Name.Kind().IsFinding:
		return problemID(sum("finding " + string(key.Name)))
	}
	return problemID(sum(fmt.Sprintf("%s %s %s %s", key.Name, key.Owner, key.Addr, key.Part)))
}

// A toldProblem is one that was reported and not resolved. Its alert is empty if only its ID was saved.
type toldProblem struct {
	alert
	Reach int `json:"reach,omitempty"` // of a finding: the most virtual servers that it has affected

	// Owed is true for a critical problem that was due and has not been delivered. It is reported even if it ends meanwhile.
	Owed bool `json:"owed,omitempty"`
}

type problems map[problemID]toldProblem

// A book is the problems that one origin reports: this director, its whole cluster, or its VRRP pair.
type book struct {
	from      origin
	told, now problems // before and after the report
}

func newBook(from origin, told problems) *book { return &book{from: from, told: told, now: problems{}} }

func (b *book) hasTold(id problemID) bool {
	_, told := b.told[id]
	return told
}

// addOpen adds a problem that is open now.
func (r *report) addOpen(b *book, p model.Problem) {
	id := idOf(p.Key())
	if _, repeated := b.now[id]; repeated {
		return
	}
	before, was := b.told[id]
	kept := toldProblem{alert: before.alert, Reach: max(before.Reach, len(p.Services))}
	if kept.Key == "" {
		kept.alert = b.from.identify(alertOf(p), id)
		kept.Summary = r.summaryOf(p)
	}
	b.now[id] = kept
	isNews := !was || kept.Reach > before.Reach
	isUrgentNews := isNews && isUrgent(p, r.urgentAge)
	if isUrgentNews {
		r.urgent = append(r.urgent, news{id, kept.Reach})
	}
	if !isNews && !before.Owed && !r.refresh {
		return
	}
	kept.Summary = r.summaryOf(p)
	withhold := func() {
		switch {
		case isUrgentNews || before.Owed:
			b.now[id] = toldProblem{alert: kept.alert, Reach: kept.Reach, Owed: true}
		case was:
			b.now[id] = before
		default:
			delete(b.now, id)
		}
	}
	r.changes = append(r.changes, change{alert: kept.alert, line: r.beginning(p), isOpen: true, withhold: withhold})
}

// alertOf returns the alert for a problem, without its key and its summary.
func alertOf(p model.Problem) alert {
	return alert{Kind: problemKind, Name: alertName(p.Name), Severity: severity(p.Severity), Service: p.ServiceName, Server: p.Server}
}

// absent returns the problems that were told and are not open.
func (b *book) absent() []problemID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.told)), func(id problemID) bool { _, open := b.now[id]; return open })
}

// An aftermath is what decides the fate of problems that were told and are not open.
type aftermath struct {
	list      *model.ProblemList
	undecided map[problemID]bool
	dismissed map[problemID]bool
	unwanted  map[problemID]bool          // open, but the notifier no longer covers them
	outages   map[problemID]model.Problem // that each server and virtual server would have if it were down
	servers   map[string]*model.Problem   // those of the real servers, by their subjects

	awaitsPolicies bool // it covers policies that may not be active yet
}

func newAftermath(list *model.ProblemList, subjects []journal.Subject, allPolicies bool) *aftermath {
	m := &aftermath{
		list: list, undecided: map[problemID]bool{}, unwanted: map[problemID]bool{}, outages: map[problemID]model.Problem{},
		dismissed: map[problemID]bool{}, servers: map[string]*model.Problem{}, awaitsPolicies: allPolicies && !list.Complete,
	}
	for key := range list.Undecided {
		m.undecided[idOf(key)] = true
	}
	for key := range list.Dismissed {
		m.dismissed[idOf(key)] = true
	}
	for _, p := range list.Open {
		m.unwanted[idOf(p.Key())] = true
	}
	for _, s := range subjects {
		p := model.NewProblem(model.ProblemServerDown, "")
		if s.Addr == "" {
			p = model.NewProblem(model.ProblemServiceAffected, "")
		}
		p.Service, p.ServiceName, p.Server, p.Addr = s.Service, s.Name, s.Server, s.Addr
		m.outages[idOf(p.Key())] = p
		if p.Addr != "" {
			m.servers[p.Subject()] = &p
		}
	}
	return m
}

// isRemoved reports whether a problem is an outage of something that no longer exists.
func (m *aftermath) isRemoved(id problemID, a alert) bool {
	_, exists := m.outages[id]
	name := model.ProblemName(a.Name)
	return !exists && (name == model.ProblemServerDown || name == model.ProblemServiceAffected)
}

func (m *aftermath) isUndecided(id problemID, a alert) bool {
	kind := model.ProblemName(a.Name).Kind()
	_, isSurveyed := m.outages[id]
	isKnownEarly := kind.Shared && (isSurveyed || !m.awaitsPolicies) || a.Name != "" && kind.IsFinding && m.list.Diagnosed
	return m.undecided[id] || m.list.Starting[a.Service] || !m.list.Complete && !isKnownEarly
}

// addAbsent resolves the problems of a book that are over, and keeps the others. Call it after addOpen.
func (r *report) addAbsent(b *book, m *aftermath) {
	ids, alerts := b.absent(), map[problemID]alert{}
	for _, id := range ids {
		alerts[id] = b.told[id].alert
		if outage, exists := m.outages[id]; exists && alerts[id].Key == "" {
			a := b.from.identify(alertOf(outage), id)
			a.Summary = outage.Subject() + " " + outage.Effect
			alerts[id] = a
		}
	}
	slices.SortStableFunc(ids, func(x, y problemID) int {
		return cmp.Or(cmp.Compare(alerts[x].Service, alerts[y].Service), cmp.Compare(alerts[x].Server, alerts[y].Server))
	})
	for _, id := range ids {
		a := alerts[id]
		if m.isUndecided(id, a) {
			r.keep(b, id, a)
			continue
		}
		if b.told[id].Owed && !m.unwanted[id] {
			r.addMissed(b, id, a)
		}
		l := m.ending(id, a)
		if a.Key == "" {
			a = b.from.identify(alert{Name: removed, Severity: warning}, id)
		}
		r.resolve(b, id, a, l)
	}
}

// ending returns the line that says how a problem has ended.
func (m *aftermath) ending(id problemID, a alert) line {
	l := end(a)
	switch {
	case a.Key == "":
		return unnamedEnd()
	case m.unwanted[id]:
		l.what = "no longer reported by this notifier"
	case m.dismissed[id]:
		return dismissal(a)
	case m.isRemoved(id, a):
		return removal(a)
	default:
		l.server, l.state = m.servers[a.subject()], l.what
	}
	return l
}

func (r *report) keep(b *book, id problemID, a alert) {
	b.now[id] = b.told[id]
	if r.refresh && a.Key != "" && !b.told[id].Owed {
		r.changes = append(r.changes, change{alert: a, isOpen: true, withhold: func() {}})
	}
}

// addMissed adds the beginning of a problem that is owed and over. Its end must follow.
func (r *report) addMissed(b *book, id problemID, a alert) {
	l := missed(a)
	a.Summary = l.text()
	r.changes = append(r.changes, change{alert: a, line: l, withhold: func() { b.now[id] = b.told[id] }})
}

func (r *report) resolve(b *book, id problemID, a alert, l line) {
	withhold := func() {
		_, isStillOwed := b.now[id]
		if !isStillOwed {
			b.now[id] = toldProblem{alert: b.told[id].alert, Reach: b.told[id].Reach}
		}
	}
	r.changes = append(r.changes, change{alert: a.resolvedAs(l.text()), line: l, withhold: withhold})
}
