package summary

import (
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

// A Query says what somebody looks at.
type Query struct {
	Find    string // only virtual servers with this in a name, an address or a reason
	Trouble bool   // only those that are not well
	Brief   bool   // a status leaves out checks without votes unless the server has a remarkable one, which halves it
	Sort    string // by "name", "policy", "connections" or "rate"; otherwise the worst first
	Limit   int    // rows
	Service string // the key of a virtual server to show whole; empty: none
	Events  int    // entries of the journal
	Explain bool   // a status has the last decision of each virtual server

	// NoServices is for a status of only the director and its policies, which costs the same on any site.
	NoServices bool

	// SkipsReasons lets a status omit the virtual servers that have Find only in a reason, which saves reading them.
	SkipsReasons bool

	// NamesPeers is for people: the texts of a view name VRRP peers, where scripts expect their addresses.
	NamesPeers bool

	// Within has the names or addresses of the only virtual servers that the viewer may see. Nil: all. The
	// daemon sets it from a key, and leaves everything else out of what it passes to [Look].
	Within *[]string
}

// Selects reports whether Find and Trouble let a virtual server pass.
func (q Query) Selects(s *status.ServiceStatus) bool {
	if q.Trouble && OfService("", s).Condition == assess.Well {
		return false
	}
	return q.finds(s, nil)
}

// Rejects is the [status.OutlineTest] of a status. It reports whether Selects rejects a plain virtual server anyway.
func (q Query) Rejects(r *status.Reading) bool {
	if !q.SkipsReasons {
		return false
	}
	return !q.finds(&status.ServiceStatus{Name: r.View.Name, Service: r.View.Spec.ServiceKey.String()}, r.Outline)
}

// outlineTest returns the test of a view. That needs whole servers only to search them, or to show them.
func (q Query) outlineTest() status.OutlineTest {
	size := 0
	return func(r *status.Reading) bool {
		size += 1 + len(r.Outline)
		isOpened := q.Service != "" && q.Service == r.View.Spec.ServiceKey.String()
		return size > maxSmallSite && !isOpened && q.typed() == ""
	}
}

func (q Query) typed() string { return strings.ToLower(strings.TrimSpace(q.Find)) }

// selectsRow is like Selects, but also finds the words that a view shows of a virtual server.
func (q Query) selectsRow(r *ServiceSummary, s *status.ServiceStatus) bool {
	if q.Trouble && r.Condition == assess.Well {
		return false
	}
	return q.Selects(s) || r.shows(s, q.typed())
}

// finds reports whether a virtual server has Find, as it was typed or as a canonical address. The outline may stand in for
// its servers. s.Outline is not read, because it is set only if there is no search, or [Query.Rejects] has found nothing.
func (q Query) finds(s *status.ServiceStatus, outline []status.ServerOutline) bool {
	typed := q.typed()
	if typed == "" || mentions(s, outline, typed) {
		return true
	}
	address := history.Canonical(typed)
	return address != typed && mentions(s, outline, address)
}

func mentions(s *status.ServiceStatus, outline []status.ServerOutline, lower string) bool {
	has := func(text string) bool { return strings.Contains(strings.ToLower(text), lower) }
	return has(s.Name) || has(s.Service) || has(s.Problem) ||
		slices.ContainsFunc(s.Open, func(p problem.Problem) bool { return string(p.Name) == lower }) ||
		slices.ContainsFunc(s.Members, func(m status.MemberStatus) bool { return m.Guest && has(m.Addr) }) ||
		slices.ContainsFunc(outline, func(srv status.ServerOutline) bool { return has(srv.Name) || has(srv.Addr.String()) }) ||
		slices.ContainsFunc(s.AllServers(), func(srv status.ServerStatus) bool { return has(srv.Name) || has(srv.Addr) || has(srv.StateReason()) })
}

// shows reports whether a text is in the words of a row, or in the state or the operator of one of its servers.
func (r *ServiceSummary) shows(s *status.ServiceStatus, lower string) bool {
	words := []string{r.Summary, r.Reason, r.Closure}
	for _, g := range r.Problems {
		words = append(words, g.Text)
	}
	for _, t := range r.Troubles {
		words = append(words, t.StateText()+t.ByText(), t.Reason, t.Did)
	}
	for i := range s.Servers {
		words = append(words, stateWords(&s.Servers[i])...)
	}
	return anyContains(words, lower)
}

// stateWords returns the state of a server and its operator. Either word for a drain finds it at any stage.
func stateWords(srv *status.ServerStatus) []string {
	words := []string{lineOfServer(srv).State}
	if srv.State == model.StateDraining {
		words = append(words, "draining", "drained")
	}
	if srv.AdminState != nil {
		words = append(words, srv.AdminState.By)
	}
	return words
}

func anyContains(texts []string, lower string) bool {
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(strings.ToLower(text), lower) })
}

const maxMatches = 5

// addMatches adds the servers that have a text, unless that is empty or finds the virtual server by its own name.
func (r *ServiceSummary) addMatches(s *status.ServiceStatus, lower string, now time.Time) {
	if anyContains([]string{s.Name}, lower) {
		return
	}
	notes, address := newNoteWriter(s, now), history.Canonical(lower)
	for i := range s.Servers {
		srv := &s.Servers[i]
		isMatch := anyContains(append(stateWords(srv), srv.Name, srv.StateReason()), lower) || strings.Contains(srv.Addr, address)
		if isMatch && len(r.Matches) == maxMatches {
			r.MoreMatches++
		} else if isMatch {
			line := lineOfServer(srv)
			line.Note = notes.noteOn(srv)
			r.Matches = append(r.Matches, line)
		}
	}
}
