package summary

import (
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// Summarize returns what messages repeat of the row of a virtual server, whose status must have its open problems.
func Summarize(s *status.ServiceStatus) model.RowSummary {
	r := rowOfServers(s)
	summary := model.RowSummary{Summary: "has " + r.upText() + r.weightlessText(), Reason: r.Reason, Primary: servingPrimary(s.View)}
	_, isAffected := firstNamed(s.Open, problem.ServiceAffected)
	if !isAffected || s.Closure != nil || isRefusedByKernel(s) || hasProxyOutage(s) {
		return summary
	}
	summary.BriefOutage = strings.Join(r.outageCauses(s, withCauses), "; ")
	for _, t := range r.mainTroubles() {
		if t.State == model.StateDown {
			summary.Explained = append(summary.Explained, t.Reason)
		}
	}
	return summary
}

// servingPrimary returns the name of the only primary, or "" if that has failed or gets no clients.
func servingPrimary(v *model.ServiceView) string {
	if v == nil || len(v.Primaries) != 1 {
		return ""
	}
	primary, a := v.Server(v.Primaries[0]), v.Assess(v.Primaries[0])
	if primary == nil || a.Failed || !a.Serving {
		return ""
	}
	return primary.Name
}

func (r *ServiceSummary) entry(now time.Time) entry {
	e := entry{subjects: []string{r.Name}, effect: r.Summary, policyReason: r.Reason}
	for _, t := range r.Troubles {
		g := t.group()
		g.age = t.ageText(now)
		e.groups = append(e.groups, g)
	}
	var evidence []string
	for _, g := range r.Problems {
		if g.Server == "" {
			evidence = append(evidence, g.Evidence)
		} else {
			e.groups = append(e.groups, serverGroup{state: g.Effect, reason: g.Evidence, names: g.servers, count: g.Count})
		}
	}
	e.evidence = checks.Printable(strings.Join(evidence, "; "), maxEvidence)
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
		if slices.Contains([]Condition{Bad, Warn}, r.Condition) && !isInTitle {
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
