package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"luavs/cmd/luavs/await"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/engine/status/summary"
)

// A serverStory is how a server came to its state. Its JSON form is what luavs why --json prints.
type serverStory struct {
	Service  string              `json:"service"`
	Name     string              `json:"name"`
	Serving  bool                `json:"in_rotation"`
	Server   status.ServerStatus `json:"server"`
	Override string              `json:"override,omitempty"` // why it does not have the weight that the policy gave it
	Reason   string              `json:"policy_reason,omitempty"`
	Problems []problem.Problem   `json:"open_problems,omitempty"`
	storyContext
	history.Found

	// alsoIn names the other virtual servers in which the server has the same answer.
	alsoIn []string

	// line has the words for a terminal, and ports the stories of the same machine that were merged into this one there.
	line  summary.ServerLine
	ports []serverStory
}

func findServers(current status.Status, server, service string) (found []serverStory) {
	directorProblems := assess.DirectorProblems(current)
	for _, p := range current.Policies {
		for _, s := range p.Services {
			lines := sync.OnceValue(func() []summary.ServerLine { return summary.LinesOf(&s, current.Now) })
			for i, srv := range s.AllServers() {
				it := history.Subject{Service: s.Service, Name: s.Name, Server: srv.Name, Addr: srv.Addr}
				isInService := service == "" || it.IsService(service)
				if isInService && it.IsServer(server) {
					story := storyOfServer(&s, srv, contextOf(directorProblems, p.Name, &s))
					story.line = lines()[i]
					found = append(found, story)
				}
			}
		}
	}
	return found
}

func storyOfServer(s *status.ServiceStatus, srv status.ServerStatus, c storyContext) serverStory {
	story := serverStory{
		Service: s.Service, Name: s.Name, Serving: srv.Serving && !s.Monitor, Server: srv,
		Override: overrideOf(s, srv.Addr), Reason: s.Reason, storyContext: c,
	}
	for _, p := range s.Open {
		switch p.Addr {
		case srv.Addr:
			story.Problems = append(story.Problems, p)
		case "":
			story.Related = append(story.Related, p)
		}
	}
	return story
}

func overrideOf(s *status.ServiceStatus, addr string) string {
	if s.Decision == nil {
		return ""
	}
	for _, choice := range s.Decision.Servers {
		if choice.Addr == addr {
			return choice.Override
		}
	}
	return ""
}

// printAnswer prints the state of the server and its reasons.
func (s serverStory) printAnswer(w *page, now time.Time) {
	srv := s.Server
	if w.isTerminal() {
		s.printHeadline(w, now)
		s.printBriefRules(w)
	} else {
		w.printParts("", stateWithAge(srv, now)+": "+srv.StateReason(), label(srv)+" in "+s.Name)
		s.printRotation(w)
		for _, r := range srv.Why {
			printRule(w, r)
		}
	}
	isOnlyExplanation := s.Override != "" && len(srv.Why) == 0 && srv.Suspect == nil
	if isOnlyExplanation {
		terminal.Fprintf(w, "  Override: %s\n", s.Override)
	}
	printPolicyReason(w, s.Reason)
	explainOwners(w.details(), srv, now)
	printProblemGroups(w, s.Problems, summary.ProblemGroup.Statement, now)
	for _, port := range s.ports {
		port.printOutage(w, port.Name)
	}
	s.storyContext.print(w, s.Name, now)
}

func (s serverStory) printRotation(w *page) {
	if s.Serving {
		terminal.Fprintf(w, "  It is in rotation, with weight %s.\n", weight(s.Server))
	} else {
		fmt.Fprintln(w, "  It is not in rotation.")
	}
}

func printRule(w *page, r status.Reason) {
	terminal.Fprintf(w, "  Rule %s applies until %s.\n", r.Rule, r.Until)
}

func (s serverStory) print(w *page, now time.Time) {
	s.printAnswer(w, now)
	s.printDowntime(w, now)
	if len(s.alsoIn) > 0 {
		terminal.Fprintf(w, "  The same applies in %s.\n", strings.Join(s.alsoIn, ", "))
		terminal.Fprintf(w, "  The times, checks and events are those of %s; use --service for another.\n", s.servicesText())
	}
	for _, port := range s.allPorts() {
		port.printChecks(w, now)
	}
	fmt.Fprintln(w)
	for _, e := range summary.MergeEchoes(s.Entries) {
		if w.isTerminal() {
			e.Did, e.Last, e.Changes = nil, "", 0 // The first lines have the outcome, and luavs events has the steps.
		}
		printEntry(w, "  ", e)
	}
	fmt.Fprintln(w)
}

// printDowntime prints the outages of the last week, for each port if they have had different numbers of them.
func (s serverStory) printDowntime(w *page, now time.Time) {
	differs := func(port serverStory) bool { return len(port.Outages) != len(s.Outages) }
	if !slices.ContainsFunc(s.ports, differs) {
		terminal.Fprintf(w, "  In the last 7 days it %s.\n", outageText(s.Outages, now))
		return
	}
	for _, port := range s.allPorts() {
		terminal.Fprintf(w, "  In the last 7 days it %s in %s.\n", outageText(port.Outages, now), port.Name)
	}
}

func (s serverStory) printChecks(w *page, now time.Time) {
	for _, c := range s.Server.Checks {
		title := c.Label()
		if w.isTerminal() {
			title = s.Server.Addr + ": " + title
			c = summary.WithoutRoleFailure(c, s.Server)
		}
		terminal.Fprintf(w, "\n  %s\n", title)
		terminal.Fprintf(w, "    %s %s after %.1fms, %s ago: %s\n", c.Last, c.Outcome, c.TookMS, since(c.At, now), c.Reason)
		switch {
		case c.Next.IsZero():
		case c.Retrying:
			terminal.Fprintf(w, "    next run: %s, retrying until it passes\n", upcoming(c.Next, now))
		default:
			terminal.Fprintf(w, "    next run: %s\n", upcoming(c.Next, now))
		}
		for _, v := range c.Votes {
			vote := fmt.Sprintf("%s votes %v", v.Director, v.State)
			if v.Reason != "" {
				vote += ": " + v.Reason
			}
			terminal.Fprintln(w, "   ", vote)
		}
	}
}

// stateWithAge returns a text such as "down for 4m2s".
func stateWithAge(srv status.ServerStatus, now time.Time) string {
	age := since(srv.StateSince(), now)
	if srv.IsWeightless() {
		return "at weight 0 for " + age
	}
	return srv.StateText() + " for " + age
}

func outageText(all []history.Outage, now time.Time) string {
	if len(all) == 0 {
		return "was never down"
	}
	total := history.Downtime(all, now)
	duration := since(now.Add(-total), now)
	if len(all) == 1 {
		return "was down once, for " + duration
	}
	text := fmt.Sprintf("was down %d times, for %s in total", len(all), duration)
	if len(all) == history.MaxOutages {
		text += ", or more"
	}
	return text
}

// maxServiceNames limits the virtual servers in the first line of an answer, in bytes.
const maxServiceNames = 60

// printHeadline begins the answer in a terminal with the name and the cause, in the words of the status.
func (s serverStory) printHeadline(w *page, now time.Time) {
	oldest, newest := s.line.Since, s.line.Since
	for _, port := range s.allPorts() {
		oldest = slices.MinFunc([]time.Time{oldest, port.line.Since}, time.Time.Compare)
		newest = slices.MaxFunc([]time.Time{newest, port.line.Since}, time.Time.Compare)
	}
	title := w.domain.Trim(s.line.Name) + " " + s.line.State
	if !oldest.IsZero() {
		title += " for " + spanOfAges(oldest, newest, now)
	}
	rest := " in " + s.servicesText()
	if s.line.Note != "" {
		rest += ": " + s.line.Note
	}
	w.printTitled(s.line.Condition, title, rest)
}

// servicesText names the virtual servers of all ports.
func (s serverStory) servicesText() string {
	var services []string
	for _, port := range s.allPorts() {
		services = append(services, port.Name)
	}
	return phrase.ListWithin(slices.Compact(services), maxServiceNames)
}

// spanOfAges gives two ages only if they differ by more than the checks of one machine usually do.
func spanOfAges(oldest, newest, now time.Time) string {
	const usualGap = 10 * time.Second
	if newest.Sub(oldest) <= usualGap || since(newest, now) == since(oldest, now) {
		return since(oldest, now)
	}
	return since(newest, now) + " to " + since(oldest, now)
}

// printBriefRules prints what would end each rule. A refusal of fail_open gets its text too, unless the first line has it.
func (s serverStory) printBriefRules(w *page) {
	isAffected := slices.ContainsFunc(s.Related, isOutage)
	rules := slices.DeleteFunc(slices.Clone(s.Server.Why), func(r status.Reason) bool { return summary.IsObviousRefusal(r) && !isAffected })
	isKeptOut := !s.Serving && s.line.Clients != ""
	if isKeptOut && len(rules) == 1 {
		terminal.Fprintf(w, "  It gets no clients until %s (rule %s).\n", rules[0].Until, rules[0].Rule)
		return
	}
	s.printRotation(w)
	for _, r := range rules {
		if summary.IsRefusal(r) && !strings.Contains(s.line.Note, r.Text) {
			terminal.Fprintf(w, "  %s.\n", r.Text)
		}
		printRule(w, r)
	}
}

// explainOwners describes each drain or maintenance of a server, for luavs why.
func explainOwners(w io.Writer, srv status.ServerStatus, now time.Time) {
	for _, m := range srv.AdminStates() {
		owner := string(m.Owner)
		switch {
		case m.Owner == model.OwnerClosure && m.By != "":
			owner += " (set by " + m.By + ")"
		case m.By == "" || m.Owner.Kind() != model.OwnerOperator:
		case m.Owner == model.OwnerOperator:
			owner += " " + m.By
		default: // The owner has a name of its own, which must not run into that of the user.
			owner += " (set by " + m.By + ")"
		}
		why := cmp.Or(m.Why, "no reason given")
		terminal.Fprintf(w, "  Kept out by %s for %s (%s)%s: %s\n", owner, since(m.Since, now), m.Kind, await.Expiry(m), why)
	}
}
