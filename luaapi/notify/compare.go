package notify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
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
}

type problems map[problemID]toldProblem

// A book is the problems that one origin reports: this director, or its whole cluster.
type book struct {
	from      origin
	told, now problems // before and after the report
}

func newBook(from origin, told problems) *book { return &book{from: from, told: told, now: problems{}} }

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
	}
	b.now[id] = kept
	isNews := !was || kept.Reach > before.Reach
	if isNews {
		r.began.add(beginning(p))
	}
	if isNews || r.refresh {
		kept.Summary = summaryOf(p)
		r.addChange(b, id, kept.alert)
	}
}

func alertOf(p model.Problem) alert {
	return alert{Kind: problemKind, Name: alertName(p.Name), Severity: severity(p.Severity), Service: p.ServiceName, Server: p.Server, Summary: summaryOf(p)}
}

func (r *report) addChange(b *book, id problemID, a alert) {
	r.changes = append(r.changes, change{a, func() {
		if before, was := b.told[id]; was {
			b.now[id] = before
		} else {
			delete(b.now, id)
		}
	}})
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

	awaitsPolicies bool // it covers policies that may not be active yet
}

func newAftermath(list *model.ProblemList, subjects []journal.Subject, allPolicies bool) *aftermath {
	m := &aftermath{
		list: list, undecided: map[problemID]bool{}, unwanted: map[problemID]bool{}, outages: map[problemID]model.Problem{},
		dismissed: map[problemID]bool{}, awaitsPolicies: allPolicies && !list.Complete,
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
	}
	return m
}

// isRemoved reports whether a problem is an outage of something that no longer exists, or is known only by its ID.
func (m *aftermath) isRemoved(id problemID, a alert) bool {
	_, exists := m.outages[id]
	name := model.ProblemName(a.Name)
	return !exists && (name == "" || name == model.ProblemServerDown || name == model.ProblemServiceAffected)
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
			alerts[id] = b.from.identify(alertOf(outage), id)
		}
	}
	slices.SortStableFunc(ids, func(x, y problemID) int {
		return cmp.Or(cmp.Compare(alerts[x].Service, alerts[y].Service), cmp.Compare(alerts[x].Server, alerts[y].Server))
	})
	for _, id := range ids {
		a := alerts[id]
		switch {
		case m.isUndecided(id, a):
			r.keep(b, id, a)
		case m.unwanted[id] && a.Key != "":
			r.resolve(b, id, a, line{name: model.ProblemName(a.Name), whom: end(a).whom, what: "no longer reported by this notifier"})
		case m.dismissed[id] && a.Key != "":
			r.resolve(b, id, a, dismissal(a))
		case m.isRemoved(id, a):
			r.resolveRemoved(b, id, a)
		default:
			r.resolve(b, id, a, end(a))
		}
	}
}

func (r *report) keep(b *book, id problemID, a alert) {
	b.now[id] = b.told[id]
	if r.refresh && a.Key != "" {
		r.addChange(b, id, a)
	}
}

func (r *report) resolve(b *book, id problemID, a alert, l line) {
	r.ended.add(l)
	r.addChange(b, id, a.resolvedAs(l.text()))
}

func (r *report) resolveRemoved(b *book, id problemID, a alert) {
	summary := cmp.Or(a.Server, a.Service, "a server") + " was removed"
	if a.Key == "" {
		a = b.from.identify(alert{Name: removed, Severity: warning}, id)
	}
	if a.Name == removed && b == r.own {
		summary = "a problem is over"
		r.forgotten++
	} else {
		r.removed++
	}
	r.addChange(b, id, a.resolvedAs(summary))
}

// endedTexts returns the lines about the problems that are over.
func (r *report) endedTexts() []string {
	const prefix = "Resolved: "
	texts := r.ended.texts(prefix)
	if r.removed > 0 {
		texts = append(texts, prefix+outlook.Count(r.removed, "problem")+" ended with servers that were removed")
	}
	if r.forgotten > 0 {
		texts = append(texts, prefix+outlook.Count(r.forgotten, "other problem"))
	}
	return texts
}
