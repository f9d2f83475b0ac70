package cli

import (
	"slices"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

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
