package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"text/tabwriter"
	"time"

	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

// A serviceStory is how a virtual server came to its rotation. Its JSON form is what luavs why --json prints.
type serviceStory struct {
	Service  string                 `json:"service"`
	Name     string                 `json:"name"`
	Policy   string                 `json:"policy"`
	Settled  bool                   `json:"settled"`
	Problem  string                 `json:"problem,omitempty"`
	Open     []model.Problem        `json:"open_problems,omitempty"`
	Differs  []string               `json:"differs,omitempty"`
	Decision *status.DecisionStatus `json:"decision"`
}

// findServices returns the virtual servers with a name or address, and those that have a sorry server with that address.
func findServices(all engine.Status, name string) (found []serviceStory) {
	for _, p := range all.Policies {
		for _, s := range p.Services {
			it := journal.Subject{Service: s.Service, Name: s.Name}
			isGuest := func(m engine.MemberStatus) bool {
				return m.Guest && journal.Subject{Addr: m.Addr, Server: m.Addr}.IsServer(name)
			}
			if s.Decision != nil && (it.IsService(name) || slices.ContainsFunc(s.Members, isGuest)) {
				found = append(found, serviceStory{
					Service: s.Service, Name: s.Name, Policy: p.Name, Settled: s.Settled, Problem: s.Problem, Differs: s.Differs, Decision: s.Decision,
					Open: outlook.RowOf(p.Name, &s).Open,
				})
			}
		}
	}
	return found
}

func (o *whyOptions) printServices(w io.Writer, stories []serviceStory, now time.Time) error {
	if o.asJSON {
		return json.NewEncoder(w).Encode(stories)
	}
	makeSafe(reflect.ValueOf(stories))
	for _, story := range stories {
		story.print(w, now)
	}
	return nil
}

func (s serviceStory) print(w io.Writer, now time.Time) {
	d := s.Decision
	fmt.Fprintf(w, "%s in %s: %s\n", s.Name, s.Policy, decisionText(d, now))
	if !s.Settled {
		fmt.Fprintln(w, "  It is waiting for first check results.")
	}
	if d.Error != "" {
		fmt.Fprintf(w, "  PROBLEM the last call of the policy function failed: %s\n", d.Error)
	}
	for _, g := range outlook.GroupProblems(s.Open) {
		if !g.IsShownByState() && g.Evidence != d.Error {
			printProblem(w, "  ", g.Problem, g.Line(), now)
		}
	}
	for _, change := range s.Differs {
		fmt.Fprintf(w, "  Not yet applied to the IPVS table: %s\n", change)
	}
	fmt.Fprintln(w)
	printChoices(w, d.Servers)
	fmt.Fprintln(w)
}

func decisionText(d *status.DecisionStatus, now time.Time) string {
	switch {
	case !d.Function:
		return "it has no policy function, so every server that is up is selected"
	case d.At.IsZero():
		return "the policy function has made no decision yet"
	}
	text := fmt.Sprintf("the policy function decided %s ago", since(d.At, now))
	if d.Quorum == model.QuorumLost {
		text += ", quorum lost"
	}
	return text
}

func printChoices(w io.Writer, choices []status.ChoiceStatus) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "  SERVER\tPOLICY INPUT\tPOLICY RESULT\tIN ROTATION\tOVERRIDE")
	for _, c := range choices {
		saw, returned, serving := "-", "-", "no"
		if c.Saw != nil {
			saw = fmt.Sprintf("%v, weight %d", c.Saw.State, c.Saw.Weight)
		}
		if c.Returned != nil {
			returned = fmt.Sprintf("weight %d", *c.Returned)
		}
		if c.Weight > 0 {
			serving = fmt.Sprintf("weight %d", c.Weight)
		}
		name := label(engine.ServerStatus{Name: c.Name, Addr: c.Addr})
		fmt.Fprintf(t, "  %s\t%s\t%s\t%s\t%s\n", name, saw, returned, serving, cmp.Or(c.Override, "-"))
	}
	t.Flush()
}
