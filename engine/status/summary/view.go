package summary

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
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
	typed := q.typed()
	if typed == "" || mentions(s, typed) {
		return true
	}
	address := history.Canonical(typed)
	return address != typed && mentions(s, address)
}

// Rejects is the [status.OutlineTest] of a status. It reports whether Selects rejects a plain virtual server anyway.
func (q Query) Rejects(r *status.Reading) bool {
	if !q.SkipsReasons {
		return false
	}
	texts := []string{r.View.Name, r.View.Spec.ServiceKey.String()}
	for _, srv := range r.Outline {
		texts = append(texts, srv.Name, srv.Addr.String())
	}
	typed := q.typed()
	return !anyContains(texts, typed) && !anyContains(texts, history.Canonical(typed))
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

// A View is one picture of luavs top or of the dashboard.
type View struct {
	Host     string                `json:"host"`
	Director string                `json:"director,omitempty"` // the value of --director, which defaults to Host
	Now      time.Time             `json:"now"`
	Summary  Summary               `json:"outlook"`
	VIPs     []vrrp.Status         `json:"vips,omitempty"`
	Rows     []ServiceSummary      `json:"rows"`
	More     int                   `json:"more"` // rows beyond the limit
	Service  *status.ServiceStatus `json:"service,omitempty"`
	Seen     string                `json:"seen,omitempty"`    // the [Fingerprint] of Service, or else of a small site
	Details  *Details              `json:"details,omitempty"` // of Service
	Events   []Event               `json:"events"`            // the newest first

	// RefreshSeconds is for [View.Refresh]. It is zero on most sites.
	RefreshSeconds int `json:"refresh_seconds,omitempty"`

	// Small is true if the site is so small that each of Rows has its Lines.
	Small bool `json:"small,omitempty"`

	// Recent has the few of Events that a small site shows beside its servers, with only a short Text.
	Recent []Event `json:"recent,omitempty"`

	Jobs     []status.JobStatus `json:"jobs,omitempty"`
	MoreJobs int                `json:"more_jobs,omitempty"` // jobs that are left out

	Work     []model.Work          `json:"work,omitempty"`
	Windows  []status.WindowStatus `json:"windows,omitempty"`
	MoreWork int                   `json:"more_work,omitempty"` // work and windows that are left out
}

// During a search or a large outage, a view needs the status of all servers. So a display waits a second for each
// serversPerSecond of them.
const (
	serversPerSecond  = 1500
	maxRefreshSeconds = 10
)

// Refresh returns how long a display waits before it asks for the next view.
func (v View) Refresh() time.Duration { return time.Duration(max(1, v.RefreshSeconds)) * time.Second }

// An Event is an entry of the history in words.
type Event struct {
	ID   uint64       `json:"id"`
	At   time.Time    `json:"at"`
	Kind history.Kind `json:"kind"`
	Text string       `json:"text"`
	Did  string       `json:"did,omitempty"`

	// Brief is Text with the name of only the first subject, for narrow displays. It is empty if Text has only one.
	Brief string `json:"brief,omitempty"`

	// What and Who are Text in the order of displays; see [history.Entry.Parts].
	What string `json:"what,omitempty"`
	Who  string `json:"who,omitempty"`

	// Named takes the place of What and Who unless it is empty; see [history.Entry.Named].
	Named string `json:"named,omitempty"`
}

// Look returns the view for a query.
func Look(s status.Stream, entries []history.Entry, q Query) (View, error) {
	v := View{Host: s.Host, Director: s.Director, Now: s.Now, VIPs: s.VIPs, Rows: []ServiceSummary{}, Events: []Event{}}
	var tally Tally
	var site smallSite
	err := s.Outlining(q.outlineTest()).Each(func(p *status.PolicyStatus, service status.ServiceStatus) {
		r := OfService(p.Name, &service)
		tally.Add(r)
		site.add(&r, &service, s.Now)
		if service.Service == q.Service {
			v.Service, v.Seen = new(service), Fingerprint(&service)
			v.Details = detailsOf(r, &service, s.Now)
		}
		if q.selectsRow(&r, &service) {
			r.addMatches(&service, q.typed(), s.Now)
			v.Rows = append(v.Rows, r)
			if len(v.Rows) > 2*q.Limit {
				v.trim(q)
			}
		}
	})
	v.trim(q)
	v.Jobs, v.MoreJobs = jobsToShow(s.Status)
	v.Work, v.Windows, v.MoreWork = workToShow(s.Status)
	v.Summary = tally.Summary(s.Status)
	v.RefreshSeconds = min(v.Summary.Totals.Servers/serversPerSecond, maxRefreshSeconds)
	v.Summary.addGlance(s.Status, site.rows)
	v.Summary.PeerNames = assess.PeerNamesOf(s.Status)
	site.showIn(&v, q)
	for i := range v.Rows {
		v.Rows[i].leaveOut(v.Summary.Domain)
	}
	entries = MergeEchoes(entries)
	if q.NamesPeers {
		v.Summary.namePeers(entries)
	}
	if v.Small {
		v.Recent = recentEvents(entries, v.Summary.Domain)
	}
	for _, e := range slices.Backward(entries) {
		v.Events = append(v.Events, eventOf(e, v.Summary.Domain))
	}
	return v, err
}

// trim sorts the rows, and drops those beyond the limit.
func (v *View) trim(q Query) {
	slices.SortFunc(v.Rows, func(a, b ServiceSummary) int {
		first := slices.Index(assess.Conditions, a.Condition) - slices.Index(assess.Conditions, b.Condition)
		switch q.Sort {
		case "name":
			first = 0
		case "policy":
			first = cmp.Or(cmp.Compare(a.Policy, b.Policy), first)
		case "connections":
			first = b.Connections - a.Connections
		case "rate":
			first = cmp.Compare(b.Rate, a.Rate)
		}
		return cmp.Or(first, phrase.CompareNames(a.Name, b.Name), cmp.Compare(a.Service, b.Service))
	})
	if extra := len(v.Rows) - q.Limit; extra > 0 {
		v.Rows, v.More = v.Rows[:q.Limit], v.More+extra
	}
}

func mentions(s *status.ServiceStatus, lower string) bool {
	has := func(text string) bool { return strings.Contains(strings.ToLower(text), lower) }
	return has(s.Name) || has(s.Service) || has(s.Problem) ||
		slices.ContainsFunc(s.Open, func(p problem.Problem) bool { return string(p.Name) == lower }) ||
		slices.ContainsFunc(s.Members, func(m status.MemberStatus) bool { return m.Guest && has(m.Addr) }) ||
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

// Fingerprint returns a text that changes with the state of any server of a virtual server, and with its
// members.
func Fingerprint(s *status.ServiceStatus) string {
	h := fnv.New64a()
	for _, srv := range s.Servers {
		fmt.Fprintln(h, srv.Addr, srv.State)
	}
	for _, m := range s.Members {
		fmt.Fprintln(h, m.Addr, m.Weight > 0)
	}
	return fmt.Sprintf("%x", h.Sum64())
}
