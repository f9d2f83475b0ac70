package cli

import (
	"io"
	"strings"
	"time"

	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine/model"
	"luavs/engine/status"
)

func isOfCluster(p model.Problem) bool {
	return p.Name == model.ProblemClusterUnreachable || p.Name == model.ProblemClusterDisagrees || p.Name == model.ProblemPeerUnreachable
}

// isOfDaemon reports whether a problem has no other place in the status. The first line says all of some.
func isOfDaemon(p model.Problem) bool {
	isHeadline := p.Name == model.ProblemCutOff || p.Name == model.ProblemNoPolicy
	return p.Policy == "" && p.VIP == "" && !isOfCluster(p) && !isHeadline
}

// printProblems prints the problems that belong to one place of the status.
func printProblems(w *page, indent string, all []model.Problem, now time.Time, belongs func(model.Problem) bool) {
	for _, p := range all {
		if !belongs(p) || p.Silenced {
			continue
		}
		text := p.Evidence
		if p.Name == model.ProblemAlertFiring {
			text = p.Text() // The place shows only its policy, and not its name.
		}
		printProblem(w, indent, p, text, now)
	}
}

// printProblem prints what is wrong, and below that the name of the problem, its age and what to do.
func printProblem(w *page, indent string, p model.Problem, text string, now time.Time) {
	if w.glance.shows(p) {
		return
	}
	if p.VIP != "" {
		text = w.peers.In(text)
	}
	lines := []string{text}
	if p.Name == model.ProblemPolicyRejected {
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
func headingWord(name model.ProblemName) string {
	switch name {
	case model.ProblemPolicyRejected:
		return "NOT APPLIED"
	case model.ProblemPolicyRestarted:
		return "RESTARTED"
	case model.ProblemStateLost, model.ProblemStateUnwritable:
		return "PROBLEM state:"
	}
	return "PROBLEM"
}

// findingOf returns a problem of the diagnosis in the form that luavs doctor prints.
func findingOf(p model.Problem) status.Finding {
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
