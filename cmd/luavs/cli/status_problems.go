package cli

import (
	"io"
	"strings"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

func isOfCluster(p problem.Problem) bool {
	return p.Name == problem.ClusterUnreachable || p.Name == problem.ClusterDisagrees || p.Name == problem.PeerUnreachable
}

// isOfDaemon reports whether a problem has no other place in the status. The first line says all of some.
func isOfDaemon(p problem.Problem) bool {
	isHeadline := p.Name == problem.CutOff || p.Name == problem.NoPolicy
	return p.Policy == "" && p.VIP == "" && !isOfCluster(p) && !isHeadline
}

// printProblems prints the problems that belong to one place of the status.
func printProblems(w *page, indent string, all []problem.Problem, now time.Time, belongs func(problem.Problem) bool) {
	for _, p := range all {
		if !belongs(p) || p.Silenced {
			continue
		}
		text := p.Evidence
		if p.Name == problem.AlertFiring {
			text = p.Text() // The place shows only its policy, and not its name.
		}
		printProblem(w, indent, p, text, now)
	}
}

// printProblem prints what is wrong, and below that the name of the problem, its age and what to do.
func printProblem(w *page, indent string, p problem.Problem, text string, now time.Time) {
	if w.glance.shows(p) {
		return
	}
	text = w.peers.InProblem(p, text)
	lines := []string{text}
	if p.Name == problem.PolicyRejected {
		lines = strings.Split(text, "\n") // one for each error
	}
	if p.Name.Kind().IsFinding {
		printFinding(w.unwrapped(), findingOf(p)) // A wrapped command could not be pasted.
		return
	}
	name := string(p.Name)
	if !p.Since.IsZero() {
		name += " for " + since(p.Since, now)
	}
	terminal.Fprintf(w, "%s%s %s\n", indent, headingWord(p.Name), lines[0])
	for _, line := range lines[1:] {
		terminal.Fprintf(w, "  %s\n", strings.TrimSpace(line))
	}
	terminal.Fprintf(w, "%s  (%s) %s\n", indent, name, p.Advice)
}

// headingWord returns what the line of a problem begins with. Scripts search for these words.
func headingWord(name problem.Name) string {
	switch name {
	case problem.PolicyRejected:
		return "NOT APPLIED"
	case problem.PolicyRestarted:
		return "RESTARTED"
	case problem.StateLost, problem.StateUnwritable:
		return "PROBLEM state:"
	}
	return "PROBLEM"
}

// findingOf returns a problem of the diagnosis in the form that luavs doctor prints.
func findingOf(p problem.Problem) status.Finding {
	return status.Finding{
		Name: status.FindingName(p.Name), Severity: status.SeverityProblem, Services: p.Services,
		Effect: p.Effect + ".", Evidence: p.Evidence, Fix: p.Fix, FixOn: p.FixOn, Advice: p.Advice,
	}
}

func printLines(w io.Writer, lines []string) {
	for _, line := range lines {
		terminal.Fprintln(w, line)
	}
}
