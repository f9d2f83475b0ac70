package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// luavs why looks a name up among the servers, then the virtual servers, then the VIPs, and explains the state of each match.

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

// A storyContext is what else may explain a server or a virtual server, beyond its own rules and problems.
type storyContext struct {
	// Related has the problems of the policy, of the VIP and of the diagnosis. For a server, it also has those of its
	// virtual server as a whole.
	Related []problem.Problem `json:"related_problems,omitempty"`

	hint, backupOf string
}

// contextOf returns the context of a virtual server.
func contextOf(directorProblems []problem.Problem, policy string, s *status.ServiceStatus) storyContext {
	c := storyContext{hint: s.Hint, backupOf: s.BackupOf}
	for _, p := range directorProblems {
		isOfFile := p.Name == problem.PolicyRejected && p.Part == policy
		isOfPolicy := isOfFile || p.Policy == policy
		isOfBackup := p.VIP != "" && p.VIP == s.BackupOf
		isOfVIP := p.Name == s.VIPProblem || isOfBackup
		if isOfPolicy || isOfVIP || slices.Contains(p.Services, s.Name) {
			c.Related = append(c.Related, p)
		}
	}
	return c
}

// print prints the context of the virtual server with a name.
func (c storyContext) print(w *page, service string, now time.Time) {
	if c.backupOf != "" {
		terminal.Fprintf(w, "  This director is not the master of %s, so clients of those addresses do not use it.\n", c.backupOf)
	}
	c.printOutage(w, service)
	printProblemGroups(w, c.Related, summary.ProblemGroup.Line, now)
	if c.hint != "" {
		terminal.Fprintf(w, "  HINT %s\n", c.hint)
	}
}

func (c storyContext) printOutage(w *page, service string) {
	for _, p := range c.Related {
		if isOutage(p) {
			terminal.Fprintf(w, "  %s %s\n", service, p.Effect)
		}
	}
}

// printProblemGroups prints the problems that are not silenced, and that the states of servers do not show already.
func printProblemGroups(w *page, all []problem.Problem, textOf func(summary.ProblemGroup) string, now time.Time) {
	for _, g := range summary.GroupProblems(all) {
		text := textOf(g)
		if g.Name == problem.DecisionFailed {
			text = "the last call of the policy function failed: " + text
		}
		if !g.IsShownByState() {
			printProblem(w, "  ", g.Problem, text, now)
		}
	}
}
