package assess

import (
	"fmt"
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// A Service is the assessment of one virtual server.
type Service struct {
	Totals

	// Troubles has the servers that are out, first those that are down.
	Troubles []Trouble

	// Gap says whether its clients are served.
	Gap Gap

	// Open has its problems, and those of its real servers.
	Open []problem.Problem
}

// OfService assesses a virtual server of a policy.
func OfService(policy string, s *status.ServiceStatus) Service {
	a := countServers(s)
	a.Gap = a.gapOf(s)
	a.Open = a.serviceProblems(policy, s)
	return a
}

// countServers returns the part of an assessment that describes the servers, without any verdict.
func countServers(s *status.ServiceStatus) Service {
	a := Service{Totals: totalsOf(s)}
	if !s.Leaving && slices.ContainsFunc(s.Servers, isOut) {
		a.Troubles = troubles(s)
	}
	return a
}

// HowManyUp says how many servers are up, to follow the name of the virtual server.
func (a *Service) HowManyUp() string {
	weightless := 0
	for _, t := range a.Troubles {
		if t.State == model.StateUp {
			weightless += t.Count
		}
	}
	if weightless == 0 {
		return "has " + a.UpText()
	}
	return fmt.Sprintf("has %s, %d of them at weight 0", a.UpText(), weightless)
}

// A Condition is how a virtual server, or the director, is for clients.
type Condition string

// The conditions.
const (
	Bad  Condition = "bad"  // clients are affected
	Warn Condition = "warn" // clients are served, but something is wrong
	Hand Condition = "hand" // nothing but drains and maintenance
	Well Condition = "well"
)

// Conditions are all of them, the worst first.
var Conditions = []Condition{Bad, Warn, Hand, Well}

// Totals are figures of one virtual server, or of all.
type Totals struct {
	Servers     int     `json:"servers"`
	Up          int     `json:"up"`
	Unchecked   int     `json:"unchecked,omitempty"` // those of Up whose state proves nothing
	Forced      int     `json:"forced,omitempty"`    // the others of Up that are up only by force
	Connections int     `json:"connections"`         // active ones
	Rate        float32 `json:"rate"`                // new connections per second
	ByteRate    float32 `json:"byte_rate"`
}

func totalsOf(s *status.ServiceStatus) Totals {
	t := Totals{Servers: len(s.Servers), Rate: s.Rate(), ByteRate: s.ByteRate}
	for i := range s.Servers {
		srv := &s.Servers[i]
		t.Connections += int(srv.Active)
		if !IsUp(srv) && !srv.Standby {
			continue
		}
		t.Up++
		if srv.Unchecked {
			t.Unchecked++
		} else if srv.Force != nil && srv.Health != model.StateUp {
			t.Forced++
		}
	}
	for _, srv := range s.Outline {
		t.Servers++
		t.Up++
		t.Connections += int(srv.Active)
	}
	for _, m := range s.Members {
		if m.Guest {
			t.Connections += int(m.Active)
		}
	}
	return t
}

// Plus returns the sum of two totals.
func (t Totals) Plus(o Totals) Totals {
	return Totals{
		Servers: t.Servers + o.Servers, Up: t.Up + o.Up, Unchecked: t.Unchecked + o.Unchecked, Forced: t.Forced + o.Forced,
		Connections: t.Connections + o.Connections, Rate: t.Rate + o.Rate, ByteRate: t.ByteRate + o.ByteRate,
	}
}

// UpText returns a text such as "2 of 3 servers up".
func (t Totals) UpText() string {
	return fmt.Sprintf("%d of %s up", t.Up, textfmt.Count(t.Servers, "server"))
}

// ProvenText says how many servers are known to be up, and how many only count as up.
func (t Totals) ProvenText() string {
	if t.Unchecked > 0 && t.Unchecked == t.Servers {
		return textfmt.Count(t.Unchecked, "server") + " unchecked"
	}
	text := fmt.Sprintf("%d of %s up", t.Up-t.Unchecked-t.Forced, textfmt.Count(t.Servers, "server"))
	if t.Unchecked > 0 {
		text += fmt.Sprintf(", %d unchecked", t.Unchecked)
	}
	if t.Forced > 0 {
		text += fmt.Sprintf(", %d forced", t.Forced)
	}
	return text
}

// Brief returns what messages repeat of the row of a virtual server, whose status must have its open problems.
func Brief(s *status.ServiceStatus) model.RowSummary {
	a := countServers(s)
	summary := model.RowSummary{Summary: a.HowManyUp(), Reason: s.Reason, Primary: servingPrimary(s.View)}
	_, isAffected := FirstNamed(s.Open, problem.ServiceAffected)
	if !isAffected || s.Closure != nil || isRefusedByKernel(s) || hasProxyOutage(s) {
		return summary
	}
	summary.BriefOutage = strings.Join(a.outageCauses(s, phrase.WithCauses), "; ")
	for _, t := range a.mainTroubles() {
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
