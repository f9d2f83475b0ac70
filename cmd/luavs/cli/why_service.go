package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/internal/textfmt"
)

// A serviceStory is how a virtual server came to its rotation. Its JSON form is what luavs why --json prints.
type serviceStory struct {
	Service  string                 `json:"service"`
	Name     string                 `json:"name"`
	Policy   string                 `json:"policy"`
	Settled  bool                   `json:"settled"`
	Reason   string                 `json:"policy_reason,omitempty"`
	Problem  string                 `json:"problem,omitempty"`
	Open     []problem.Problem      `json:"open_problems,omitempty"`
	Differs  []string               `json:"differs,omitempty"`
	Decision *status.DecisionStatus `json:"decision"`
	Clients  status.Clients         `json:"clients,omitzero"`
	Closure  string                 `json:"closure,omitempty"` // see [assess.ClosureText]
	storyContext

	fallback string                         // the address that was asked about, if it is in rotation without being a real server
	servers  map[string]status.ServerStatus // by address

	// lines has the servers in the words of a terminal, by address.
	lines map[string]summary.ServerLine

	// postponed has the addresses that only max_change keeps in rotation.
	postponed []string
}

// findServices returns the virtual servers with a name or address, and those that have a sorry server with that address.
func findServices(all status.Status, name string) (found []serviceStory) {
	for _, p := range all.Policies {
		for _, s := range p.Services {
			it := history.Subject{Service: s.Service, Name: s.Name}
			isGuest := func(m status.MemberStatus) bool {
				return m.Guest && history.Subject{Addr: m.Addr, Server: m.Addr}.IsServer(name)
			}
			switch {
			case s.Decision == nil:
			case it.IsService(name):
				found = append(found, storyOf(all, p.Name, &s))
			case slices.ContainsFunc(s.Members, isGuest):
				story := storyOf(all, p.Name, &s)
				guest := s.Members[slices.IndexFunc(s.Members, isGuest)]
				if !slices.Contains(s.Postponed, guest.Addr) {
					story.fallback = name
				}
				found = append(found, story)
			}
		}
	}
	return found
}

func storyOf(all status.Status, policy string, s *status.ServiceStatus) serviceStory {
	story := serviceStory{
		Service: s.Service, Name: s.Name, Policy: policy, Settled: s.Settled, Problem: s.Problem, Differs: s.Differs,
		Decision: s.Decision, Open: summary.OfService(policy, s).Open, servers: map[string]status.ServerStatus{},
		Reason: s.Reason, Clients: s.Clients, postponed: s.Postponed, storyContext: contextOf(assess.DirectorProblems(all), policy, s),
		Closure: assess.ClosureText(s),
	}
	for _, srv := range s.Servers {
		story.servers[srv.Addr] = srv
	}
	story.lines = map[string]summary.ServerLine{}
	for _, l := range summary.LinesOf(s, all.Now) {
		story.lines[l.Addr] = l
	}
	return story
}

func (o *whyOptions) printServices(w *page, stories []serviceStory, now time.Time) error {
	if o.asJSON {
		return json.NewEncoder(w.out).Encode(stories) // Wrapped JSON could not be parsed.
	}
	for _, story := range stories {
		story.print(w, now)
	}
	return nil
}

func (s serviceStory) print(w *page, now time.Time) {
	if s.fallback != "" {
		terminal.Fprintf(w, "%s is not a real server of %s, but a fallback in its rotation, such as a sorry server.\n", s.fallback, s.Name)
	}
	if s.Closure != "" {
		terminal.Fprintf(w, "%s is %s\n", s.Name, s.Closure)
	}
	for _, p := range s.Open {
		if p.Name == problem.ServiceAffected {
			terminal.Fprintf(w, "%s %s\n", s.Name, p.Effect)
		}
	}
	terminal.Fprintf(w, "%s in %s: %s\n", s.Name, s.Policy, s.decisionText(now))
	printPolicyReason(w, s.Reason)
	if !s.Settled {
		fmt.Fprintln(w, "  It is waiting for first check results.")
	}
	if s.Clients.Tried > 0 {
		fmt.Fprintf(w, "  %v.\n", s.Clients)
	}
	printProblemGroups(w, w.domain.TrimProblems(s.Open), summary.ProblemGroup.Line, now)
	s.storyContext.print(w, s.Name, now)
	for _, change := range s.Differs {
		terminal.Fprintf(w, "  Not yet applied to the data plane: %s\n", change)
	}
	fmt.Fprintln(w)
	s.printChoices(w)
	fmt.Fprintln(w)
}

// printPolicyReason prints the reason that a policy function has given for its decision, if any.
func printPolicyReason(w *page, reason string) {
	if reason != "" {
		terminal.Fprintf(w, "  policy: %s\n", reason)
	}
}

func (s serviceStory) decisionText(now time.Time) string {
	d := s.Decision
	switch {
	case !d.Function:
		return "it has no policy function, so every server that is up is selected"
	case d.At.IsZero():
		return "the policy function has made no decision yet"
	}
	text := fmt.Sprintf("the policy function decided %s ago", since(d.At, now))
	if d.Quorum == model.QuorumLost && s.Closure == "" { // A closed virtual server lacks servers on purpose.
		text += " that too few servers are up"
	}
	return text
}

func (s serviceStory) printChoices(w *page) {
	var table strings.Builder
	var list, reasons groupedList
	t := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "  SERVER\tPOLICY INPUT\tPOLICY RESULT\tIN ROTATION\tOVERRIDE")
	for _, c := range s.Decision.Servers {
		saw, returned, serving := "-", "-", "no"
		if c.Saw != nil {
			state := c.Saw.State.String()
			if c.Saw.State == model.StateDown && s.servers[c.Addr].Standby { // It is healthy, but has another role.
				state = "standby"
			}
			saw = fmt.Sprintf("%s, weight %d", state, c.Saw.Weight)
		}
		if c.Returned != nil {
			returned = fmt.Sprintf("weight %d", *c.Returned)
		}
		if c.Weight > 0 {
			serving = fmt.Sprintf("weight %d", c.Weight)
		}
		name := label(status.ServerStatus{Name: w.domain.Trim(c.Name), Addr: c.Addr})
		terminal.Fprintf(t, "  %s\t%s\t%s\t%s\t%s\n", name, saw, returned, serving, cmp.Or(c.Override, "-"))
		list.add(s.choiceText(w, c), name)
		if srv := s.servers[c.Addr]; len(srv.Why) > 0 {
			state, reason := s.wordsFor(w, srv)
			reasons.add(state+": "+reason, name)
		}
	}
	t.Flush()
	if !w.fits(table.String()) {
		list.print(w)
		return
	}
	fmt.Fprint(w, &table)
	if len(reasons.headings) > 0 {
		fmt.Fprintln(w)
		reasons.print(w)
	}
}

func (s serviceStory) wordsFor(w *page, srv status.ServerStatus) (state, reason string) {
	if w.isTerminal() {
		return s.lines[srv.Addr].State, s.lines[srv.Addr].Note
	}
	return srv.StateText(), srv.StateReason()
}

// choiceText says in words what a row of the table shows.
func (s serviceStory) choiceText(w *page, c status.ChoiceStatus) string {
	text := "not in rotation: "
	if c.Weight > 0 {
		text = fmt.Sprintf("in rotation with weight %d: ", c.Weight)
	}
	switch srv := s.servers[c.Addr]; {
	case len(srv.Why) > 0:
		state, reason := s.wordsFor(w, srv)
		return text + state + " (" + reason + ")"
	case c.Saw == nil && slices.Contains(s.postponed, c.Addr):
		text += "a removed server"
	case c.Saw == nil:
		text += "a sorry server or another addition"
	default:
		text += c.Saw.State.String()
	}
	if c.Returned == nil {
		text += ", not selected"
	} else {
		text += fmt.Sprintf(", selected with weight %d", *c.Returned)
	}
	if c.Override != "" {
		text += "; override: " + c.Override
	}
	return text
}

// A groupedList says once what several servers have in common, above their names.
type groupedList struct {
	headings []string
	rows     map[string][]string
}

func (l *groupedList) add(heading, row string) {
	if l.rows == nil {
		l.rows = map[string][]string{}
	}
	if l.rows[heading] == nil {
		l.headings = append(l.headings, heading)
	}
	l.rows[heading] = append(l.rows[heading], row)
}

func (l *groupedList) print(w io.Writer) {
	for _, heading := range l.headings {
		terminal.Fprintf(w, "  %s %s\n", textfmt.Count(len(l.rows[heading]), "server"), heading)
		for _, row := range l.rows[heading] {
			terminal.Fprintf(w, "  %s%s\n", partIndent, row)
		}
	}
}
