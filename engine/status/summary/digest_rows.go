package summary

import (
	"slices"
	"strings"
	"time"

	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

func (r *ServiceSummary) entry(now time.Time) entry {
	e := entry{subjects: []string{r.Name}, effect: r.Summary, policyReason: r.Reason}
	for _, t := range r.Troubles {
		g := t.Group()
		g.Age = t.AgeText(now)
		e.groups = append(e.groups, g)
	}
	var evidence []string
	for _, g := range r.Problems {
		if g.Server == "" {
			evidence = append(evidence, g.Evidence)
		} else {
			e.groups = append(e.groups, phrase.ServerGroup{State: g.Effect, Reason: g.Evidence, Names: g.servers, Count: g.Count})
		}
	}
	e.evidence = textfmt.Printable(strings.Join(evidence, "; "), maxEvidence)
	return e
}

// Line returns the verdict and every row that needs attention in one line of about so many bytes. The view must come
// from [Look], and not from its JSON form.
func (v View) Line(room int) string {
	o := v.Summary
	if len(o.diagnosed) > 0 {
		o.Title = clientsOf(o.diagnosed, room/2) + " are affected"
	}
	var d Digest
	for _, r := range v.Rows {
		isInTitle := len(o.diagnosed) > 0 && r.Diagnosed && len(r.Open) == 0
		if slices.Contains([]assess.Condition{assess.Bad, assess.Warn}, r.Condition) && !isInTitle {
			d.entries = append(d.entries, r.entry(v.Now))
		}
	}
	verdict := o.String()
	isComplete := o.topic == aboutRows && len(d.entries) == 1 && len(verdict) <= room
	switch {
	case isComplete || len(d.entries) == 0:
		return verdict
	case o.topic == aboutRows && o.Services[o.Condition] == 1:
		return d.Line(room) // It begins with the title.
	case o.topic == aboutRows:
		verdict = o.Title
	}
	verdict = strings.TrimSuffix(verdict, ".") + ". "
	return verdict + d.Line(room-len(verdict))
}
