package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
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

// maxWhyEvents is how many of the latest events an explanation has.
const maxWhyEvents = 20

type whyOptions struct {
	socket  string
	service string
	asJSON  bool
}

func whyCommand() command {
	o := &whyOptions{}
	return command{
		name:     "why",
		operands: operands{syntax: "SERVER|SERVICE|VIP", min: 1, max: 1, noun: "server"},
		summary:  "Explain the state of a server or VIP, or a virtual server's last decision",
		example:  "luavs why web1",
		flags: []cli.Flag{
			listenFlag(&o.socket),
			stringFlag("service", &o.service, "look only in this `SERVICE` (address or name of a virtual server)"),
			boolFlag("json", &o.asJSON, "print JSON"),
		},
		run: withClient(&o.socket, o.run),
	}
}

func (o *whyOptions) run(client *api.Client, args []string, env Env) error {
	status, err := client.StatusOf(context.Background(), summary.Query{Find: args[0], SkipsReasons: true, Explain: true})
	if err != nil {
		return err
	}
	w := newPage(context.Background(), env.Out, client)
	name, candidates := fullName(status, args[0])
	servers := findServers(status, args[0], o.service)
	var services []serviceStory
	var vips []vipStory
	if o.service == "" {
		services, vips = findServices(status, args[0]), findVIPs(status, args[0])
	}
	if len(servers) == 0 && len(services) == 0 {
		servers = findServers(status, name, o.service)
	}
	switch {
	case len(servers) > 0:
		err = o.explainServers(w, client, servers, status.Now)
	case len(services) > 0:
		err = o.printServices(w, services, status.Now)
	case len(vips) > 0:
		return o.explainVIPs(w, client, vips, status.Now)
	default:
		return fmt.Errorf("why: %s has no server %q; %s", cmp.Or(o.service, "LuaVS"), args[0], adviceOnUnknown(candidates))
	}
	// A vrrp often has the name of its virtual server. Scripts expect only the latter then.
	isForScript := o.asJSON || !w.isTerminal()
	if err != nil || isForScript || len(vips) == 0 {
		return err
	}
	w.endParagraph()
	return o.explainVIPs(w, client, vips, status.Now)
}

// explainServers prints the stories with their latest events.
func (o *whyOptions) explainServers(w *page, client *api.Client, stories []serverStory, now time.Time) (err error) {
	for i, story := range stories {
		stories[i].Found, err = client.History(context.Background(), history.Query{Service: story.Service, Server: story.Server.Addr, Limit: maxWhyEvents})
		if err != nil {
			return err
		}
	}
	if o.asJSON {
		return json.NewEncoder(w.out).Encode(stories)
	}
	stories = mergeStories(stories)
	if w.isTerminal() {
		stories = mergePorts(stories)
	}
	for _, story := range stories {
		story.print(w, now)
	}
	return nil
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

// fullName adds the domain to a host name as the displays show it; see [history.FullName]. The whole name of a server
// stays as it is, and has no candidates.
func fullName(current status.Status, name string) (full string, candidates []string) {
	var names []string
	for _, s := range current.AllServices() {
		for _, srv := range s.AllServers() {
			it := history.Subject{Server: srv.Name, Addr: srv.Addr}
			if it.IsServer(name) {
				return name, nil
			}
			names = append(names, srv.Name)
		}
	}
	return history.FullName(name, names)
}

// adviceOnUnknown says how to find a server whose name is unknown, or is short for several candidates.
func adviceOnUnknown(candidates []string) string {
	if len(candidates) > 1 {
		return "use the full name, such as " + terminal.Line(candidates[0])
	}
	return "run luavs status to list the servers, or luavs events --server for the history of a removed one; a sorry server is known only while it is in rotation"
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
