package summary

import (
	"slices"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/status"
)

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
