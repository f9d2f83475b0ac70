package summary

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
)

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
	v.Summary.PeerNames = assess.PeerNamesOf(s.Status)
	v.Summary.addGlance(s.Status, site.rows)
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

// maxSmallSite is up to how many virtual and real servers together a view shows every server.
const maxSmallSite = 30

// A smallSite gives rows their lines until there are too many, so that a large site does not pay for them.
type smallSite struct {
	size         int
	rows         []ServiceSummary // all of them, or none if the site is large
	fingerprints string
}

func (site *smallSite) isSmall() bool { return site.size <= maxSmallSite }

// add counts a virtual server, and completes its row if the site is still small.
func (site *smallSite) add(r *ServiceSummary, s *status.ServiceStatus, now time.Time) {
	site.size += 1 + len(s.Servers) + len(s.Removed) + len(s.Outline)
	if !site.isSmall() {
		site.rows = nil
		return
	}
	r.Lines = LinesOf(s, now)
	for i, g := range r.Problems {
		isUnshown := func(p problem.Problem) bool { return p.Name == g.Name && !isInLines(p, r.Lines) }
		r.Problems[i].InLines = !slices.ContainsFunc(r.Open, isUnshown)
	}
	site.rows = append(site.rows, *r)
	site.fingerprints += Fingerprint(s)
}

// showIn completes the view of a small site, and takes the lines back from the first rows of a large one.
func (site *smallSite) showIn(v *View, q Query) {
	v.Small = site.isSmall()
	if v.Small && q.Service == "" {
		v.Seen = site.fingerprints
	}
	if v.Small {
		return
	}
	for i := range v.Rows {
		r := &v.Rows[i]
		r.Lines = nil
		for j := range r.Problems {
			r.Problems[j].InLines = false
		}
	}
}

// maxJobs is how many jobs a view has. It has as much work, and as many windows.
const maxJobs = 20

// jobsToShow returns the jobs for a view, those whose last run went wrong first, and how many are left out.
func jobsToShow(s status.Status) (shown []status.JobStatus, more int) {
	var failing, others []status.JobStatus
	for _, j := range s.Jobs() {
		if j.Last.Error != "" {
			failing = append(failing, j)
		} else {
			others = append(others, j)
		}
	}
	all := slices.Concat(failing, others)
	shown = all[:min(len(all), maxJobs)]
	return shown, len(all) - len(shown)
}

// workToShow returns the work and the windows for a view, and how many of both are left out.
func workToShow(s status.Status) (work []model.Work, windows []status.WindowStatus, more int) {
	work, more = s.Work()
	windows = s.Windows()
	more += max(0, len(work)-maxJobs) + max(0, len(windows)-maxJobs)
	return work[:min(len(work), maxJobs)], windows[:min(len(windows), maxJobs)], more
}

// namePeers uses PeerNames in the lines and problems of VIPs, and in some entries of the event history.
func (o *Summary) namePeers(entries []history.Entry) {
	for i, e := range entries {
		entries[i] = o.PeerNames.InEntry(e)
	}
	for i, text := range o.VIPs {
		o.VIPs[i] = o.PeerNames.In(text)
	}
	lines := o.DirectorLines()
	for i, l := range lines {
		lines[i].Note = o.PeerNames.In(l.Note)
	}
	for i, g := range o.Open {
		o.Open[i].Text = o.PeerNames.InProblem(g.Problem, g.Text)
		o.Open[i].Evidence = o.PeerNames.InProblem(g.Problem, g.Evidence)
	}
}
